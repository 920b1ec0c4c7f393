// Package faults cuts the network between real servers, and kills or pauses them, while clients write. Each pod has a network
// namespace, and runs the rendered start script, the init container and the sidecar of the default installation. tend runs in
// the test, and Kubernetes is a fake. The namespaces have no route to the machine's network.
package faults
