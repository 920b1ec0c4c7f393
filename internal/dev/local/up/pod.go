package up

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
)

const (
	// probePeriod is how often readiness is checked.
	probePeriod = time.Second
	// probeTime is the timeout of a check, as in the chart.
	probeTime = 3 * time.Second
)

// pod is a pod whose containers run as processes and goroutines here.
type pod struct {
	*kubelet
	object *corev1.Pod // as it was when it was placed
	tends  bool        // it runs tend

	kill     context.CancelFunc // ends it without a grace period
	deletion sync.Once
	deleted  chan struct{} // closed when it should stop
	grace    time.Duration // the grace period; set before deleted is closed
	gone     chan struct{} // closed when nothing of it runs

	report  report
	env     environment          // of watch, or of tend
	account kubernetes.Interface // the API server with the rights of the pod's account
}

// place returns the key of kubelet.latest: what only one pod at a time can use.
func (p *pod) place() string {
	if p.tends {
		return tendContainer
	}
	return p.object.Name
}

func (p *pod) names() kube.Names { return p.env.names() }
func (p *pod) ordinal() int      { return p.names().Ordinal(p.object.Name) }

func (p *pod) path(names ...string) string {
	return p.settings.path(append([]string{podsDirectory, p.object.Name}, names...)...)
}

func (p *pod) shared() string { return p.path("shared") }

// live runs the pod from its placement until nothing of it runs.
func (p *pod) live(ctx context.Context) {
	log := p.log.With("pod", p.object.Name)
	run := p.liveAsServer
	if p.tends {
		run = p.liveAsTend
	}
	log.Info("placed", "node", p.object.Spec.NodeName)
	trying, stop := p.untilDeleted(ctx)
	defer stop()
	failures := 0
	again(trying, func(context.Context) {
		p.report.starting(ctx, p)
		var err error
		if p.account, err = as(p.admin, p.object.Spec); err == nil {
			err = run(ctx)
		}
		if err != nil && trying.Err() == nil {
			failures++
			log.Error("the pod cannot run", "error", err.Error())
			p.report.failed(ctx, p, failures, err)
			return
		}
		stop()
	})
	if !p.tends && ctx.Err() == nil {
		p.remove(ctx)
	}
	log.Info("gone")
}

// liveAsTend runs tend until the pod is deleted.
func (p *pod) liveAsTend(ctx context.Context) error {
	if err := p.readRole(ctx, tendContainer); err != nil {
		return err
	}
	p.env["SHEPHERD_METRICS_LISTEN"] = loopback(p.ports.tendMetrics())
	ctx, cancel := p.untilDeleted(ctx)
	defer cancel()
	return p.runRole(ctx, tendContainer, -1)
}

// liveAsServer starts a server as shepherd's start decides, keeps it running, and stops it when shepherd's watch
// allows it.
func (p *pod) liveAsServer(ctx context.Context) error {
	arguments, err := p.prepare(ctx)
	if err != nil {
		select {
		case <-p.deleted:
			return nil // deleted before anything runs
		default:
			return err
		}
	}
	// The sidecar outlives the server, which needs it when it stops.
	watching, stopWatching := context.WithCancel(ctx)
	serving, stopServing := context.WithCancel(watching)
	var sidecar, server sync.WaitGroup
	sidecar.Go(func() {
		if err := p.runRole(watching, "watch", p.ordinal()); err != nil {
			p.log.Error("the sidecar cannot run", "pod", p.object.Name, "error", err.Error())
		}
	})
	server.Go(func() { p.serve(serving, arguments) })
	server.Go(func() { p.probe(serving) })
	select {
	case <-p.deleted:
		p.preStop(ctx)
	case <-ctx.Done():
	}
	stopServing()
	server.Wait()
	stopWatching()
	sidecar.Wait()
	return nil
}

// prepare mounts the volumes and returns the server's arguments from start. It waits as long as start does.
func (p *pod) prepare(ctx context.Context) ([]string, error) {
	ctx, cancel := p.untilDeleted(ctx)
	defer cancel()
	if err := p.readRole(ctx, "shepherd-watch"); err != nil {
		return nil, err
	}
	if err := p.mount(ctx); err != nil {
		return nil, err
	}
	p.env["SHEPHERD_STORAGE"], p.env["SHEPHERD_SHARED"] = p.volume("qdrant-storage"), p.shared()
	p.env["SHEPHERD_LISTEN"] = loopback(p.ports.watch(p.ordinal()))
	p.env["SHEPHERD_METRICS_LISTEN"] = loopback(p.ports.watchMetrics(p.ordinal()))
	delete(p.env, "SHEPHERD_FENCE_AFTER")  // loopback cannot be cut, and no start script would end the server
	delete(p.env, "SHEPHERD_NODE_FAILURE") // the servers share the machine's /etc/hosts and its boot
	if err := free(ctx, p.ports.all(p.ordinal())); err != nil {
		return nil, err
	}
	log, err := p.openLog(p.object.Name, "start")
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }()
	err = start.Run(ctx, start.Options{
		Names: p.names(), Pod: p.object.Name, URI: p.uri, Client: p.client, Kubernetes: kube.New(p.account, p.names()),
		Storage: p.env["SHEPHERD_STORAGE"], Shared: p.shared(), Log: slog.New(slog.NewTextHandler(log, nil)),
	})
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(filepath.Join(p.shared(), start.OnceFile)); err == nil {
		return nil, errors.New("starting the server as the only voter: this is not done without Docker, because a restart would repeat it")
	}
	arguments, err := os.ReadFile(filepath.Join(p.shared(), start.ArgumentsFile))
	if err != nil {
		return nil, fmt.Errorf("reading the server's arguments: %w", err)
	}
	return strings.Fields(string(arguments)), nil
}

