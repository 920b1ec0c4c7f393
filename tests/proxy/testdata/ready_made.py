"""An application without a setting for a CA. Usage: ready_made.py URL GRPC_PORT KEY rest|grpc"""
import ssl
import sys

import certifi
import httpx
from qdrant_client import QdrantClient, models

url, grpc_port, key, protocol = sys.argv[1:]
client = QdrantClient(url=url, api_key=key, grpc_port=int(grpc_port), prefer_grpc=protocol == "grpc")
client.create_collection(protocol, models.VectorParams(size=3, distance=models.Distance.COSINE))
client.upsert(protocol, [models.PointStruct(id=1, vector=[1, 2, 3], payload={"text": "hello"})])
print(client.query_points(protocol, query=[1.0, 2.0, 3.0]).points[0].payload["text"])

# The clients of hosted models use httpx too.
public = ssl.create_default_context(cafile=certifi.where()).get_ca_certs(binary_form=True)
trusted = httpx.create_ssl_context().get_ca_certs(binary_form=True)
if public and set(public) <= set(trusted):
    print("the public CAs are trusted")
