//go:build linux

package faults

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/fence"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
)

// pod has a directory in place of /qdrant.
type pod struct {
	*clusterapi.Client
	*sandbox
	t               testing.TB
	release         *release
	name, home      string
	ordinal         int
	id              clusterapi.PeerID
	server, sidecar *childprocess.Process
	reporting       sync.Mutex
	// deleted is true until its successor is ready.
	deleted atomic.Bool
}

// peerID is highest for pod 0, which leads at first.
func peerID(ordinal int) clusterapi.PeerID { return clusterapi.PeerID(1009 - ordinal) }

func (r *release) newPod(ordinal int) *pod {
	p := &pod{t: r.t, release: r, name: fmt.Sprint("q-", ordinal), home: r.t.TempDir(), ordinal: ordinal, id: peerID(ordinal)}
	p.Client = clusterapi.NewWithHTTP(r.scheme()+"://"+p.host()+":6333", apiKey, r.http)
	binary, err := filepath.Abs(servertest.RequireBinary(r.t))
	require.NoError(r.t, err)
	require.NoError(r.t, os.Symlink(binary, p.path("qdrant")))
	require.NoError(r.t, os.Symlink(r.certificates, p.path("tls")))
	p.put("keys/api-key", apiKey)
	p.put("config/start.sh", p.localized(r.configFile("start-with-shepherd.sh")))
	p.put("config/production.yaml", p.localized(r.serverConfig()))
	p.put("etc/resolv.conf", "nameserver "+r.network.address(1)+"\n")
	p.put("etc/nsswitch.conf", "hosts: files dns\n")
	p.reboot()
	// A file system of its own can be filled, and the scenes do not depend on the machine's disk.
	require.NoError(r.t, os.Mkdir(p.path("storage"), 0o750))
	if !r.disk {
		require.NoError(r.t, syscall.Mount("volume", p.path("storage"), "tmpfs", 0, "size=8g"))
	}
	r.t.Cleanup(func() {
		p.killAll()
		_ = syscall.Unmount(p.path("storage"), syscall.MNT_DETACH)
		assert.NotContains(r.t, p.log("shepherd"), "DATA RACE", p.name)
		for _, container := range []string{"qdrant", "shepherd"} {
			r.showLog(container+" of "+p.name, p.log(container))
		}
	})
	return p
}

func (p *pod) host() string            { return p.name + "." + shepherdtest.Domain }
func (p *pod) path(name string) string { return filepath.Join(p.home, name) }

var podDirectory = regexp.MustCompile(`([^.\w]|^)/qdrant\b`)

func (p *pod) localized(text string) string {
	return podDirectory.ReplaceAllString(text, "${1}"+p.home)
}

func (p *pod) put(name, text string) {
	require.NoError(p.t, os.MkdirAll(filepath.Dir(p.path(name)), 0o750))
	require.NoError(p.t, os.WriteFile(p.path(name), []byte(text), 0o600))
}

func (p *pod) log(container string) string {
	text, _ := os.ReadFile(p.path(container + ".log")) // empty before the first start
	return string(text)
}

// environment returns the variables of a rendered container.
func (p *pod) environment(container corev1.Container) []string {
	fields := map[string]string{"metadata.name": p.name, "metadata.namespace": shepherdtest.Namespace, "metadata.uid": "uid-of-x"}
	env := []string{"PATH=" + os.Getenv("PATH"), "HOME=" + p.home}
	for _, variable := range container.Env {
		value := strings.ReplaceAll(variable.Value, "$(SHEPHERD_NAMESPACE)", shepherdtest.Namespace)
		if from := variable.ValueFrom; from != nil && from.FieldRef != nil {
			value = fields[from.FieldRef.FieldPath]
		}
		if value != "" {
			env = append(env, variable.Name+"="+p.localized(value))
		}
	}
	return env
}

// reboot gives the pod's node another boot id.
func (p *pod) reboot() { p.put("boot-id", rand.Text()+"\n") }

// hostsFile returns what a container has as /etc/hosts: its own mount, or else the kubelet's file.
func hostsFile(container corev1.Container) string {
	for _, mount := range container.VolumeMounts {
		if mount.MountPath == "/etc/hosts" {
			return filepath.Join(mount.Name, mount.SubPath)
		}
	}
	return "etc/hosts"
}

// containerScript gives a container the files that it would get from its node. Its first argument is the hosts file.
const containerScript = `set -e
mount -n --bind "$1" /etc/hosts
mount -n --bind etc/resolv.conf /etc/resolv.conf
mount -n --bind etc/nsswitch.conf /etc/nsswitch.conf
mount -n --bind boot-id /proc/sys/kernel/random/boot_id
shift
exec "$@"`

// exec starts a container with further variables.
func (p *pod) exec(log string, container corev1.Container, env []string, args ...string) *childprocess.Process {
	args = p.inside(append([]string{"unshare", "--mount", "sh", "-c", containerScript, "sh", hostsFile(container)}, args...)...)
	command := exec.Command(args[0], args[1:]...)
	command.Dir, command.Env = p.home, append(p.environment(container), env...)
	process, err := childprocess.Start(command, childprocess.Files{Log: p.path(log + ".log")})
	require.NoError(p.t, err)
	return process
}

// execShepherd starts one of the pod's containers of shepherd, or another command in it.
func (p *pod) execShepherd(name string, command ...string) *childprocess.Process {
	containers := p.release.podSpec().InitContainers
	container := containers[slices.IndexFunc(containers, func(c corev1.Container) bool { return c.Name == name })]
	self, err := os.Executable()
	require.NoError(p.t, err)
	env := []string{apiVariable + "=" + p.release.api, "SHEPHERD_STORAGE=" + p.path("storage"), "SHEPHERD_LOG_FORMAT=text", "SHEPHERD_STATE_CONFIGMAP=q-tend"}
	if len(command) == 0 {
		command = container.Args
	}
	return p.exec("shepherd", container, env, append([]string{self}, command...)...)
}