// uri returns the address by which peers know the server of a pod. It has no host name, because the servers use this
// machine's DNS, which does not know the pods.
func (p *pod) uri(pod string) string {
	return "http://" + loopback(p.ports.p2p(p.names().Ordinal(pod)))
}

// callers keeps no idle connections, because a server that stops would wait for them.
var callers = &http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}

func (p *pod) client(pod string) *clusterapi.Client {
	return clusterapi.NewWithHTTP("http://"+loopback(p.ports.rest(p.names().Ordinal(pod))), p.key, callers)
}

// readRole reads the environment of one of shepherd's containers. It must not be changed once the role runs.
func (p *pod) readRole(ctx context.Context, container string) (err error) {
	if p.env, err = readEnvironment(ctx, p.api, p.object.ObjectMeta, *p.container(container)); err != nil {
		return err
	}
	if err := p.env.readKey(ctx, p.api, p.object.Namespace, p.object.Spec, *p.container(container)); err != nil {
		return err
	}
	p.env["SHEPHERD_LOG_FORMAT"] = "text"
	return nil
}

// runRole runs one of shepherd's daemons until the context ends.
func (p *pod) runRole(ctx context.Context, role string, ordinal int) error {
	log, err := p.openLog(p.object.Name, role)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	again(ctx, func(ctx context.Context) {
		runShepherd(ctx, p.account, p.env, p.ports.dialer(ordinal), log, log, role)
	})
	return nil
}

// probe updates the pod's readiness from watch.
func (p *pod) probe(ctx context.Context) {
	ticker := time.NewTicker(probePeriod)
	defer ticker.Stop()
	for {
		asked, cancel := context.WithTimeout(ctx, probeTime)
		status, why, err := p.ask(asked, "/ready")
		cancel()
		if err != nil {
			why = err.Error()
		}
		p.report.ready(ctx, p, err == nil && status == http.StatusOK, why)
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// preStop asks watch for the stop, and returns when watch allows it or the grace period has ended.
func (p *pod) preStop(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, p.grace)
	defer cancel()
	_, why, err := p.ask(ctx, "/stop")
	p.log.Info("the server may stop", "pod", p.object.Name, "why", why, "error", err)
}

// ask sends a request to the sidecar.
func (p *pod) ask(ctx context.Context, path string) (status int, why string, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+p.env["SHEPHERD_LISTEN"]+path, nil)
	if err != nil {
		return 0, "", err
	}
	// The sidecar answers a stop only when it is allowed.
	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		return 0, "", err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	return response.StatusCode, strings.TrimSpace(string(body)), err
}

// remove deletes the object with a grace period of 0, as a kubelet does when all containers have ended.
func (p *pod) remove(ctx context.Context) {
	now := metav1.DeleteOptions{GracePeriodSeconds: new(int64(0)), Preconditions: &metav1.Preconditions{UID: &p.object.UID}}
	if err := p.api.CoreV1().Pods(p.object.Namespace).Delete(ctx, p.object.Name, now); err != nil {
		p.log.Error("deleting the pod after its end", "pod", p.object.Name, "error", err.Error())
	}
}

func (p *pod) untilDeleted(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		select {
		case <-p.deleted:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// container returns the container with a name.
func (p *pod) container(name string) *corev1.Container {
	for _, list := range [][]corev1.Container{p.object.Spec.InitContainers, p.object.Spec.Containers} {
		for i := range list {
			if list[i].Name == name {
				return &list[i]
			}
		}
	}
	return &corev1.Container{Name: name}
}

// mount creates the pod's directories. It keeps the directories of claims, unless the claim was replaced by another
// one with the same name; all other directories are new.
func (p *pod) mount(ctx context.Context) error {
	if err := errors.Join(os.RemoveAll(p.shared()), os.MkdirAll(p.shared(), 0o755)); err != nil {
		return fmt.Errorf("mounting the volumes: %w", err)
	}
	for _, volume := range p.object.Spec.Volumes {
		if volume.PersistentVolumeClaim == nil {
			continue
		}
		claim, err := p.api.CoreV1().PersistentVolumeClaims(p.object.Namespace).Get(ctx, volume.PersistentVolumeClaim.ClaimName, metav1.GetOptions{})
		if err != nil {
			return fmt.Errorf("mounting the volumes: %w", err)
		}
		if err := provide(p.volume(volume.Name), string(claim.UID)); err != nil {
			return fmt.Errorf("mounting the volumes: %w", err)
		}
	}
	return nil
}

// volume returns the directory of a claim.
func (p *pod) volume(name string) string {
	for _, volume := range p.object.Spec.Volumes {
		if volume.Name == name && volume.PersistentVolumeClaim != nil {
			return p.settings.path("volumes", volume.PersistentVolumeClaim.ClaimName)
		}
	}
	return p.path(name)
}

// provide creates the directory of a claim, and empties it if it belongs to an earlier claim.
func provide(directory, uid string) error {
	owner := directory + ".uid"
	if was, err := os.ReadFile(owner); err == nil && string(was) == uid {
		return nil
	}
	if err := os.RemoveAll(directory); err != nil {
		return err
	}
	if err := os.MkdirAll(directory, 0o755); err != nil {
		return err
	}
	return writeWhole(owner, []byte(uid))
}
