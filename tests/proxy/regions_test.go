package proxy

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/changes"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/waittest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// This file runs followers as programs, between two regions of the default installation with TLS.

// lastRelease cannot read the manifests of Qdrant 1.21.
const lastRelease = "5671de2"

var atLength = waittest.Poll{Within: 15 * time.Minute, Every: 250 * time.Millisecond}.Eventually

// region has three servers, or one.
type region struct {
	*qdrantprocess.Cluster
	peers []*clusterapi.Client
	http  *http.Client
}

// primaryRegion also has a proxy and sidecars, and the link from the other region.
type primaryRegion struct {
	region
	// directory has the certificate of both regions.
	directory, config string
	// binary is the server of both regions, or "" for QDRANT_BIN.
	binary   string
	trust    *tls.Config
	proxy    *nginx
	sidecars []int
	link     string
	// bytes counts those on the link, in both directions.
	bytes atomic.Int64
}

func startPrimary(t testing.TB, binary string, servers int) *primaryRegion {
	t.Helper()
	objects := chart.Render(t, "standby: {role: primary, source: 'https://other.invalid'}", chart.DefaultInstallation())
	p := &primaryRegion{binary: binary, directory: t.TempDir(), config: objects.ConfigMap(t, chart.Fullname).Data["production.yaml"]}
	var err error
	p.trust, err = profile.WriteCertificate(p.directory, "q-qdrant."+chart.Namespace+".svc.cluster.local")
	require.NoError(t, err)
	p.region = p.startRegion(t, servers)
	var pods []profile.Pod
	for _, server := range p.Servers {
		pod := profile.Pod{REST: profile.AddressesOf(server).REST, Changes: qdrantprocess.FreeAddress(t)}
		command := exec.CommandContext(context.WithoutCancel(t.Context()), os.Args[0], "-test.run=^TestServeAsASidecar$", "-test.timeout=0")
		command.Env = []string{"SIDECAR=" + strings.Join([]string{pod.Changes, server.Storage(), p.directory, server.URL(), p.trust.ServerName}, ",")}
		p.sidecars, pods = append(p.sidecars, run(t, command).Process.Pid), append(pods, pod)
	}
	p.proxy = startWithPods(t, p.directory, objects, p.Servers, pods...)
	p.startLink(t)
	return p
}

func (p *primaryRegion) startRegion(t testing.TB, servers int) region {
	t.Helper()
	if os.Getenv("QDRANT_BIN") == "" {
		t.Skip("SKIP: set QDRANT_BIN")
	}
	options := qdrantprocess.Options{Binary: p.binary, TLS: p.directory, Env: []string{"QDRANT__STORAGE__QUOTAS__ENABLED=false"}} // the disk may be full
	cluster, err := profile.Start(t.Context(), t.TempDir(), servers, p.config, options)
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	r := region{Cluster: cluster}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: p.trust, MaxIdleConnsPerHost: 16, IdleConnTimeout: time.Second}}
	r.http = client
	for _, server := range cluster.Servers {
		r.peers = append(r.peers, clusterapi.NewWithHTTP(server.URL(), profile.APIKey, client))
	}
	return r
}

// TestServeAsASidecar is the process of a sidecar, so that its CPU can be told from that of the load.
func TestServeAsASidecar(t *testing.T) {
	settings := strings.Split(os.Getenv("SIDECAR"), ",")
	if len(settings) != 5 {
		return
	}
	authority, err := os.ReadFile(settings[2] + "/ca.crt")
	require.NoError(t, err)
	trust := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: settings[4], MinVersion: tls.VersionTLS12}
	require.True(t, trust.RootCAs.AppendCertsFromPEM(authority))
	own := clusterapi.NewWithHTTP(settings[3], profile.APIKey, &http.Client{Transport: &http.Transport{TLSClientConfig: trust}})
	handler := changes.Handler(settings[1], own, func() []string { return []string{profile.APIKey} })
	server := http.Server{Addr: settings[0], Handler: handler, ReadHeaderTimeout: time.Minute}
	require.NoError(t, server.ListenAndServeTLS(settings[2]+"/tls.crt", settings[2]+"/tls.key"))
}

func run(t testing.TB, command *exec.Cmd) *childprocess.Process {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	process, err := childprocess.Start(command, childprocess.Files{Log: log})
	require.NoError(t, err)
	t.Cleanup(func() {
		_ = process.Stop(time.Minute) // a signal ends it
		if t.Failed() {
			text, _ := os.ReadFile(log)
			t.Log(string(text))
		}
	})
	return process
}

// oneWay is half the round trip between the regions.
const oneWay = 30 * time.Millisecond

func (p *primaryRegion) startLink(t testing.TB) {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, listener.Close()) })
	p.link = listener.Addr().String()
	go func() {
		for near, err := listener.Accept(); err == nil; near, err = listener.Accept() {
			far, err := new(net.Dialer).DialContext(t.Context(), "tcp", p.proxy.REST)
			if err != nil {
				_ = near.Close()
				continue
			}
			go p.delay(near, far)
			go p.delay(far, near)
		}
	}()
}

func (p *primaryRegion) delay(from io.ReadCloser, to io.WriteCloser) {
	type packet struct {
		due  time.Time
		data []byte
	}
	packets := make(chan packet, 256)
	defer close(packets)
	go func() {
		for next := range packets {
			<-time.After(time.Until(next.due))
			if _, err := to.Write(next.data); err != nil {
				_ = from.Close()
			}
		}
		_ = to.Close()
	}()
	for buffer := make([]byte, 256<<10); ; {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		p.bytes.Add(int64(n))
		packets <- packet{time.Now().Add(oneWay), slices.Clone(buffer[:n])}
	}
}

