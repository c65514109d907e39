"""Serves each certificate in turn, and calls the server through the sidecar."""

import http.server
import json
import os
import ssl
import subprocess
import sys
import threading

HOST = "api.partner.example"
EC, TLS12, TLS13 = "ec -pkeyopt ec_paramgen_curve:P-256", ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3
# The key, the signer, further options, the TLS version, and what the client must get. Without extensions, OpenSSL
# before 3.2 issues X.509 version 1.
CASES = [
    (EC, "ca", "-extfile leaf.ext", TLS13, "served"),
    (EC, "ca", "", TLS13, "served"),
    (EC, "ca", "", TLS12, "served"),
    ("rsa:2048", "ca", "", TLS12, "served"),
    (EC, "impostor", "", TLS13, "hint:"),
    (EC, "ca", "-extfile leaf.ext -sha1", TLS13, "signed with SHA-1"),
    ("rsa:1024", "ca", "-extfile leaf.ext", TLS13, "shorter than 2048 bits"),
    (EC, "ca", "-extfile ca.ext", TLS13, "it is a CA certificate"),
]


def run(command, input=None):
    return subprocess.run(command, shell=True, check=True, capture_output=True, text=True, input=input).stdout


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 6\r\n\r\nserved")


class Server(http.server.ThreadingHTTPServer):
    def get_request(self):
        connection, address = super().get_request()
        return self.tls.wrap_socket(connection, server_side=True), address


def apply(kind, spec):
    manifest = {"apiVersion": "networking.istio.io/v1", "kind": kind, "metadata": {"name": "partner"}, "spec": spec}
    run("hubctl fleet apply east -f -", json.dumps(manifest))


for name in ["ca", "impostor"]:
    run(f"openssl req -x509 -newkey {EC} -nodes -keyout {name}.key -out {name}.crt -subj /CN=ca")
run("echo basicConstraints=CA:FALSE >leaf.ext; echo basicConstraints=CA:TRUE >ca.ext")
server = Server(("127.0.0.1", 0), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
port = {"number": 80, "targetPort": server.server_port, "name": "http", "protocol": "HTTP"}
apply("ServiceEntry", {"hosts": [HOST], "resolution": "STATIC", "endpoints": [{"address": "127.0.0.1"}], "ports": [port]})
tls = {"mode": "SIMPLE", "sni": HOST, "caCertificates": os.path.abspath("ca.crt")}
apply("DestinationRule", {"host": HOST, "trafficPolicy": {"tls": tls}})

for key, signer, options, version, expected in CASES:
    request = run(f"openssl req -newkey {key} -nodes -keyout server.key -subj /CN={HOST}")
    run(f"openssl x509 -req -CA {signer}.crt -CAkey {signer}.key -set_serial 1 -out server.crt {options}", request)
    server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server.tls.set_ciphers("DEFAULT:@SECLEVEL=0")
    server.tls.maximum_version = version
    server.tls.load_cert_chain("server.crt", "server.key")
    got = run(f"hubctl fleet exec east/web -- curl -s -m 60 http://{HOST}/")
    if expected not in got:
        sys.exit(f"wrong: {key}, {signer}, {options}, {version.name}: expected {expected!r}, got {got!r}")
print("right: sound certificates are accepted, and the others are explained")
