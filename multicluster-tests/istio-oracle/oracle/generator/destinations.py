"""Generates ServiceEntries, DestinationRules and Sidecars."""

from .. import Json
from ..cluster import ROOT_NAMESPACE
from .scene import API, ENTRY_PORTS, EXTERNAL, NAMESPACES, SIBLING, Scene

PROTOCOLS = {"http": "HTTP", "https": "TLS", "tcp": "TCP"}
MARKING_PORTS = (8080, 8081, 8090, 8888)


def service_entries(scene: Scene) -> None:
    # Ages have a resolution of one second. In this order, a tie has the same winner by namespace as by name.
    for namespace in sorted(scene.namespace(EXTERNAL) for _ in range(scene.pick([1, 2, 2, 3]))):
        _service_entry(scene, namespace)


def _service_entry(scene: Scene, namespace: str) -> None:
    """The backend's port shows which entry won."""
    hosts = scene.pick([[EXTERNAL.host]] * 3 + [[EXTERNAL.host, SIBLING.host], ["*.ext.test"]])
    # Istio would balance over the endpoints of both entries.
    if any(hosts[0] in spec["hosts"] for spec in scene.specs("ServiceEntry", namespace)):
        return
    ports = [
        {"number": number, "name": scheme, "protocol": PROTOCOLS[scheme]}
        for scheme, number in ENTRY_PORTS
        if number == 80 or scene.chance(0.6)
    ]
    # Istio rejects a TCP port with several hosts.
    if ports[-1]["protocol"] == "TCP":
        hosts = hosts[:1]
    mark = MARKING_PORTS[len(scene.objects) % len(MARKING_PORTS)]
    endpoint = {"address": "NET.26", "ports": {port["name"]: mark for port in ports}}
    spec = {"hosts": hosts, "ports": ports, "resolution": "NONE"}
    # Without endpoints, a route that redirects to the entry would dial the address that the client called.
    is_redirected_to = scene.cast.called != EXTERNAL or scene.gateway
    static = scene.maybe(1 if is_redirected_to else 0.6, resolution="STATIC", endpoints=[endpoint])
    scene.add("ServiceEntry", namespace, spec | static | scene.export_to(namespace))


def destination_rule(scene: Scene) -> None:
    """The server name, the use of mTLS or the pod of a subset shows which rule won."""
    target = scene.cast.destination
    namespace = scene.namespace(target)
    spec: Json = {"host": scene.host(target, namespace, wildcard=0.35)}
    spec |= scene.maybe(0.75, trafficPolicy=_traffic_policy(scene, scene.next_name))
    if scene.chance(0.85 if target == API else 0.4):
        names = scene.pick([["s"], ["s", "t"], ["s", "t"], ["t"]])
        spec["subsets"] = [_subset(scene, name) for name in names]
        scene.subsets += names
    # A rule with a selector cannot be exported.
    selector = scene.maybe(0.15, workloadSelector={"matchLabels": scene.client_labels(namespace)})
    scene.add("DestinationRule", namespace, spec | (selector or scene.export_to(namespace)))


def _subset(scene: Scene, name: str) -> Json:
    subset: Json = {"name": name}
    if scene.cast.destination == API:
        subset["labels"] = {"version": scene.pick(["v1", "v2"])}
    return subset | scene.maybe(0.4, trafficPolicy=_traffic_policy(scene, f"{scene.next_name}-{name}"))


def _traffic_policy(scene: Scene, mark: str) -> Json:
    without_tls = {"loadBalancer": {"simple": "ROUND_ROBIN"}}
    _, number = scene.pick(scene.cast.destination.ports[:2])
    port = {"port": {"number": number}} | (scene.maybe(0.8, tls=_tls(scene, f"{mark}-{number}")) or without_tls)
    return scene.maybe(0.8, tls=_tls(scene, mark)) | scene.maybe(0.25, portLevelSettings=[port]) or without_tls


def _tls(scene: Scene, mark: str) -> Json:
    if scene.cast.destination.is_meshed or scene.chance(0.15):
        return {"mode": scene.pick(["DISABLE", "ISTIO_MUTUAL"])}
    return {"mode": "SIMPLE", "sni": f"{mark}.test", "insecureSkipVerify": True}


def sidecar(scene: Scene) -> None:
    namespace = scene.pick(["shop", "team", ROOT_NAMESPACE])
    spec = scene.maybe(0.3, workloadSelector={"labels": scene.client_labels(namespace)})
    # Istio documents the result of two Sidecars of the same rank as undefined.
    if any(("workloadSelector" in other) == bool(spec) for other in scene.specs("Sidecar", namespace)):
        return
    listeners: list[Json] = [{"hosts": _egress_hosts(scene)}]
    if scene.chance(0.12):
        listeners.insert(0, {"port": {"number": 80, "name": "http", "protocol": "HTTP"}, "hosts": _egress_hosts(scene)})
    policy = scene.maybe(0.45, outboundTrafficPolicy={"mode": scene.pick(["REGISTRY_ONLY"] * 2 + ["ALLOW_ANY"])})
    scene.add("Sidecar", namespace, spec | scene.maybe(0.85 if policy else 1, egress=listeners) | policy)


def _egress_hosts(scene: Scene) -> list[str]:
    hosts = {"./*"} if scene.chance(0.6) else set()
    for _ in range(scene.pick([1, 2, 2])):
        target = scene.pick([scene.cast.called, scene.cast.called, scene.cast.destination])
        namespace = scene.pick([target.namespace, target.namespace, "*", ".", scene.pick(NAMESPACES), ROOT_NAMESPACE])
        hosts.add(f"{namespace}/{scene.pick(['*', '*', target.host, target.wildcards()[0]])}")
    return ["*/*"] if "*/*" in hosts else sorted(hosts)
