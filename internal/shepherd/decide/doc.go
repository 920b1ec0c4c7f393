// Package decide has shepherd's rules: a snapshot of Kubernetes, the state of the cluster and the leader's history go in,
// and a decision comes out. It makes no request and reads no clock.
package decide
