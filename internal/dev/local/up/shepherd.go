package up

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"path"
	"regexp"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/command"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// environment has a container's variables, including those that the kubelet fills in.
type environment map[string]string

// readEnvironment returns a container's variables, and resolves references to fields, resources and Secrets.
func readEnvironment(ctx context.Context, api kubernetes.Interface, object metav1.ObjectMeta, container corev1.Container) (environment, error) {
	env := environment{}
	for _, variable := range container.Env {
		value, found, err := resolve(ctx, api, object, container, variable)
		if err != nil {
			return nil, fmt.Errorf("reading the environment of container %s: %w", container.Name, err)
		}
		if variable.ValueFrom == nil {
			value = env.expand(value)
		}
		if found {
			env[variable.Name] = value
		}
	}
	return env, nil
}

// reference is the form in which a value names a variable above it.
var reference = regexp.MustCompile(`\$\([A-Za-z0-9_]+\)`)

// expand replaces $(NAME) by the variable of that name, as the kubelet does. What is none stays as it is.
func (e environment) expand(text string) string {
	return reference.ReplaceAllStringFunc(text, func(found string) string {
		if value, known := e[found[2:len(found)-1]]; known {
			return value
		}
		return found
	})
}

func resolve(ctx context.Context, api kubernetes.Interface, object metav1.ObjectMeta, container corev1.Container, variable corev1.EnvVar) (value string, found bool, err error) {
	from := variable.ValueFrom
	switch {
	case from == nil:
		return variable.Value, true, nil
	case from.FieldRef != nil && from.FieldRef.FieldPath == "metadata.name":
		return object.Name, true, nil
	case from.FieldRef != nil && from.FieldRef.FieldPath == "metadata.uid":
		return string(object.UID), true, nil
	case from.FieldRef != nil && from.FieldRef.FieldPath == "metadata.namespace":
		return object.Namespace, true, nil
	case from.ResourceFieldRef != nil && from.ResourceFieldRef.Resource == "limits.memory":
		limit, there := container.Resources.Limits[corev1.ResourceMemory]
		return strconv.FormatInt(limit.Value(), 10), there, nil
	case from.SecretKeyRef != nil:
		ref := from.SecretKeyRef
		keys, err := api.CoreV1().Secrets(object.Namespace).Get(ctx, ref.Name, metav1.GetOptions{})
		if err != nil {
			return "", false, err
		}
		key, there := keys.Data[ref.Key]
		if !there && (ref.Optional == nil || !*ref.Optional) {
			return "", false, fmt.Errorf("secret %s has no entry %s", ref.Name, ref.Key)
		}
		return string(key), there, nil
	}
	return "", false, fmt.Errorf("variable %s has an unknown source", variable.Name)
}

// readKey has shepherd read the API key from a variable: the file that the chart names is of a volume that nobody mounts
// here. So a key that is replaced needs another `make up`.
func (e environment) readKey(ctx context.Context, api kubernetes.Interface, namespace string, pod corev1.PodSpec, container corev1.Container) error {
	file := e["SHEPHERD_API_KEY_FILE"]
	delete(e, "SHEPHERD_API_KEY_FILE")
	delete(e, "SHEPHERD_ALT_API_KEY_FILE")
	if file == "" {
		return nil
	}
	for _, mount := range container.VolumeMounts {
		if mount.MountPath != path.Dir(file) {
			continue
		}
		for _, volume := range pod.Volumes {
			if volume.Name != mount.Name || volume.Projected == nil {
				continue
			}
			for _, source := range volume.Projected.Sources {
				if source.Secret == nil {
					continue
				}
				for _, item := range source.Secret.Items {
					if item.Path != path.Base(file) {
						continue
					}
					secret, err := api.CoreV1().Secrets(namespace).Get(ctx, source.Secret.Name, metav1.GetOptions{})
					if err != nil {
						return fmt.Errorf("reading the API key: %w", err)
					}
					e["SHEPHERD_API_KEY"] = string(secret.Data[item.Key])
					return nil
				}
			}
		}
	}
	return fmt.Errorf("reading the API key: no volume of container %s has %s", container.Name, file)
}

func (e environment) get(name string) string { return e[name] }

// names returns the names of the release's objects from the environment of shepherd's containers.
func (e environment) names() kube.Names {
	set := e["SHEPHERD_STATEFULSET"]
	return kube.Names{Namespace: e["SHEPHERD_NAMESPACE"], StatefulSet: set, Lease: cmp.Or(e["SHEPHERD_LEASE"], set+"-stop")}
}

// dialer connects to the servers of pods on this machine by the pods' names. "localhost" is the pod with the ordinal
// own.
func (p ports) dialer(own int) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, text, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		port, err := strconv.Atoi(text)
		if err != nil {
			return nil, err
		}
		ordinal := own
		if host != "localhost" {
			pod, _, _ := strings.Cut(host, ".")
			if ordinal = (kube.Names{StatefulSet: statefulSet}).Ordinal(pod); ordinal < 0 {
				return nil, fmt.Errorf("pod %s does not exist", pod)
			}
		}
		return connect.Dial(ctx, network, loopback(p.rest(ordinal)+port-DefaultPort))
	}
}

// as returns a client with the rights of a pod's service account, which are those of the chart's roles.
func as(config *rest.Config, pod corev1.PodSpec) (kubernetes.Interface, error) {
	config = rest.CopyConfig(config)
	config.Impersonate.UserName = fmt.Sprintf("system:serviceaccount:%s:%s", namespace, pod.ServiceAccountName)
	api, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("reaching Kubernetes as %s: %w", pod.ServiceAccountName, err)
	}
	return api, nil
}

// runShepherd runs shepherd as in a container, with connections to this machine's servers.
func runShepherd(ctx context.Context, api kubernetes.Interface, env environment, dial func(context.Context, string, string) (net.Conn, error),
	out, err io.Writer, arguments ...string,
) int {
	return command.Run(ctx, "up", arguments, command.Process{
		Env: env.get, In: strings.NewReader(""), Out: out, Err: err, Dial: dial,
		Connect: func() (kubernetes.Interface, error) { return api, nil },
	})
}

// Shepherd runs a command of shepherd, such as status, against the running local world. It returns the exit code.
func Shepherd(ctx context.Context, settings Settings, arguments []string, out, problems io.Writer) (int, error) {
	state, err := settings.state()
	if err != nil {
		return 0, fmt.Errorf("nothing is running in %s", settings.Directory)
	}
	if state.World != inLocal || state.Server == "" {
		return 0, fmt.Errorf("shepherd runs only in the pods of %s", state)
	}
	config, err := access(settings.kubeconfig())
	if err != nil {
		return 0, err
	}
	api, err := kubernetes.NewForConfig(config)
	if err != nil {
		return 0, fmt.Errorf("reaching Kubernetes: %w", err)
	}
	tend, err := api.AppsV1().Deployments(namespace).Get(ctx, deployment, metav1.GetOptions{})
	if err != nil {
		return 0, fmt.Errorf("reading deployment %s: %w", deployment, err)
	}
	spec := tend.Spec.Template.Spec
	env, err := readEnvironment(ctx, api, tend.ObjectMeta, spec.Containers[0])
	if err != nil {
		return 0, err
	}
	if err := env.readKey(ctx, api, namespace, spec, spec.Containers[0]); err != nil {
		return 0, err
	}
	account, err := as(config, tend.Spec.Template.Spec)
	if err != nil {
		return 0, err
	}
	return runShepherd(ctx, account, env, ports{state.Port}.dialer(-1), out, problems, arguments...), nil
}
