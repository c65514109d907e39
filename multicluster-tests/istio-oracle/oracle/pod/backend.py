"""A server that logs what it receives. Every port accepts HTTP/1.1, HTTP/2, TLS and lines of text."""

import http.client
import json
import socket
import ssl
import threading
import time
from contextlib import suppress
from io import BufferedReader
from pathlib import Path

from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.events import RequestReceived, StreamEnded

from .. import Json

PORTS = (80, 443, 3306, 5432, 7070, 8080, 8081, 8090, 8443, 8888, 9000)
LOOPBACK_PORT = 8999
# On MySQL's port, the server speaks first.
GREETING_PORT = 3306
GREETING = b"hello\n"
# The control character keeps proxies from detecting HTTP.
PING = "\x01ping"
PONG = b"pong\n"
TLS_HANDSHAKE = b"\x16"

Headers = list[tuple[str, str]]


class Backend:
    def __init__(self, name: str, directory: Path) -> None:
        self.name = name
        self.log = directory / "hits"
        self.handshake = threading.local()
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(directory / "site.crt", directory / "site.key")
        self.tls.load_verify_locations(directory / "ca.crt")
        self.tls.verify_mode = ssl.CERT_OPTIONAL
        self.tls.sni_callback = lambda _socket, name, _context: setattr(self.handshake, "name", name or "")

    def start(self) -> None:
        for address in [("0.0.0.0", port) for port in PORTS] + [("127.0.0.1", LOOPBACK_PORT)]:
            threading.Thread(target=self._accept, args=[socket.create_server(address)], daemon=True).start()

    def _accept(self, listener: socket.socket) -> None:
        while True:
            threading.Thread(target=self._serve, args=[listener.accept()[0]], daemon=True).start()

    def _serve(self, connection: socket.socket) -> None:
        port = connection.getsockname()[1]
        hit: Json = {"at": f"{self.name}:{port}"}
        # Some situations deliver the wrong protocol, which closes the connection.
        with connection, suppress(OSError, ValueError, IndexError):
            if port == GREETING_PORT:
                connection.sendall(GREETING)
            first = connection.recv(3, socket.MSG_PEEK)
            if first.startswith(TLS_HANDSHAKE):
                with self.tls.wrap_socket(connection, server_side=True) as secure:
                    hit["tls"] = self.handshake.name + (" +cert" if secure.getpeercert() else "")
                    self._serve_text(secure, hit)
            elif first == b"PRI":
                self._serve_http2(connection, hit)
            else:
                self._serve_text(connection, hit)

    def _serve_text(self, connection: socket.socket, hit: Json) -> None:
        with connection.makefile("rb") as lines:
            # A second layer of TLS has no line end to wait for.
            while not lines.peek(1).startswith(TLS_HANDSHAKE) and (words := lines.readline().decode("latin1").split()):
                if words[0] == "PROXY":
                    hit["proxy"] = True
                elif words[0] == PING:
                    self._log(hit | {"id": words[1]})
                    connection.sendall(PONG)
                else:
                    connection.sendall(self._answer_http1(lines, hit | {"method": words[0], "path": words[1]}))

    def _answer_http1(self, lines: BufferedReader, hit: Json) -> bytes:
        received = http.client.parse_headers(lines)
        lines.read(int(received.get("content-length", 0)))
        if "transfer-encoding" in received:
            while size := int(lines.readline(), 16):
                lines.read(size + len("\r\n"))
            lines.readline()
        status, headers = self._answer(hit | {"proto": "h1"}, [(name.lower(), it) for name, it in received.items()])
        if status != 101:
            headers.append(("content-length", "0"))
        return http1_head(f"HTTP/1.1 {status} X", headers)

    def _serve_http2(self, connection: socket.socket, hit: Json) -> None:
        peer = H2Connection(H2Configuration(client_side=False, header_encoding="latin1"))
        peer.initiate_connection()
        heads: dict[int, Headers] = {}
        while data := connection.recv(65536):
            for event in peer.receive_data(data):
                if isinstance(event, RequestReceived):
                    heads[event.stream_id] = [(str(name), str(value)) for name, value in event.headers]
                elif isinstance(event, StreamEnded):
                    head = self._answer_http2(heads.pop(event.stream_id), hit)
                    peer.send_headers(event.stream_id, head, end_stream=True)
            connection.sendall(peer.data_to_send())

    def _answer_http2(self, head: Headers, hit: Json) -> Headers:
        fields = dict(head)
        hit = hit | {"proto": "h2", "method": fields[":method"], "path": fields[":path"]}
        regular = [(name, value) for name, value in head if not name.startswith(":")]
        status, headers = self._answer(hit, [("host", fields[":authority"]), *regular])
        return [(":status", str(status)), *headers]

    def _answer(self, hit: Json, headers: Headers) -> tuple[int, Headers]:
        fields = dict(headers)
        self._log(hit | {"id": fields.get("x-id"), "headers": headers})
        wanted = json.loads(fields.get("x-do", "{}"))
        time.sleep(wanted.get("sleep", 0))
        if wanted.get("close"):
            raise ConnectionAbortedError
        return wanted.get("status", 200), [(name, value) for name, value in wanted.get("headers", [])]

    def _log(self, hit: Json) -> None:
        # All pods append to one file, so a line must be a single write.
        with self.log.open("ab", buffering=0) as log:
            log.write(json.dumps(hit).encode() + b"\n")


def http1_head(first_line: str, headers: Headers) -> bytes:
    return "\r\n".join([first_line, *(f"{name}: {value}" for name, value in headers), "", ""]).encode()
