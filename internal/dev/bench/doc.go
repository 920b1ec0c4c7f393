// Package bench measures a Qdrant server through client/vector, and compares client/vector with other clients.
//
// It uses real vectors (package wordvectors) and knows the true neighbors of every query, so it reports a recall with
// every speed. It starts to measure only after the server has built its graph: below the indexing threshold a server
// compares all vectors, is green, and has a recall of 1 that means nothing.
//
// A run starts a separate server, or uses an existing one, in which it changes only collections named vector-bench-….
// The phase installed starts clusters with the chart's profiles, and sets nothing of their collections. All other phases
// shape theirs. A run writes report.json, report.md and SVG plots into a directory.
//
// It does not measure:
//
//   - restarts: searches and writes while a server, or a peer of a cluster, restarts
//   - wide vectors, outside the phase installed: the words have 100 dimensions, while models produce 384 to 3,072
//   - REST: all clients under comparison use gRPC
//   - the client alone, against a server that does nothing; `make bench` runs BenchmarkHits of client/vector for that
//   - clusters, outside the phase installed: it starts a single node, and takes no target with several addresses
package bench
