"""An API server without nodes or controllers. This module writes the objects that they would write."""

import json
import re
import secrets

from .. import Json, cluster, credentials
from ..cluster import Pod
from ..processes import wait_for
from .sandbox import BRIDGE, Sandbox
from .web import Server

ADDRESS = "127.0.0.1:6443"


class Kubernetes:
    def __init__(self, sandbox: Sandbox) -> None:
        home, token = sandbox.home("kube-apiserver"), secrets.token_hex()
        credentials.create_certificate(home, "server")
        (home / "tokens.csv").write_text(f"{token},admin,admin,system:masters\n")
        sandbox.start("etcd", ["etcd", "--unsafe-no-fsync"])
        command = [
            "kube-apiserver",
            f"--advertise-address={BRIDGE}",
            "--enable-priority-and-fairness=false",
            "--endpoint-reconciler-type=none",
            "--etcd-servers=http://127.0.0.1:2379",
            "--service-account-issuer=https://kubernetes.default.svc",
            "--service-account-key-file=server.crt",
            "--service-account-signing-key-file=server.key",
            "--service-cluster-ip-range=10.250.0.0/16",
            "--tls-cert-file=server.crt",
            "--tls-private-key-file=server.key",
            "--token-auth-file=tokens.csv",
        ]
        sandbox.start("kube-apiserver", command)
        self.kubeconfig = home / "kubeconfig"
        self.kubeconfig.write_text(json.dumps(_kubeconfig(token)))
        self.server = Server(ADDRESS, tls=True, token=token)
        wait_for("the API server", lambda: self.server.get("/readyz"))

    def create(self, manifest: Json) -> Json:
        return self.server.send("POST", f"{_collection(manifest)}?fieldValidation=Strict", manifest)

    def delete(self, manifest: Json) -> None:
        self.server.send("DELETE", f"{_collection(manifest)}/{manifest['metadata']['name']}", {})

    def create_pods(self, pods: list[Pod]) -> None:
        for namespace in {pod.namespace for pod in pods}:
            self.create(_core("Namespace", name=namespace))
        for namespace, account in {(pod.namespace, pod.account) for pod in pods}:
            self.create(_core("ServiceAccount", name=account, namespace=namespace))
        for pod in pods:
            manifest = _core("Pod", name=pod.name, namespace=pod.namespace, labels=injected_labels(pod))
            spec = {"serviceAccountName": pod.account, "containers": [{"name": "app", "image": "none"}]}
            stored = self.create(manifest | {"spec": spec})
            ready = {"type": "Ready", "status": "True"}
            stored["status"] |= {"phase": "Running", "podIP": pod.address, "conditions": [ready]}
            self.server.send("PUT", f"{_collection(stored)}/{pod.name}/status", stored)

    def token(self, pod: Pod) -> str:
        """The token with which a proxy requests its certificate."""
        path = f"/api/v1/namespaces/{pod.namespace}/serviceaccounts/{pod.account}/token"
        spec = {"audiences": ["istio-ca"], "expirationSeconds": 24 * 3600}
        return str(self.server.send("POST", path, {"spec": spec})["status"]["token"])


def injected_labels(pod: Pod) -> dict[str, str]:
    """A pod's labels after Istio's injection. `istio-locality` replaces the labels of a node."""
    labels = dict(pod.labels)
    if pod.proxy:
        labels["service.istio.io/canonical-name"] = labels["app"]
        labels["service.istio.io/canonical-revision"] = labels.get("version", "latest")
    if pod.proxy == "sidecar":
        labels["security.istio.io/tlsMode"] = "istio"
    if pod.locality:
        labels["istio-locality"] = pod.locality.replace("/", ".")
    return labels


def gateway_service(pod: Pod, cluster_ip: str) -> Json:
    ports = [{"name": "http2", "port": 80, "targetPort": 8080}, {"name": "https", "port": 443, "targetPort": 8443}]
    spec = {"clusterIP": cluster_ip, "selector": pod.labels, "ports": ports}
    return _core("Service", name=pod.name, namespace=pod.namespace) | {"spec": spec}


def endpoint_slice(service: Json, pods: list[Pod]) -> Json:
    name, namespace = service["metadata"]["name"], service["metadata"]["namespace"]
    return {
        "apiVersion": "discovery.k8s.io/v1",
        "kind": "EndpointSlice",
        "metadata": {"name": name, "namespace": namespace, "labels": {"kubernetes.io/service-name": name}},
        "addressType": "IPv4",
        "ports": [{"name": port["name"], "port": port["targetPort"]} for port in service["spec"].get("ports", [])],
        "endpoints": [
            {
                "addresses": [pod.address],
                "conditions": {"ready": True},
                "targetRef": {"kind": "Pod", "name": pod.name, "namespace": namespace},
            }
            for pod in cluster.selected(service, pods)
        ],
    }


def _core(kind: str, **metadata: object) -> Json:
    return {"apiVersion": "v1", "kind": kind, "metadata": metadata}


def _collection(manifest: Json) -> str:
    version, namespace = manifest["apiVersion"], manifest["metadata"].get("namespace")
    root = "/api/v1" if version == "v1" else f"/apis/{version}"
    plural = re.sub(r"(?<!a)y$", "ie", manifest["kind"].lower()) + "s"
    return f"{root}/namespaces/{namespace}/{plural}" if namespace else f"{root}/{plural}"


def _kubeconfig(token: str) -> Json:
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "local", "cluster": {"server": f"https://{ADDRESS}", "insecure-skip-tls-verify": True}}],
        "users": [{"name": "local", "user": {"token": token}}],
        "contexts": [{"name": "local", "context": {"cluster": "local", "user": "local"}}],
        "current-context": "local",
    }
