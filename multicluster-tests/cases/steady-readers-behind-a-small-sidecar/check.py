"""Runs in the client's pod."""

import os
import socket
import time
from concurrent.futures import ThreadPoolExecutor

HOST = "store.default.svc.clusterset.local"


def connect(command, timeout=40):
    peer = socket.create_connection((HOST, 7000), timeout)
    peer.sendall(command + b"\n")
    return peer


def verdict(is_right, text):
    print("right:" if is_right else "wrong:", text, flush=True)
    os._exit(0)


pool = ThreadPoolExecutor(64)
with connect(b"ping") as first:
    assert first.recv(9) == b"pong\n", "the service does not work to begin with"


def is_cut(_):
    reader, end = connect(b"get").makefile("rb"), time.time() + 35
    try:
        while time.time() < end:
            if not reader.read(16384):
                return True
            time.sleep(0.25)
    except ConnectionError:
        return True
    return False


cut = sum(pool.map(is_cut, range(16)))
verdict(cut == 0, f"{cut} of 16 connections that were read four times a second were reset")
