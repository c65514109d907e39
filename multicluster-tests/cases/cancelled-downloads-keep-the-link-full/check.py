"""Runs in the client's pod. In each trial, clients give up their downloads while one transfer continues."""

import os
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

HOST = "store.default.svc.clusterset.local"
TCP = 7000, b"get\n"
HTTP = 8080, f"GET /large HTTP/1.1\r\nhost: {HOST}:8080\r\n\r\n".encode()
QUERY = 8080, f"POST /large HTTP/1.1\r\nhost: {HOST}:8080\r\ncontent-length: 70000\r\n\r\n".encode() + bytes(70000)
reads = []


def download(port, request, seconds, sizes):
    with socket.create_connection((HOST, port), 90) as peer:
        peer.sendall(request)
        end = time.time() + seconds
        while (data := peer.recv(1 << 18)) and time.time() < end:
            sizes.append(len(data))


def rate_after_two_seconds():
    time.sleep(2)
    reads.clear()
    time.sleep(3)
    return sum(reads) / 3e6


threading.Thread(target=download, args=(*TCP, 600, reads)).start()
before = rate_after_two_seconds()
rates = {}
for name, protocol, seconds, pause in [
    ("HTTP", HTTP, 4, 0.2),
    ("HTTP in a burst", HTTP, 2, 0),
    ("HTTP after the head", HTTP, 0, 0.1),
    ("HTTP with a large request", QUERY, 2, 0.1),
    ("TCP", TCP, 2, 0.1),
]:
    with ThreadPoolExecutor(20) as pool:
        downloads = []
        for _ in range(20):
            downloads.append(pool.submit(download, *protocol, seconds, []))
            time.sleep(pause)
    rates[name] = 0 if any(it.exception() for it in downloads) else round(rate_after_two_seconds(), 2)
verdict = "right" if min(rates.values()) > before / 2 > 0.5 else "wrong"
print(f"{verdict}: MB/s from 2 to 5 s after the last cancellation: {rates}, and {before:.2f} before", flush=True)
os._exit(0)
