// Package objectstore runs MinIO as a process for the tests of backups, and changes backups as faults and attackers do.
package objectstore

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// Bucket exists in every MinIO. Root is the user who may do everything. KMSKey is the one key of its KMS.
const (
	Bucket   = "backups"
	Root     = "root"
	KMSKey   = "tests"
	password = "only-for-tests"
)

// MinIO is a running server. mc knows it by the alias "store".
type MinIO struct {
	URL       string
	directory string
	process   *childprocess.Process
}

// Start runs a server at an address of this machine until the test ends. It skips the test without the programs.
func Start(t testing.TB, host string) *MinIO {
	t.Helper()
	for _, program := range []string{"minio", "mc", "age", "age-keygen", "zstd", "jq"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("SKIP: there is no %s; run: make programs", program)
		}
	}
	ports, err := qdrantprocess.FreePorts(t.Context(), 1)
	require.NoError(t, err)
	m := &MinIO{URL: "http://" + net.JoinHostPort(host, fmt.Sprint(ports[0])), directory: t.TempDir()}
	m.Restart(t)
	t.Cleanup(func() { m.process.Kill() })
	return m
}

// Restart kills the server if it runs, and starts it on the same data.
func (m *MinIO) Restart(t testing.TB) {
	t.Helper()
	if m.process != nil {
		m.process.Kill()
	}
	command := exec.CommandContext(context.WithoutCancel(t.Context()), "minio", "server", "--quiet", "--address", strings.TrimPrefix(m.URL, "http://"), filepath.Join(m.directory, "data"))
	command.Env = append(m.Env(), "MINIO_ROOT_USER="+Root, "MINIO_ROOT_PASSWORD="+password, "MINIO_BROWSER=off", "MINIO_UPDATE=off",
		"MINIO_KMS_SECRET_KEY="+KMSKey+":"+strings.Repeat("A", 43)+"=")
	var err error
	m.process, err = childprocess.Start(command, childprocess.Files{Log: filepath.Join(m.directory, "log")})
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), timeouts.Patience)
	defer cancel()
	require.NoError(t, wait.Until(ctx, "MinIO", wait.Options{Every: 300 * time.Millisecond}, func(ctx context.Context) error {
		_, err := m.mc(ctx, "mb", "--ignore-existing", "store/"+Bucket)
		return err
	}))
}

// Env returns the environment for mc.
func (m *MinIO) Env() []string {
	return []string{"PATH=" + os.Getenv("PATH"), "HOME=" + m.directory, "MC_HOST_store=" + strings.Replace(m.URL, "://", "://"+Root+":"+password+"@", 1)}
}

// MC runs mc, and returns its output.
func (m *MinIO) MC(t testing.TB, args ...string) string {
	t.Helper()
	out, err := m.mc(t.Context(), args...)
	require.NoError(t, err, out)
	return out
}

func (m *MinIO) mc(ctx context.Context, args ...string) (string, error) {
	command := exec.CommandContext(ctx, "mc", args...)
	command.Env = m.Env()
	out, err := command.CombinedOutput()
	return string(out), err
}

// AddUsers creates the users backup, prune, verify and restore, with the policies of the documents for every folder of
// every bucket.
func (m *MinIO) AddUsers(t testing.TB) {
	t.Helper()
	root, err := repository.Root()
	require.NoError(t, err)
	for _, user := range []string{"backup", "prune", "verify", "restore"} {
		policy, err := os.ReadFile(filepath.Join(root, "docs", "operations", "backup-policies", user+".json"))
		require.NoError(t, err)
		file := filepath.Join(m.directory, user+".json")
		require.NoError(t, os.WriteFile(file, []byte(strings.NewReplacer("BUCKET", "*", "PREFIX", "*").Replace(string(policy))), 0o600))
		m.MC(t, "admin", "user", "add", "store", user, password)
		m.MC(t, "admin", "policy", "create", "store", user, file)
		m.MC(t, "admin", "policy", "attach", "store", user, "--user", user)
	}
}

// Keys returns the variables, or the entries of a Secret, with the access key of a user.
func Keys(user string) map[string]string {
	return map[string]string{"AWS_ACCESS_KEY_ID": user, "AWS_SECRET_ACCESS_KEY": password}
}

// Catalog returns the backups in a folder, as Root sees them.
func (m *MinIO) Catalog(t testing.TB, bucket, prefix string) catalog.Catalog {
	t.Helper()
	s, err := store.New(store.Config{Endpoint: m.URL, Bucket: bucket, Prefix: prefix, Credentials: store.Credentials{Env: func(name string) string { return Keys(Root)[name] }}})
	require.NoError(t, err)
	return catalog.Catalog{Store: s}
}

// Gateway returns the address of this machine in a network of Docker.
func Gateway(t testing.TB, network string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "docker", "network", "inspect", network, "--format", "{{range .IPAM.Config}}{{.Subnet}} {{end}}").Output()
	require.NoError(t, err)
	for subnet := range strings.FieldsSeq(string(out)) {
		if prefix, err := netip.ParsePrefix(subnet); err == nil && prefix.Addr().Is4() {
			return prefix.Addr().Next().String()
		}
	}
	t.Fatalf("network %s has no IPv4 subnet: %s", network, out)
	return ""
}
