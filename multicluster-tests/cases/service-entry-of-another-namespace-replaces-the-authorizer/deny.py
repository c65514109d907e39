"""An authorizer that denies everything."""

import http.server
import sys


class Deny(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_error(403, explain="denied by security")


http.server.ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Deny).serve_forever()
