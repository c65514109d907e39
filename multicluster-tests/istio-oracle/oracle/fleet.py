"""Isthmus, as a fleet in network namespaces."""

import json
import os
import re
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from . import Json, cluster, credentials
from .processes import CommandFailed, run
from .situation import Situation
from .traffic import Traffic

# The error for a principal that Istio accepts although it matches nothing. The replay writes such a policy into the
# agent's directory, to compare what takes its place.
USELESS_PRINCIPAL = "so it restricts nothing"


@dataclass
class Observation:
    """What Isthmus did in a situation."""

    answers: list[Json] = field(default_factory=list)
    findings: list[str] = field(default_factory=list)
    rejected: list[Json] = field(default_factory=list)


class Fleet:
    def __init__(self, hubctl: Path, directory: Path) -> None:
        self.command = [str(hubctl), "--fleet", str(directory / "fleet"), "fleet"]
        net = re.findall(r"east/agent\s.*?(10\.\d+\.\d+\.)", run(*self.command, "status").stdout)[0]
        self.pods = cluster.workloads(net)
        self.services = cluster.services()
        self.traffic = Traffic(directory, net)
        self.rules = ""
        self.source = directory / "fleet/east/manifests"
        self._apply(self.services)
        self.permanent_files = set(self.source.glob("*.yaml"))

    def observe(self, situation: Situation) -> Observation:
        seen = Observation()
        self._forget_state(situation)
        # `hubctl fleet delete` would wait for the proxies a second time.
        for file in set(self.source.glob("*.yaml")) - self.permanent_files:
            file.unlink()
        applied = self._apply_valid(situation.objects, seen)
        self._forward_cluster_ips(applied)
        seen.answers = [self.traffic.ask(request) for request in situation.requests]
        self._forget_state(situation)
        return seen

    def _forget_state(self, situation: Situation) -> None:
        """Restarts the proxies whose state would outlast a situation."""
        objects = json.dumps(situation.objects)
        clients: set[str] = set()
        if "outlierDetection" in objects:
            clients |= {request.by for request in situation.requests if request.server}
        # STRICT closes a new plain connection, but responds with 403 on a pooled one.
        if "STRICT" in objects and ('"Sidecar"' in objects or "DISABLE" in objects):
            clients |= {request.by for request in situation.requests}
            # A gateway is the client of the pods behind it.
            if any(request.to.startswith(f"NET.{cluster.INGRESS_HOST}:") for request in situation.requests):
                self._restart("east/istio-ingressgateway")
        for pod in self.pods:
            if pod.proxy and pod.name in clients:
                self._restart(f"east/{pod.name}-1/sidecar")

    def _restart(self, process: str) -> None:
        run(*self.command, "kill", process)
        run(*self.command, "start", process)

    def _apply_valid(self, objects: list[Json], seen: Observation) -> list[Json]:
        """Applies the valid objects, and returns their manifests."""
        manifests = [self.traffic.manifest(item) for item in objects]
        try:
            messages = self._apply(manifests)
        except CommandFailed as error:
            if not objects or "nothing was changed" not in error.stderr:
                raise
            if len(objects) > 1:
                return [manifest for item in objects for manifest in self._apply_valid([item], seen)]
            if USELESS_PRINCIPAL in error.stderr:
                (self.source / f"stored-{uuid.uuid4().hex}.yaml").write_text(json.dumps(manifests[0]))
                return manifests + self._apply_valid([], seen)
            seen.rejected += objects
            seen.findings.append(" ".join(error.stderr.partition("error: ")[2].split()))
            return self._apply_valid([], seen)
        seen.findings += [line for line in messages.splitlines() if line.startswith(("Error", "Warning", "Info"))]
        return manifests

    def _apply(self, manifests: list[Json]) -> str:
        """Waits until all proxies have the objects, and returns hubctl's messages."""
        # An agent that has read this new file has also noticed the files that were removed before.
        marker = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": f"marker-{uuid.uuid4().hex}"}}
        text = "\n---\n".join(map(json.dumps, [*manifests, marker]))
        return run(*self.command, "apply", "east", "-f", "-", stdin=text).stderr

    def _forward_cluster_ips(self, manifests: list[Json]) -> None:
        rules = cluster.kube_proxy_rules(self.services + manifests, self.pods)
        if rules != self.rules:
            for pod in self.pods:
                run(*self.command, "exec", f"east/{pod.name}-1", "--", "nft", "-f", "-", stdin=rules)
            self.rules = rules


@contextmanager
def running(programs: Path, directory: Path) -> Iterator[Fleet]:
    hubctl = programs / "hubctl"
    credentials.create_certificates(directory)
    file = cluster.fleet_file()
    for workload in file["clusters"][0]["workloads"]:
        workload["command"] = cluster.application(workload["name"], directory)
    # Each worker keeps its own connections, and only a request on a kept one is sent again.
    os.environ["ISTHMUS_WORKER_THREADS"] = "1"
    try:
        run(hubctl, "fleet", "up", "-f", "-", "--dir", directory / "fleet", stdin=json.dumps(file))
        yield Fleet(hubctl, directory)
    finally:
        if (directory / "fleet").exists():
            # `fleet down` removes the fleet's directory.
            for log in (directory / "fleet").rglob("*.log"):
                log.rename(directory / "-".join(log.relative_to(directory).parts))
            run(hubctl, "fleet", "down", directory / "fleet")