// buildShepherd builds that of a commit, or of the work tree for "".
func buildShepherd(t testing.TB, commit string) string {
	t.Helper()
	tree := t.TempDir()
	script := `git archive "$1" | tar -x -C "$2"; cd "$2"; go build -o "$2/shepherd" ./cmd/shepherd`
	if commit == "" {
		script = `go build -o "$2/shepherd" ./cmd/shepherd`
	}
	command := exec.CommandContext(t.Context(), "bash", "-eo", "pipefail", "-c", script, "-", commit, tree)
	command.Dir = chart.Root()
	output, err := command.CombinedOutput()
	require.NoError(t, err, "in a shallow clone, run git fetch --unshallow\n%s", output)
	return tree + "/shepherd"
}

// follower is a running `shepherd follow`.
type follower struct {
	*childprocess.Process
	t       testing.TB
	control string
}

func (p *primaryRegion) follow(t testing.TB, shepherd string, to region, flags ...string) follower {
	t.Helper()
	f := follower{t: t, control: qdrantprocess.FreeAddress(t)}
	var urls []string
	for _, server := range to.Servers {
		urls = append(urls, server.URL())
	}
	ca := p.directory + "/ca.crt"
	command := exec.CommandContext(context.WithoutCancel(t.Context()), shepherd, append([]string{
		"follow", "--source=https://" + p.link, "--source-ca-file=" + ca, "--ca-file=" + ca, "--url=" + strings.Join(urls, ","), fmt.Sprint("--peers=", len(urls)),
		"--metrics-listen=127.0.0.1:0", "--control-port=" + f.control[strings.LastIndex(f.control, ":")+1:],
	}, flags...)...)
	command.Env = []string{"SHEPHERD_API_KEY=" + profile.APIKey}
	f.Process = run(t, command)
	return f
}

// awaitCopy returns when the follower reports that the standby has everything up to now.
func (f follower) awaitCopy() {
	f.t.Helper()
	began := time.Now()
	atLength(f.t, "a copy", func(ctx context.Context) error {
		status, err := standby.Request{Command: "status"}.Send(ctx, f.control, io.Discard)
		old := func(c standby.CollectionStatus) bool { return c.Deletes.Before(began) }
		if err == nil && (len(status.Collections) == 0 || slices.ContainsFunc(status.Collections, old)) {
			return errors.New(status.Text())
		}
		return err
	})
}

func (f follower) end() { _ = f.Stop(time.Minute) }

// requireEqual compares all points of all replicas of both regions.
func (p *primaryRegion) requireEqual(t testing.TB, other region, shards int) {
	t.Helper()
	for id := range clusterapi.ShardID(shards) {
		shard := compare.Shard{Collection: "docs", ID: id, Settle: time.Millisecond}
		for _, peer := range slices.Concat(p.peers, other.peers) {
			shard.Replicas = append(shard.Replicas, peer)
		}
		_, err := shard.Compare(t.Context(), func(d compare.Difference) error { return fmt.Errorf("point %s of shard %d differs", d.ID, id) })
		require.NoError(t, err)
	}
}

// Given a primary of this release, and the follower of the last one; When that is upgraded, rolled back and upgraded again;
// Then each of them keeps the standby equal, and its promotion leaves a collection that builds its graphs.
func TestTheUpgradeOfAStandby(t *testing.T) {
	slowtest.Skip(t)
	ctx, p := t.Context(), startPrimary(t, servertest.RequirePrevious(t), 1)
	to, earlier, current := p.startRegion(t, 1), buildShepherd(t, lastRelease), buildShepherd(t, "")
	require.NoError(t, p.peers[0].CreateCollection(ctx, "docs", clusterapi.Object{
		"vectors": clusterapi.Object{"size": 2, "distance": "Dot"}, "shard_number": 2, "replication_factor": 1, "write_consistency_factor": 1,
		"strict_mode_config": clusterapi.Object{"upsert_max_batchsize": 10},
	}))
	var f follower
	for round, shepherd := range []string{earlier, current, earlier, current} {
		f = p.follow(t, shepherd, to, "--interval=1s")
		for step := range 2 {
			for id := 10 * (2*round + step); id < 10*(2*round+step+1); id++ {
				require.NoError(t, p.peers[0].Upsert(ctx, "docs", clusterapi.Object{"id": id, "vector": []int{id, 1}}))
			}
			require.NoError(t, p.peers[0].DeletePoints(ctx, "docs", nil, []clusterapi.PointID{{Num: uint64(2*round + step)}}))
			f.awaitCopy()
			p.requireEqual(t, to, 2)
		}
		if round < 3 {
			f.end()
		}
	}
	var said bytes.Buffer
	_, err := standby.Request{Command: "promote", Force: true, Timeout: time.Minute}.Send(ctx, f.control, &said)
	require.NoError(t, err)
	assert.Contains(t, said.String(), "will stop its writes")
	want, err := p.peers[0].Describe(ctx, "docs")
	require.NoError(t, err)
	got, err := to.peers[0].Describe(ctx, "docs")
	require.NoError(t, err)
	for _, section := range []string{"optimizer_config", "strict_mode_config"} {
		assert.Equal(t, want.Config[section], got.Config[section], section)
	}
}
