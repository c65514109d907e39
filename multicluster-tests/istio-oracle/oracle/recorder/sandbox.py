"""Private network and mount namespaces without a route out, and the processes that run in them."""

import ctypes
import os
import signal
import subprocess
from contextlib import suppress
from pathlib import Path

from .. import Failure
from ..cluster import Pod
from ..processes import run

CLONE_NEWNS = 0x0002_0000
CLONE_NEWNET = 0x4000_0000
NET = "10.99.1."
BRIDGE = f"{NET}254"


class Sandbox:
    def __init__(self, directory: Path, hosts: dict[str, str]) -> None:
        """Moves this process into the namespaces for the rest of its life. Only the names in `hosts` resolve."""
        self.directory = directory
        self.processes: list[subprocess.Popen[bytes]] = []
        if ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
            raise Failure("cannot create network and mount namespaces", "run the recorder as root")
        # The proxies do not run as root.
        directory.chmod(0o755)
        run("mount", "--make-rprivate", "/")
        run("mount", "--mkdir", "-t", "tmpfs", "netns", "/run/netns")
        self._replace_in_etc("hosts", [f"{address} {name}" for name, address in hosts.items()])
        self._replace_in_etc("resolv.conf", ["nameserver 127.0.0.1"])
        # By default, a bridge changes its MAC address as ports are added.
        bridge = "link add br0 up address 02:00:00:00:00:01 type bridge"
        _ip([], "link set lo up", bridge, f"address add {BRIDGE}/24 dev br0")

    def _replace_in_etc(self, name: str, lines: list[str]) -> None:
        (self.directory / name).write_text("\n".join(lines) + "\n")
        run("mount", "--bind", self.directory / name, f"/etc/{name}")

    def connect(self, pod: Pod) -> None:
        link = "pod" + pod.address.removeprefix(NET)
        _ip([], f"netns add {pod.name}", f"link add {link} up master br0 type veth peer name eth0 netns {pod.name}")
        addressing = [f"address add {pod.address}/24 dev eth0", f"route add default via {BRIDGE}"]
        _ip(inside(pod), "link set lo up", "link set eth0 up", *addressing)

    def share(self, file: Path) -> str:
        """Returns a path of the file that every user can reach."""
        shared = self.directory / f"shared-{file.name}"
        if not shared.exists():
            shared.touch()
            run("mount", "--bind", "--read-only", file, shared)
        return str(shared)

    def home(self, name: str) -> Path:
        """The working directory of a process."""
        (self.directory / name).mkdir(exist_ok=True)
        return self.directory / name

    def start(self, name: str, command: list[str], environment: dict[str, str] | None = None) -> int:
        # Without CLOUD_PLATFORM, Istio's programs probe the metadata addresses of cloud providers.
        variables = {"PATH": os.environ["PATH"], "CLOUD_PLATFORM": "none", "GOGC": "400"} | (environment or {})
        with (self.directory / f"{name}.log").open("wb") as log:
            process = subprocess.Popen(
                command, cwd=self.home(name), env=variables, stdout=log, stderr=log, process_group=0
            )
        self.processes.append(process)
        return process.pid

    def close(self) -> None:
        for process in reversed(self.processes):
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        for shared in self.directory.glob("shared-*"):
            run("umount", "--lazy", shared)


def inside(pod: Pod) -> list[str]:
    """The prefix that runs a command in a pod."""
    return ["nsenter", f"--net=/run/netns/{pod.name}"]


def _ip(prefix: list[str], *commands: str) -> None:
    run(*prefix, "ip", "-batch", "-", stdin="\n".join(commands) + "\n")
