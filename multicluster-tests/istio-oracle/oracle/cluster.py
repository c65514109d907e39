"""The pods and Services that both meshes have."""

import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from . import HOME, Json
from .yaml_files import documents, mapping

ROOT_NAMESPACE = "istio-system"
INGRESS_HOST = 10
FIRST_WORKLOAD_HOST = 20


@dataclass(frozen=True)
class Pod:
    name: str
    namespace: str
    account: str
    labels: dict[str, str]
    address: str
    # The proxy's type in Istio, where gateways are routers.
    proxy: Literal["sidecar", "router"] | None
    locality: str = ""


def fleet_file() -> Json:
    return mapping(HOME / "fleet.yaml")


def services() -> list[Json]:
    return documents(HOME / "services.yaml")


def workloads(net: str) -> list[Pod]:
    return [
        Pod(
            name=workload["name"],
            namespace=workload["namespace"],
            account=workload["serviceAccount"],
            labels=workload["labels"],
            address=f"{net}{host}",
            proxy="sidecar" if workload["mesh"] else None,
            locality=workload.get("locality", ""),
        )
        for host, workload in enumerate(fleet_file()["clusters"][0]["workloads"], FIRST_WORKLOAD_HOST)
    ]


def application(name: str, directory: Path) -> list[str]:
    return ["env", f"PYTHONPATH={HOME}", sys.executable, "-B", "-m", "oracle.pod", name, str(directory)]


def selected(service: Json, pods: list[Pod]) -> list[Pod]:
    selector, namespace = service["spec"].get("selector"), service["metadata"]["namespace"]
    return [pod for pod in pods if selector and pod.namespace == namespace and selector.items() <= pod.labels.items()]


def kube_proxy_rules(manifests: list[Json], pods: list[Pod]) -> str:
    """The nftables rules for connections that a sidecar passes through to a cluster IP.

    They run after the capture rules. They always choose a Service's first pod, so that answers are repeatable.
    """
    rules = [
        f"ip daddr {service['spec']['clusterIP']} tcp dport {port['port']} dnat to {pod.address}:{port['targetPort']}"
        for service in manifests
        if service["kind"] == "Service" and service["spec"].get("clusterIP", "None") != "None"
        for pod in selected(service, pods)[:1]
        for port in service["spec"]["ports"]
    ]
    commands = [
        "add table ip oracle",
        "add chain ip oracle services { type nat hook output priority 50; }",
        "flush chain ip oracle services",
        *(f"add rule ip oracle services {rule}" for rule in rules),
    ]
    return "\n".join(commands) + "\n"
