"""An external authorizer over HTTP: authz_http.py <host> <port> [<certificate> <key>]. Lets in `x-let: in`."""

import http.server
import ssl
import sys


class Check(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self):
        allowed = self.headers.get("x-let") == "in"
        body = b"" if allowed else b"not on the list"
        self.send_response(200 if allowed else 403)
        self.send_header("x-checked-by", f"http {self.command} {self.path}")
        self.send_header("x-why", "" if allowed else "list")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = do_PUT = do_DELETE = answer


server = http.server.ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Check)
if sys.argv[3:]:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*sys.argv[3:])
    server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
