"""An ingress gateway with HTTP and HTTPS in front of a server in this process."""

import http.client
import json
import resource
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

tmp = sys.argv[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (min(16384, resource.getrlimit(resource.RLIMIT_NOFILE)[1]),) * 2)
ip = json.loads(Path(f"{tmp}/fleet/fleet.json").read_text())["plan"]["clusters"][0]["edges"][0]["ip"]
pid = json.loads(Path(f"{tmp}/fleet/run/east/front.json").read_text())["pid"]
accepted, objects = [], []


def serve(addresses, before_answer=lambda request: None):
    """Listens at one port of all these addresses, and returns the port."""

    def answer(connection):
        while request := connection.recv(65536):
            before_answer(request)
            connection.sendall(b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok")

    def accept(listener):
        while True:
            accepted.append(connection := listener.accept()[0])
            threading.Thread(target=answer, args=[connection], daemon=True).start()

    port = 0
    for address in addresses:
        listener = socket.create_server((address, port), backlog=1024)
        port = listener.getsockname()[1]
        threading.Thread(target=accept, args=[listener], daemon=True).start()
    return port


def add(api, kind, name, labels=None, **fields):
    if labels is None:
        labels = {}
    metadata = {"name": name, "namespace": "istio-system", "labels": labels}
    objects.append(json.dumps({"apiVersion": api, "kind": kind, "metadata": metadata, **fields}))


def get(connection, service, path="/"):
    connection.request("GET", path, headers={"host": f"{service}.test", "x-user": "ada"})
    response = connection.getresponse()
    if response.read() != b"ok":
        raise OSError(f"status {response.status}")


def client():
    return http.client.HTTPConnection(ip, 8080, timeout=60)


def publish(services, port):
    """Routes <name>.test to each Service, and waits until all answer."""
    subprocess.run(
        [
            "openssl",
            "req",
            "-x509",
            "-nodes",
            "-subj",
            "/CN=shop.test",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:P-256",
            "-keyout",
            f"{tmp}/key",
            "-out",
            f"{tmp}/crt",
        ],
        check=True,
    )
    add("v1", "Secret", "tls", stringData={f"tls.{part}": Path(tmp, part).read_text() for part in ["crt", "key"]})
    add(
        "gateway.networking.k8s.io/v1",
        "Gateway",
        "front",
        spec={
            "gatewayClassName": "isthmus",
            "addresses": [{"type": "Hostname", "value": "front"}],
            "listeners": [
                {"name": "http", "port": 80, "protocol": "HTTP"},
                {"name": "https", "port": 443, "protocol": "HTTPS", "tls": {"certificateRefs": [{"name": "tls"}]}},
            ],
        },
    )
    for name, addresses in services.items():
        add(
            "gateway.networking.k8s.io/v1",
            "HTTPRoute",
            name,
            spec={
                "parentRefs": [{"name": "front"}],
                "hostnames": [f"{name}.test"],
                "rules": [{"backendRefs": [{"name": name, "port": 80}]}],
            },
        )
        add("v1", "Service", name, spec={"ports": [{"name": "http", "port": 80}]})
        add(
            "discovery.k8s.io/v1",
            "EndpointSlice",
            name,
            {"kubernetes.io/service-name": name},
            addressType="IPv4",
            ports=[{"name": "http", "port": port}],
            endpoints=[{"addresses": [address]} for address in addresses],
        )
    subprocess.run(
        ["hubctl", "fleet", "apply", "east", "-f", "-"], input="\n---\n".join(objects), text=True, check=True
    )
    for _ in range(200):
        try:
            return [get(client(), name) for name in services]
        except OSError:
            time.sleep(0.2)
    sys.exit("the gateway does not serve")
