"""Writes 1,280 points through the proxy. The name of the collection says how."""

import sys

from qdrant_client import QdrantClient, models

rest, grpc, key, name = sys.argv[1:]
client = QdrantClient(
    url=f"http://{rest}",
    grpc_port=int(grpc.split(":")[1]),
    prefer_grpc=name.endswith("grpc"),
    api_key=key,
    timeout=300,
    check_compatibility=False,
)
if name.startswith("upload"):
    client.upload_collection(name, [[1.0]] * 1280, ids=range(1280), wait=True)
else:
    for point in range(1280):
        client.upsert(name, [models.PointStruct(id=point, vector=[1.0])], wait=False)
    client.create_payload_index(name, "cluster_id", models.PayloadSchemaType.KEYWORD)
    client.delete_payload_index(name, "cluster_id")
    snapshot = client.create_snapshot(name)
    assert [s.name for s in client.list_snapshots(name)] == [snapshot.name]
