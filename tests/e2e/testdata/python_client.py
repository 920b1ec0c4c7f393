"""Sends the REST requests of the ledger's stream through Qdrant's Python client, over gRPC.

The arguments are the address to listen on, the target, and the lines of the manual that set the options.
"""

import json
import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from qdrant_client import QdrantClient, models

listen, target, lines = sys.argv[1:]
manual = {}
exec(lines, manual)
options = manual["options"] | {"grpc.ssl_target_name_override": "q-qdrant-proxy"}
secure = bool(options["root_certificates"])
if not secure:
    options = {name: value for name, value in manual["options"].items() if name != "root_certificates"}
host, port = target.rsplit(":", 1)
client = QdrantClient(
    host=host, grpc_port=int(port), prefer_grpc=True, https=secure, api_key=os.environ["QDRANT_API_KEY"] or None,
    grpc_options=options, timeout=5, check_compatibility=False,
)


def call(collection, route, body):
    if route == "points":
        return client.upsert(collection, [models.PointStruct(**point) for point in body["points"]])
    if route == "points/payload":
        return client.set_payload(collection, body["payload"], body["points"])
    if route == "points/delete":
        return client.delete(collection, body["points"])
    return client.query_points(collection, query=body["query"], limit=body["limit"], with_payload=False)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def answer(self):
        _, _, collection, route = self.path.split("?")[0].split("/", 3)
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            status, text = 200, '{"result": %s}' % call(collection, route, body).model_dump_json()
        except Exception as error:
            status, text = 502, str(error)[:200]
        self.send_response(status)
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    do_PUT = do_POST = answer

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 512

    def handle_error(self, *_):
        """The stream closes a connection after five seconds."""


address, port = listen.rsplit(":", 1)
Server((address, int(port)), Handler).serve_forever()
