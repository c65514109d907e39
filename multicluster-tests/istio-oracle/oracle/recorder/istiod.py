"""Istio's control plane."""

import json
import shutil
from pathlib import Path

from .. import Json, credentials
from ..cluster import ROOT_NAMESPACE
from ..processes import wait_for
from .sandbox import Sandbox
from .web import Server

HOST = "istiod.istio-system.svc"
ENVIRONMENT = {
    "POD_NAMESPACE": ROOT_NAMESPACE,
    # Upstream Envoy lacks these two filters.
    "PILOT_ENABLE_METADATA_EXCHANGE": "false",
    "PILOT_ENABLE_ALPN_FILTER": "false",
    # No webhook is registered. The recorder calls the validation itself.
    "INJECT_ENABLED": "false",
    "VALIDATION_WEBHOOK_CONFIG_NAME": "",
}


class Istiod:
    def __init__(self, sandbox: Sandbox, program: Path, kubeconfig: Path) -> None:
        self.root_certificate = _create_ca(sandbox.home("istiod") / "etc/cacerts")
        self.pid = sandbox.start("istiod", [str(program), "discovery", "--kubeconfig", str(kubeconfig)], ENVIRONMENT)
        self.log = sandbox.directory / "istiod.log"
        self.debug = Server("127.0.0.1:8080")
        self.webhook = Server("127.0.0.1:15017", tls=True)
        wait_for("istiod", lambda: self.debug.get("/ready") is not None)

    def objection(self, manifest: Json) -> str | None:
        """The reason why the validating webhook rejects an object."""
        if not _is_of_istio(manifest):
            return None
        group, version = manifest["apiVersion"].split("/")
        request = {
            "uid": "recorder",
            "kind": {"group": group, "version": version, "kind": manifest["kind"]},
            "namespace": manifest["metadata"]["namespace"],
            "operation": "CREATE",
            "object": manifest,
        }
        review = {"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": request}
        response = self.webhook.send("POST", "/validate", review)["response"]
        return None if response["allowed"] else str(response["status"]["message"])

    def has_read(self, stored: list[Json]) -> bool:
        """Whether istiod has these objects, and no others. Its updates of a status raise an object's version."""
        known, wanted = _versions(json.loads(self.debug.get("/debug/configz")) or []), _versions(stored)
        return known.keys() == wanted.keys() and all(known[key] >= wanted[key] for key in wanted)

    def is_busy(self) -> bool:
        """Whether a thread is runnable. On a loaded machine, a push can take long without any other sign."""
        threads = Path(f"/proc/{self.pid}/task").iterdir()
        return any(") R " in (thread / "stat").read_text() for thread in threads)

    def acknowledged_pushes(self) -> list[str] | None:
        """The nonces of the latest pushes, or None while a proxy has not responded to a push."""
        proxies = json.loads(self.debug.get("/debug/syncz"))
        states = [state for proxy in proxies for state in proxy["resources"].values()]
        if any(state.get("sent") != state.get("acked") and not state.get("lastError") for state in states):
            return None
        return sorted(state.get("sent", "") for state in states)

    def rejected_pushes(self, log_offset: int) -> list[str]:
        with self.log.open() as log:
            log.seek(log_offset)
            return [line.strip() for line in log if "ACK ERROR" in line]


def _is_of_istio(manifest: Json) -> bool:
    return ".istio.io/" in manifest["apiVersion"]


def _versions(manifests: list[Json]) -> dict[tuple[str, str, str], int]:
    return {
        (it["kind"], it["metadata"]["namespace"], it["metadata"]["name"]): int(it["metadata"]["resourceVersion"])
        for it in filter(_is_of_istio, manifests)
    }


def _create_ca(directory: Path) -> str:
    directory.mkdir(parents=True)
    credentials.create_certificate(directory, "mesh", "-addext", "keyUsage=keyCertSign")
    shutil.copy(directory / "mesh.key", directory / "ca-key.pem")
    for name in ("ca-cert.pem", "cert-chain.pem", "root-cert.pem"):
        shutil.copy(directory / "mesh.crt", directory / name)
    return (directory / "mesh.crt").read_text()
