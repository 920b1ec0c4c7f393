package trust

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/certificatetest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

var servers = x509.Certificate{DNSNames: []string{"*.q.svc"}, NotAfter: time.Now().Add(20 * time.Hour)}

// release has the objects of a release, and the files with which each server started.
type release struct {
	t         *testing.T
	secrets   map[string]map[string][]byte
	configMap map[string]string
	servers   map[string]certs.Files // zero for a pod that is down
	now       time.Time
	// crashes reports whether tend ends before a write.
	crashes func() bool
}

var errCrash = errors.New("tend has ended")

func newRelease(t *testing.T, first certificatetest.Certificate) *release {
	t.Helper()
	r := &release{
		t: t, secrets: map[string]map[string][]byte{"source": first.Files(), "live": {}}, configMap: map[string]string{},
		servers: map[string]certs.Files{"q-0": {}, "q-1": {}, "q-2": {}}, now: time.Now(), crashes: func() bool { return false },
	}
	r.requireStep(Serve, "no certificate")
	r.restart("q-0", "q-1", "q-2")
	return r
}

func (r *release) Secret(_ context.Context, name string) (*corev1.Secret, error) {
	if r.secrets[name] == nil {
		return nil, nil
	}
	return &corev1.Secret{Data: maps.Clone(r.secrets[name])}, nil
}

func (r *release) UpdateSecret(_ context.Context, _ *corev1.Secret, entries map[string][]byte) error {
	if r.crashes() {
		return errCrash
	}
	r.secrets["live"] = entries
	return nil
}

func (r *release) UpdateConfigMap(_ context.Context, _ string, change func(map[string]string)) error {
	if r.crashes() {
		return errCrash
	}
	change(r.configMap)
	return nil
}

func (r *release) Certificates(context.Context) (map[string]certs.Report, error) {
	reports := map[string]certs.Report{}
	for pod, files := range r.servers {
		reports[pod] = certs.Report{}
		if files.Chain != nil {
			reports[pod] = certs.Report{Trusts: certs.Fingerprints(files.Authorities), Ports: []certs.Port{files.Describe(6335, files.Chain)}}
		}
	}
	return reports, nil
}

func (r *release) publish() (Step, string) {
	step, why, err := Publisher{
		Kubernetes: r, Source: "source", Live: "live", Entries: Entries{"tls.crt", "tls.key", "ca.crt"},
		Settings: Settings{Domain: "q.svc", Names: []string{"service.q.svc"}, Peers: true, ClientDelay: 10 * time.Minute},
	}.Publish(r.t.Context(), r.now)
	if !errors.Is(err, errCrash) {
		require.NoError(r.t, err)
	}
	return step, why
}

func (r *release) requireStep(want Step, reason string) {
	r.t.Helper()
	step, why := r.publish()
	require.Equal(r.t, want, step, why)
	require.Contains(r.t, r.configMap[EntryPending], reason)
}

func (r *release) restart(pods ...string) {
	live := r.secrets["live"]
	files, err := certs.ParseFiles(live["tls.crt"], live["tls.key"], live["ca.crt"])
	require.NoError(r.t, err)
	for _, pod := range pods {
		r.servers[pod] = files
	}
}

// connected returns an error if a server or a client refuses the certificate of a server.
func (r *release) connected() error {
	clients, err := certs.Parse([]byte(r.configMap[EntryAuthorities]))
	for pod, files := range r.servers {
		if files.Chain == nil {
			continue
		}
		if len(certs.Signers(clients, files.Chain, r.now)) == 0 {
			return fmt.Errorf("clients refuse %s", pod)
		}
		for other, theirs := range r.servers {
			if theirs.Chain != nil && len(certs.Signers(theirs.Authorities, files.Chain, r.now)) == 0 {
				return fmt.Errorf("%s refuses %s", other, pod)
			}
		}
	}
	return err
}

func TestANewAuthority(t *testing.T) {
	t.Parallel()
	r := newRelease(t, certificatetest.NewAuthority(t).Issue(t, servers))
	next := certificatetest.NewAuthority(t).Issue(t, servers)
	r.secrets["source"] = next.Files()

	r.requireStep(Trust, "new authority")
	r.restart("q-0", "q-1")
	r.requireStep(Wait, "until q-2 has restarted")
	r.restart("q-2")
	r.requireStep(Wait, "clients have until")
	r.now = r.now.Add(10 * time.Minute)
	r.requireStep(Serve, "new certificate")
	r.restart("q-0", "q-2")
	r.requireStep(Wait, "until q-1 uses")
	r.restart("q-1")
	r.requireStep(Drop, "old authority")
	r.requireStep(Done, "")
	assert.Equal(t, string(next.Authority), r.configMap[EntryAuthorities])

	r.secrets["live"] = certificatetest.NewAuthority(t).Issue(t, servers).Files()
	r.restart("q-0")
	require.Error(t, r.connected(), "the control: a pod mounts the Secret of the issuer itself")
}

