"""The servers behind both proxies of the differential test: peers.py <address> <directory> <directory of certificates>.

Each server appends what it receives to <directory>/seen.jsonl before it responds, and takes its response from
<directory>/responses.json. The key server serves the files in <directory>/keys.
"""

import http.server
import json
import pathlib
import socket
import socketserver
import ssl
import sys
import threading
import time
from concurrent import futures

import grpc
import h2.config
import h2.connection
import h2.events
from envoy.service.auth.v3 import external_auth_pb2, external_auth_pb2_grpc
from google.protobuf import json_format
from services import FRAGILE, HTTP2, PORTS, TLS

address, directory = sys.argv[1], pathlib.Path(sys.argv[2])
certificates = pathlib.Path(sys.argv[3])


def record(role, seen):
    with open(directory / "seen.jsonl", "a") as file:
        file.write(json.dumps({f"{role}.{name}": value for name, value in seen.items()}) + "\n")


def response_of(role, attempt=1):
    """A list has the response to each attempt."""
    response = json.loads((directory / "responses.json").read_text()).get(role) or {}
    return response[int(attempt) - 1] if isinstance(response, list) else response


def sni_of(connection):
    return {"sni": str(connection.sni)} if isinstance(connection, ssl.SSLSocket) else {}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def respond(self, status, headers, body):
        self.send_response_only(status)
        for header in headers:
            name, _, value = header.partition(":")
            self.send_header(name, value.strip())
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        if body and self.command != "HEAD":
            self.wfile.write(body)


class Recorder(Handler):
    def serve(self):
        length = int(self.headers.get("content-length", 0))
        body = self.rfile.read(length)
        if len(body) < length:
            return
        # self.path has leading slashes merged.
        path = self.requestline.split()[1]
        seen = {"service": self.server.name, "method": self.command, "path": path, "body": body.decode("latin-1")}
        seen |= {f"header.{name.lower()}": " | ".join(self.headers.get_all(name)) for name in self.headers}
        record(self.server.role, seen | sni_of(self.request))
        response = response_of(self.server.role, self.headers.get("x-envoy-attempt-count", 1))
        if "raw" in response:
            return self.write_and_close(response["raw"])
        self.respond(response.get("status", 200), response.get("headers", []), response.get("body", "").encode())

    def write_and_close(self, parts):
        self.close_connection = True
        for index, part in enumerate(parts):
            time.sleep(0.05 * bool(index))
            self.wfile.write(part.encode())

    do_GET = do_HEAD = do_POST = do_PUT = do_DELETE = do_OPTIONS = serve


class Http2Recorder(socketserver.BaseRequestHandler):
    """Records the head of each request, pseudo-headers included, and responds with 200."""

    def handle(self):
        connection = h2.connection.H2Connection(h2.config.H2Configuration(client_side=False, header_encoding="latin-1"))
        connection.initiate_connection()
        while data := self.request.recv(65536):
            for event in connection.receive_data(data):
                if isinstance(event, h2.events.RequestReceived):
                    record(self.server.role, {"service": self.server.name} | sni_of(self.request))
                    for name, value in event.headers:
                        record(self.server.role, {f"header.{name}": value})
                    connection.send_headers(event.stream_id, [(":status", "200")], end_stream=True)
            self.request.sendall(connection.data_to_send())


class KeyServer(Handler):
    def do_GET(self):
        file = directory / "keys" / pathlib.Path(self.path).name
        self.respond(*((200, [], file.read_bytes()) if file.is_file() else (404, [], b"")))


class GrpcAuthorizer(external_auth_pb2_grpc.AuthorizationServicer):
    def Check(self, request, context):
        attributes = request.attributes
        checked = attributes.request.http
        seen = {name: str(getattr(checked, name)) for name in ["method", "path", "host", "scheme", "protocol", "size"]}
        seen |= {"body": checked.body, "raw_body": checked.raw_body.hex(), "sni": attributes.tls_session.sni}
        seen |= {"source.principal": attributes.source.principal}
        seen |= {"source.address": attributes.source.address.socket_address.address}
        seen |= {f"header.{name}": value for name, value in checked.headers.items()}
        record("authorizer", seen)
        response = response_of("authorizer")
        if "error" in response:
            context.abort(grpc.StatusCode[response["error"]], "as the table says")
        return json_format.ParseDict(response, external_auth_pb2.CheckResponse())


def grpc_application(request, context):
    attempt = dict(context.invocation_metadata())["x-envoy-attempt-count"]
    record("application", {"attempt": attempt, "message": request.hex()})
    if error := response_of("application", attempt).get("error"):
        context.abort(grpc.StatusCode[error], "as the table says")
    return request


def http_server(name, handler, role=None):
    server = http.server.ThreadingHTTPServer((address, PORTS[name]), handler)
    server.name, server.role = name, role
    if name in TLS:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificates / "shop.crt", certificates / "shop.key")
        context.set_alpn_protocols(["h2" if name in HTTP2 else "http/1.1"])
        context.sni_callback = lambda connection, sni, _: setattr(connection, "sni", sni)
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()


grpc_server = grpc.server(futures.ThreadPoolExecutor(max_workers=2))
external_auth_pb2_grpc.add_AuthorizationServicer_to_server(GrpcAuthorizer(), grpc_server)
grpc_server.add_insecure_port(f"{address}:{PORTS['grpc-authorizer']}")
methods = {"Get": grpc.unary_unary_rpc_method_handler(grpc_application)}
grpc_server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("shop.Cart", methods)])
grpc_server.add_insecure_port(f"{address}:{PORTS['grpc-app']}")
grpc_server.start()
# The kernel completes connections to this socket, and nothing ever reads them.
silent = socket.create_server((address, PORTS["silent"]))
http_server("keys", KeyServer)
http_server("http-authorizer", Recorder, "authorizer")
http_server("other", Recorder, "application")
http_server(FRAGILE, Recorder, "application")
http_server("tls", Recorder, "application")
for service in HTTP2:
    http_server(service, Http2Recorder, "application")
# The test waits for this port, so it opens last.
http_server("app", Recorder, "application")
grpc_server.wait_for_termination()
