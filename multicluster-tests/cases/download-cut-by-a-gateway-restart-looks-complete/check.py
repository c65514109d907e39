"""Runs in the client's pod."""

import os
import socket
import subprocess
import sys
import time

HOST = "store.default.svc.clusterset.local"


def connect(command, timeout=40):
    peer = socket.create_connection((HOST, 7000), timeout)
    peer.sendall(command + b"\n")
    return peer


def fleet(*words):
    subprocess.run(["hubctl", "fleet", *words], check=True, stdout=sys.stderr)


def curl(path, *options):
    return subprocess.Popen(
        ["curl", "-s", "--noproxy", "*", "-o", os.devnull, *options, f"http://{HOST}:8080{path}"],
        stdout=subprocess.PIPE,
        text=True,
    )


def verdict(is_right, text):
    print("right:" if is_right else "wrong:", text, flush=True)
    os._exit(0)


with connect(b"ping") as first:
    assert first.recv(9) == b"pong\n", "the service does not work to begin with"

download = curl("/large", "--http1.0", "-m", "45", "-w", "%{http_code} %{size_download}")
time.sleep(4)
fleet("kill", "west/gateway-1", "--signal", "TERM")
status, size = download.communicate()[0].split()
assert status == "200", "the download did not begin"
# 28 is the timeout of curl itself, which is shorter than the idle timeout of the tunnel.
verdict(
    download.returncode not in (0, 28),
    f"curl exited with {download.returncode} after {size} bytes of a response that the server never ended",
)
