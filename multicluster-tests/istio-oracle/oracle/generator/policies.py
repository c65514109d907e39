"""Generates PeerAuthentications and AuthorizationPolicies."""

from .. import Json
from ..cluster import ROOT_NAMESPACE
from .scene import INGRESS, Scene

NAMESPACES = ["shop", "shop", "shop", ROOT_NAMESPACE, ROOT_NAMESPACE, "team"]
SERVER_LABELS = [{"app": "api"}, {"app": "api"}, {"version": "v1"}, {"app": "api", "version": "v2"}]
MTLS_MODES = ["STRICT", "STRICT", "PERMISSIVE", "DISABLE", "UNSET"]
SOURCES = [
    {"namespaces": ["shop"]},
    {"namespaces": ["te*", ROOT_NAMESPACE]},
    {"notNamespaces": ["team"]},
    {"principals": ["*"]},
    {"principals": ["*/sa/web"]},
    {"principals": ["cluster.local/ns/istio-system/*", "cluster.local/ns/team/sa/other"]},
    {"notPrincipals": ["cluster.local/ns/shop/sa/web"]},
    {"serviceAccounts": ["team/other"]},
    {"ipBlocks": ["NET.20", "NET.24"]},
    {"notIpBlocks": ["NET.10"]},
    {"remoteIpBlocks": ["NET.21", "NET.26"]},
]
OPERATIONS = [
    {"paths": ["/a*"]},
    {"notPaths": ["/a"]},
    {"ports": ["8080"]},
    {"notPorts": ["8080"]},
    {"ports": ["8081", "9000"], "methods": ["GET"]},
    {"hosts": ["one.*"]},
]


def peer_authentication(scene: Scene) -> None:
    spec: Json = {"mtls": {"mode": scene.pick(MTLS_MODES)}}
    if scene.chance(0.45):
        spec["selector"] = {"matchLabels": scene.pick(SERVER_LABELS)}
        spec |= scene.maybe(0.5, portLevelMtls={scene.pick(["8080", "8081", "9000"]): {"mode": scene.pick(MTLS_MODES)}})
    scene.add("PeerAuthentication", scene.pick(NAMESPACES), spec)


def authorization_policy(scene: Scene) -> None:
    namespace = scene.pick(NAMESPACES)
    labels = INGRESS if namespace == ROOT_NAMESPACE and scene.chance(0.3) else scene.pick(SERVER_LABELS)
    action = scene.pick(["ALLOW", "DENY"])
    rules = [_rule(scene) for _ in range(2 if action == "ALLOW" else 1)]
    spec = scene.maybe(0.6, selector={"matchLabels": labels}) | {"action": action, "rules": rules}
    scene.add("AuthorizationPolicy", namespace, spec)


def _rule(scene: Scene) -> Json:
    source: Json = {"from": [{"source": scene.pick(SOURCES)}]}
    operation: Json = {"to": [{"operation": scene.pick(OPERATIONS)}]}
    was_routed: Json = {"when": [{"key": "request.headers[x-mark]", "values": ["*"]}]}
    return scene.pick([source, source, operation, source | operation, source | was_routed])
