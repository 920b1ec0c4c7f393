package up

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
)

// forward opens ports on loopback that lead to the REST and the gRPC port of a pod, until the context ends.
func forward(ctx context.Context, kubeconfig, pod string) (addresses, error) {
	config, err := access(kubeconfig)
	if err != nil {
		return addresses{}, err
	}
	api, err := kubernetes.NewForConfig(config)
	if err != nil {
		return addresses{}, err
	}
	transport, upgrader, err := spdy.RoundTripperFor(config)
	if err != nil {
		return addresses{}, err
	}
	url := api.CoreV1().RESTClient().Post().Resource("pods").Namespace(namespace).Name(pod).SubResource("portforward").URL()
	dialer := spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, url)

	listening := make(chan struct{})
	forwarder, err := portforward.NewOnAddressesForStreamingWithContext(ctx, dialer,
		[]string{"127.0.0.1"}, []string{"0:6333", "0:6334"}, listening, io.Discard, io.Discard)
	if err != nil {
		return addresses{}, err
	}
	ended := make(chan error, 1)
	go func() { ended <- forwarder.ForwardPorts() }()
	select {
	case <-listening:
	case err := <-ended:
		return addresses{}, errors.Join(err, ctx.Err())
	}
	ports, err := forwarder.GetPorts()
	if err != nil {
		return addresses{}, err
	}
	return addresses{rest: fmt.Sprintf("127.0.0.1:%d", ports[0].Local), grpc: fmt.Sprintf("127.0.0.1:%d", ports[1].Local)}, nil
}
