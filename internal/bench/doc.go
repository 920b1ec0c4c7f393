// Package bench measures a Qdrant server through client/vector, and compares client/vector with other clients.
//
// It uses real vectors (package wordvectors) and knows the true neighbors of every query, so it reports a recall with
// every speed. It starts to measure only after the server has built its graph: below the indexing threshold a server
// compares all vectors, is green, and has a recall of 1 that means nothing.
//
// A run starts a separate server, or uses an existing one, in which it changes only collections named vector-bench-….
// It writes report.json, report.md and SVG plots into a directory.
//
// It does not measure:
//
//   - restarts: searches and writes while a server, or a peer of a cluster, restarts
//   - wide vectors: all have 100 dimensions, while models produce 384 to 3,072; a byte sent or compared then costs
//     relatively more, and a call relatively less
//   - REST: all clients under comparison use gRPC
//   - the client alone, against a server that does nothing; `make bench` runs BenchmarkHits of client/vector for that
//   - clusters: the server that it starts is a single node, and it compares nothing for a target with several addresses
package bench
