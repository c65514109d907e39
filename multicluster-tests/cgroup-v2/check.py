"""Runs in the guest. One visitor leaves downloads unread at a proxy with 64 MiB, beside 200 other visitors."""

import os
import pathlib
import socket
import subprocess
import time

os.environ["ISTHMUS_FLEET"] = "/tmp/fleet"
DOWNLOADS = 400


def hubctl(*words, **options):
    return subprocess.run(["hubctl", *words], stdout=subprocess.PIPE, text=True, check=True, **options).stdout


def table(path):
    return {line.split()[0]: int(line.split()[1]) for line in path.read_text().splitlines()}


def connect(source, address):
    return socket.create_connection(address, 5, (source, 0))


def is_answered(client, method="HEAD"):
    """Reads only the start of the response."""
    try:
        size = 800 << 10 if method == "GET" else 0
        client.sendall(f"{method} /bytes/{size} HTTP/1.1\r\nhost: site.test\r\n\r\n".encode())
        return client.recv(2048).startswith(b"HTTP/1.1 200")
    except OSError:
        return False


def restart_in_cgroup(process, address):
    group = pathlib.Path("/sys/fs/cgroup", process.replace("/", "-"))
    group.mkdir()
    (group / "memory.max").write_text("64M")
    hubctl("fleet", "kill", process)
    # Without the fleet's default for sidecars, the limit comes from the cgroup.
    environment = {**os.environ, "ISTHMUS_MEMORY_LIMIT": ""}
    hubctl("fleet", "start", process, env=environment, preexec_fn=lambda: (group / "cgroup.procs").write_text("0"))
    assert any(socket.socket().connect_ex(address) == 0 or time.sleep(1) for _ in range(30)), "it does not listen"
    assert any(is_answered(connect("127.8.0.1", address)) or time.sleep(1) for _ in range(30)), "it does not serve"
    return group


def trial(process):
    row = next(line for line in hubctl("fleet", "status").splitlines() if line.startswith(process))
    address = row.split()[4].split(":")[0], 8080
    group = restart_in_cgroup(process, address)
    others = [connect(f"127.8.{index}.1", address) for index in range(200)]
    assert all(map(is_answered, others)), "ordinary visitors fail without any load"
    stalled = []
    failures = 0
    buffers = 0
    while len(stalled) < DOWNLOADS and failures < 3:
        try:
            stalled.append(connect("127.9.0.1", address))
        except OSError:
            break
        failures = 0 if is_answered(stalled[-1], "GET") else failures + 1
        buffers = max(buffers, table(group / "memory.stat")["sock"] >> 20)
    deadline = time.time() + 20
    lost = sum(time.time() > deadline or not is_answered(client) for client in others)
    kills = table(group / "memory.events")["oom_kill"]
    print(
        f"{'wrong' if kills or lost else 'right'}: {process} after {len(stalled)} unread downloads: {kills} kills, "
        f"{buffers} MiB of socket buffers, {lost} of {len(others)} other visitors failed",
        flush=True,
    )
    for client in stalled + others:
        client.close()


# The default of a node with 16 GiB. That of the small guest would run out before the cgroup does.
pathlib.Path("/proc/sys/net/ipv4/tcp_mem").write_text("190000 253000 380000")
hubctl("fleet", "up", "-f", "fleet.yaml", "--dir", "/tmp/fleet")
hubctl("fleet", "apply", "east", "-f", "routes.yaml")
trial("east/istio-ingressgateway")
trial("east/site-1/sidecar")
