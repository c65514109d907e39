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


def verdict(is_right, text):
    print("right:" if is_right else "wrong:", text, flush=True)
    os._exit(0)


with connect(b"ping") as first:
    assert first.recv(9) == b"pong\n", "the service does not work to begin with"

fleet(
    "exec",
    "west/gateway-1",
    "--",
    "nft",
    "add table inet cut; add chain inet cut out { type filter hook output priority 0; }; "
    "add rule inet cut out tcp dport 15008 reject with tcp reset",
)
sessions = []
for _ in range(20):
    try:
        peer = connect(b"ping", 12)
        if peer.recv(9):
            sessions.append(peer)
    except OSError:
        pass
    time.sleep(0.3)
for command in "links", "check":
    said = subprocess.run(
        ["hubctl", command], check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ).stdout
    if not any("gateway-1" in line and "cannot reach the pods of default/store" in line for line in said.splitlines()):
        verdict(False, f"hubctl {command} does not name the gateway: {said!r}")
verdict(
    len(sessions) >= 19, f"{len(sessions)} of 20 connections of a pool opened while one of two gateways was healthy"
)
