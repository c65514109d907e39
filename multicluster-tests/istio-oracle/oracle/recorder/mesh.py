"""Istio, with the pods and Services of the fleet."""

import sys
import time

from .. import Json, cluster, credentials
from ..cluster import ROOT_NAMESPACE, Pod
from ..processes import run, wait_for
from ..situation import describe
from ..traffic import Traffic
from ..yaml_files import documents
from .istiod import Istiod
from .kubernetes import Kubernetes, endpoint_slice, gateway_service
from .programs import Programs
from .proxy import Proxy
from .sandbox import NET, Sandbox, inside
from .web import StatusError

# istiod has no signal for "all changes are pushed". It collects changes for 0.1 s, so a longer silence stands for one.
QUIET_SECONDS = 0.25


class Mesh:
    def __init__(self, sandbox: Sandbox, programs: Programs, *, with_egress: bool) -> None:
        ingress, egress = _gateway("ingressgateway", f"{NET}10"), _gateway("egressgateway", f"{NET}11")
        self.pods = [*cluster.workloads(NET), ingress, egress]
        self.services = cluster.services()
        self.services += [gateway_service(ingress, "10.250.1.1"), gateway_service(egress, "10.250.1.2")]
        self.stored: list[Json] = []
        self.rules = ""

        self.kubernetes = Kubernetes(sandbox)
        for crd in filter(None, documents(programs.crds)):
            self.kubernetes.create(crd)
        self.kubernetes.create_pods(self.pods)
        for service in self.services:
            self._create(service)
        self.istiod = Istiod(sandbox, programs.pilot_discovery, self.kubernetes.kubeconfig)

        credentials.create_certificates(sandbox.directory)
        for pod in self.pods:
            sandbox.connect(pod)
            if pod.proxy != "router":
                sandbox.start(pod.name, inside(pod) + cluster.application(pod.name, sandbox.directory))
        self.proxies = [
            Proxy(sandbox, programs, pod, self.kubernetes.token(pod), self.istiod.root_certificate)
            for pod in self.pods
            if pod.proxy and (with_egress or pod != egress)
        ]
        for proxy in self.proxies:
            wait_for(proxy.name, proxy.is_ready)
        self.traffic = Traffic(sandbox.directory, NET)

    def replace_objects(self, objects: list[Json]) -> list[Json]:
        """Returns the objects, with `rejected` on the invalid ones."""
        while self.stored:
            self.kubernetes.delete(self.stored.pop())
        marked = []
        for item in objects:
            marked.append({key: value for key, value in item.items() if key != "rejected"})
            if reason := self._store(self.traffic.manifest(item)):
                print(f"Istio rejects {describe(item)}: {reason}", file=sys.stderr)
                marked[-1]["rejected"] = True
        self._forward_cluster_ips()
        wait_for("istiod to read the objects", lambda: self.istiod.has_read(self.stored))
        return marked

    def settle(self) -> list[str] | None:
        """Waits until the objects are in effect, and returns the latest pushes."""
        pushes = None

        def is_settled() -> bool:
            nonlocal pushes
            pushes = self.istiod.acknowledged_pushes()
            time.sleep(QUIET_SECONDS)
            if pushes is None or self.istiod.is_busy():
                return False
            for proxy in self.proxies:
                wait_for(f"{proxy.name} to finish warming and draining", proxy.is_settled)
            return pushes == self.istiod.acknowledged_pushes()

        wait_for("the proxies to acknowledge the objects", is_settled)
        return pushes

    def _store(self, manifest: Json) -> str | None:
        """Returns the reason if the webhook or the API server rejects the object."""
        if reason := self.istiod.objection(manifest):
            return reason
        try:
            self.stored += self._create(manifest)
        except StatusError as error:
            if error.status not in (400, 422):
                raise
            return str(error)
        return None

    def _create(self, manifest: Json) -> list[Json]:
        slices = [endpoint_slice(manifest, self.pods)] if manifest["kind"] == "Service" else []
        return [self.kubernetes.create(it) for it in [manifest, *slices]]

    def _forward_cluster_ips(self) -> None:
        rules = cluster.kube_proxy_rules(self.services + self.stored, self.pods)
        if rules != self.rules:
            for pod in self.pods:
                run(*inside(pod), "nft", "-f", "-", stdin=rules)
            self.rules = rules


def _gateway(role: str, address: str) -> Pod:
    name = f"istio-{role}"
    return Pod(name, ROOT_NAMESPACE, f"{name}-service-account", {"app": name, "istio": role}, address, "router")
