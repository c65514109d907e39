"""Sends a request exactly as it is written. An HTTP library would normalize its path and headers."""

import http.client
import json
import socket
import ssl
import time
from pathlib import Path

from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.events import ResponseReceived, StreamReset
from h2.exceptions import H2Error

from .. import Json
from ..request import Request
from .backend import GREETING, GREETING_PORT, PING, PONG, Headers, http1_head

TIMEOUT_SECONDS = 8
CLOSED = {"status": "closed"}


def send(request: Request, request_id: str, directory: Path) -> Json:
    address, port = request.to.split(":")
    exchange = _http2 if request.version == "2" else _http1
    try:
        with socket.create_connection((address, int(port)), TIMEOUT_SECONDS) as connection:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
            time.sleep(request.pause)
            if request.scheme == "tcp":
                return _ping(connection, int(port), request_id)
            with _tls(connection, request, directory) if request.scheme == "https" else connection as stream:
                return exchange(stream, request, _headers(request, request_id))
    except TimeoutError:
        return {"status": "timeout"}
    except (OSError, http.client.HTTPException, H2Error):
        return CLOSED


def _tls(connection: socket.socket, request: Request, directory: Path) -> ssl.SSLSocket:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_alpn_protocols(["h2" if request.version == "2" else "http/1.1"])
    if request.cert:
        context.load_cert_chain(directory / f"{request.cert}.crt", directory / f"{request.cert}.key")
    name = request.host.partition(":")[0] if request.sni is None else request.sni
    return context.wrap_socket(connection, server_hostname=name or None)


def _headers(request: Request, request_id: str) -> Headers:
    headers = [("x-id", request_id), *request.header_pairs()]
    if request.server:
        headers.append(("x-do", json.dumps(request.server)))
    if request.method in ("POST", "PUT"):
        headers.append(("content-length", str(len(request.body.encode()))))
    return headers


def _ping(connection: socket.socket, port: int, request_id: str) -> Json:
    if port == GREETING_PORT and connection.recv(len(GREETING)) != GREETING:
        return CLOSED
    connection.sendall(f"{PING} {request_id} and some more text\n".encode())
    return {"status": "pong"} if connection.recv(100) == PONG else CLOSED


def _http1(connection: socket.socket, request: Request, headers: Headers) -> Json:
    head = http1_head(f"{request.method} {request.path} HTTP/{request.version}", [("host", request.host), *headers])
    connection.sendall(head + request.body.encode())
    with http.client.HTTPResponse(connection, method=request.method) as response:
        response.begin()
        return {"status": response.status, "headers": response.getheaders(), "body": response.read().decode("latin1")}


def _http2(connection: socket.socket, request: Request, headers: Headers) -> Json:
    peer = H2Connection(H2Configuration(header_encoding="latin1"))
    peer.initiate_connection()
    pseudo = {":method": request.method, ":scheme": request.scheme, ":authority": request.host, ":path": request.path}
    peer.send_headers(1, [*pseudo.items(), *headers], end_stream=not request.body)
    if request.body:
        peer.send_data(1, request.body.encode(), end_stream=True)
    connection.sendall(peer.data_to_send())
    while data := connection.recv(65536):
        for event in peer.receive_data(data):
            if isinstance(event, ResponseReceived):
                return {"status": int(event.headers[0][1]), "headers": event.headers[1:]}
            if isinstance(event, StreamReset):
                return CLOSED
    return CLOSED