func TestReplacedObjectsAreRefilled(t *testing.T) {
	t.Parallel()
	first := certificatetest.NewAuthority(t).Issue(t, servers)
	r := newRelease(t, first)
	r.secrets["live"], r.configMap = map[string][]byte{}, map[string]string{}
	r.requireStep(Serve, "no certificate")
	assert.Equal(t, first.Chain, r.secrets["live"]["tls.crt"])
	r.restart("q-0")
	require.NoError(t, r.connected())

	// Shepherd's own CA writes Secrets that are no objects of the release.
	r.configMap = map[string]string{}
	own := Publisher{Kubernetes: r, Live: "live", Entries: Entries{"tls.crt", "tls.key", "ca.crt"}}
	_, _, err := own.Publish(t.Context(), r.now)
	require.NoError(t, err)
	assert.Equal(t, string(first.Authority), r.configMap[EntryAuthorities])
}

func TestWhatDoesNotWait(t *testing.T) {
	t.Parallel()
	authority := certificatetest.NewAuthority(t)
	r := newRelease(t, authority.Issue(t, servers))
	r.servers["q-1"] = certs.Files{}
	r.secrets["source"] = authority.Issue(t, x509.Certificate{DNSNames: servers.DNSNames}).Files()
	r.requireStep(Serve, "new certificate")

	r.now = r.now.Add(2 * time.Hour)
	r.secrets["source"] = certificatetest.NewAuthority(t).Issue(t, servers).Files()
	r.requireStep(Serve, "no longer works")
}

func TestRefusals(t *testing.T) {
	t.Parallel()
	authority := certificatetest.NewAuthority(t)
	first, second := authority.Issue(t, servers), authority.Issue(t, servers)
	r := newRelease(t, first)
	for reason, entries := range map[string]map[string][]byte{
		"does not exist":                 nil,
		"ACME":                           {"tls.crt": second.Chain, "tls.key": second.Key},
		"does not match":                 {"tls.crt": second.Chain, "tls.key": first.Key, "ca.crt": authority.PEM},
		"not for the name q-1.q.svc":     authority.Issue(t, x509.Certificate{DNSNames: []string{"q-0.q.svc", "service.q.svc"}}).Files(),
		"not for the name service.q.svc": authority.Issue(t, x509.Certificate{DNSNames: []string{"q-0.q.svc", "q-1.q.svc", "q-2.q.svc"}}).Files(),
		"serverAuth":                     authority.Issue(t, x509.Certificate{DNSNames: servers.DNSNames, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}).Files(),
		"CA:TRUE":                        authority.Issue(t, x509.Certificate{DNSNames: servers.DNSNames, IsCA: true, BasicConstraintsValid: true}).Files(),
		"clientAuth":                     authority.Issue(t, x509.Certificate{DNSNames: servers.DNSNames, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}).Files(),
	} {
		r.secrets["source"] = entries
		r.requireStep(Refuse, reason)
		assert.Equal(t, first.Chain, r.secrets["live"]["tls.crt"], reason)
	}
}

// TestRandomHistories: whatever the issuer does, whenever pods stop and start and tend crashes, nobody refuses a server.
// Two rounds of restarts then bring all servers to the last certificate.
func TestRandomHistories(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	authorities := []*certificatetest.Authority{certificatetest.NewAuthority(t), certificatetest.NewAuthority(t), certificatetest.NewAuthority(t)}
	steps := map[Step]int{}
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		r := newRelease(t, authorities[0].Issue(t, servers))
		r.crashes = func() bool { return random.IntN(3) == 0 }
		for range 120 {
			pod := fmt.Sprintf("q-%d", random.IntN(3))
			switch n := random.IntN(24); {
			case n == 0:
				r.secrets["source"] = authorities[random.IntN(3)].Issue(t, servers).Files()
			case n == 1:
				r.servers[pod] = certs.Files{}
			case n < 14:
				r.restart(pod)
				require.NoError(t, r.connected(), "seed %d", seed)
			default:
				step, _ := r.publish()
				steps[step]++
			}
			r.now = r.now.Add(3 * time.Minute)
		}
		r.crashes = func() bool { return false }
		for range 2 {
			r.publish()
			r.restart("q-0", "q-1", "q-2")
			r.now = r.now.Add(10 * time.Minute)
		}
		r.publish()
		r.requireStep(Done, "")
		assert.Equal(t, r.secrets["source"]["tls.crt"], certs.Encode(r.servers["q-0"].Chain), "seed %d", seed)
	}
	for _, step := range []Step{Trust, Serve, Drop, Wait} {
		assert.Greater(t, steps[step], 10, step)
	}
}
