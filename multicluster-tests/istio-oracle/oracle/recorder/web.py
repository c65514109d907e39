"""An HTTP client for the servers in the sandbox. It keeps its connection, and ignores proxy variables."""

import json
import ssl
from http.client import HTTPConnection, HTTPSConnection

from .. import Json

TIMEOUT_SECONDS = 60


class StatusError(OSError):
    def __init__(self, status: int, body: str) -> None:
        super().__init__(f"status {status}: {body}")
        self.status = status


class Server:
    def __init__(self, address: str, *, tls: bool = False, token: str = "") -> None:
        self.headers = {"authorization": f"Bearer {token}"} if token else {}
        self.connection = HTTPConnection(address, timeout=TIMEOUT_SECONDS)
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
            self.connection = HTTPSConnection(address, timeout=TIMEOUT_SECONDS, context=context)

    def get(self, path: str) -> str:
        return self._call("GET", path, None)

    def send(self, method: str, path: str, body: Json) -> Json:
        return dict(json.loads(self._call(method, path, json.dumps(body))))

    def _call(self, method: str, path: str, body: str | None) -> str:
        is_reused = self.connection.sock is not None
        try:
            self.connection.request(method, path, body, self.headers | {"content-type": "application/json"})
            response = self.connection.getresponse()
            text = response.read().decode()
        except OSError:
            self.connection.close()
            # Servers close idle connections.
            if is_reused:
                return self._call(method, path, body)
            raise
        if response.status >= 400:
            raise StatusError(response.status, text)
        return text