// start runs a new pod on the volume, at a new address.
func (p *pod) start() {
	p.createSandbox()
	p.startContainers()
}

func (p *pod) createSandbox() {
	p.sandbox = p.release.network.newSandbox(p.host())
	if !p.release.plain {
		p.setSysctls(p.release.podSpec().SecurityContext.Sysctls)
	}
	p.release.http.CloseIdleConnections() // those to a dead node would hang
	p.put("etc/hosts", "127.0.0.1 localhost\n"+p.ip+" "+p.host()+" "+p.name+"\n")
	for _, emptyDir := range []string{"init", "shepherd", "snapshots"} {
		require.NoError(p.t, os.RemoveAll(p.path(emptyDir)))
		require.NoError(p.t, os.Mkdir(p.path(emptyDir), 0o750))
	}
	p.reportDeleted(false)
	p.reportServer(corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{}})
}

func (p *pod) startContainers() {
	if !p.release.plain {
		initContainer := p.execShepherd("shepherd-start")
		defer initContainer.Kill()
		poll.EventuallyTrue(p.t, "the init container of "+p.name, func() bool { return !initContainer.Running() })
		require.NoError(p.t, initContainer.Wait())
		p.startSidecar()
		poll.Eventually(p.t, "the startup probe of the sidecar of "+p.name, func(ctx context.Context) error {
			_, err := p.askSidecar(ctx, 6337, "/healthz")
			return err
		})
	}
	p.startServer()
}

func (p *pod) startSidecar() { p.sidecar = p.execShepherd("shepherd-watch") }

func (p *pod) startServer() {
	container := p.release.podSpec().Containers[0]
	env := []string{
		"RUN_MODE=production", "QDRANT__TELEMETRY_DISABLED=true", "QDRANT__SERVICE__API_KEY=" + apiKey, "QDRANT__CLUSTER__PEER_ID=" + p.id.String(),
		"LD_PRELOAD=" + p.release.preload,
	}
	args := []string{"bash", "config/start.sh"}
	if p.release.plain {
		container.VolumeMounts, container.Env = nil, nil
		args = []string{"./qdrant", "--uri", "http://" + p.host() + ":6335", "--bootstrap", "http://q-0." + shepherdtest.Domain + ":6335"}
	}
	p.server = p.exec("qdrant", container, env, args...)
	p.reportServer(corev1.ContainerState{Running: &corev1.ContainerStateRunning{}})
}

func (p *pod) askSidecar(ctx context.Context, port int, path string) (resttest.Answer, error) {
	return resttest.Send(ctx, p.release.http, "", http.MethodGet, fmt.Sprintf("http://%s:%d%s", p.host(), port, path), nil)
}

func (p *pod) awaitReady() {
	poll.Eventually(p.t, p.name+" to be ready", func(ctx context.Context) error {
		if p.release.plain {
			return p.Ready(ctx)
		}
		answer, err := p.askSidecar(ctx, 6337, "/ready")
		if err == nil && answer.StatusCode != http.StatusOK {
			return fmt.Errorf("its sidecar says: %s", answer.Text)
		}
		return err
	})
	p.reportReady(true)
	p.deleted.Store(false)
}

// delete ends the pod as the kubelet does.
func (p *pod) delete() {
	p.deleted.Store(true)
	if p.release.plain {
		require.NoError(p.t, p.server.Stop(time.Minute))
		return
	}
	p.reportDeleted(true)
	ctx, cancel := context.WithTimeout(p.t.Context(), poll.Within)
	defer cancel()
	_, err := p.askSidecar(ctx, 6337, "/stop")
	require.NoError(p.t, err)
	require.NoError(p.t, p.server.Stop(time.Minute))
	p.reportReady(false)
	p.reportServer(corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}})
	require.NoError(p.t, p.sidecar.Stop(time.Minute))
	p.holder.Kill()
}

// killServer does not tell Kubernetes, which may notice it late.
func (p *pod) killServer() {
	p.server.Kill()
	poll.EventuallyTrue(p.t, "the end of the server of "+p.name, func() bool {
		return run(p.t, "", p.inside("ss", "--no-header", "--listening", "--tcp", "sport = 6333 or sport = 6335")...) == ""
	})
}

func (p *pod) killAll() {
	for _, container := range []*childprocess.Process{p.server, p.sidecar} {
		if container != nil {
			container.Kill()
		}
	}
}

// loseNode leaves an address that answers nothing, and a pod that Kubernetes shows as running.
func (p *pod) loseNode() {
	run(p.t, "", "ip", "link", "set", p.link, "nomaster")
	p.killAll()
}

func (p *pod) signal(container *childprocess.Process, signal syscall.Signal) {
	require.NoError(p.t, syscall.Kill(-container.Process.Pid, signal))
}

// fillVolume leaves less room than the quota of the default installation wants, and returns a function that ends that.
func (p *pod) fillVolume() (expand func()) {
	resize := func(size string) {
		require.NoError(p.t, syscall.Mount("", p.path("storage"), "", syscall.MS_REMOUNT, "size="+size))
	}
	p.put("storage/filler", strings.Repeat("x", 400<<20))
	var usage syscall.Statfs_t
	require.NoError(p.t, syscall.Statfs(p.path("storage"), &usage))
	resize(fmt.Sprint((usage.Blocks - usage.Bfree) * uint64(usage.Bsize) * 108 / 100))
	return func() { resize("8g") }
}

func (p *pod) fenced() bool {
	_, err := os.Stat(p.path("shepherd/" + fence.File))
	return err == nil
}
