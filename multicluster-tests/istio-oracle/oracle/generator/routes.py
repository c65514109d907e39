"""Generates Gateways and VirtualServices. The header `x-mark` shows which HTTP route won."""

from .. import Json
from ..cluster import ROOT_NAMESPACE
from .scene import API, INGRESS, SITE, Scene, Target

MATCHES: list[Json] = [
    {"uri": {"prefix": "/a"}},
    {"uri": {"prefix": "/a"}, "sourceLabels": {"app": "other"}},
    {"sourceLabels": {"app": "web"}},
    {"sourceNamespace": "team"},
    {"port": 80},
]


def gateway(scene: Scene) -> None:
    namespace = scene.pick([ROOT_NAMESPACE, "shop"])
    hosts = scene.pick([["*"], ["*"], ["*.site.test"], [SITE], ["./*", f"legacy/{SITE}"]])
    server = {"port": {"number": 80, "name": "http", "protocol": "HTTP"}, "hosts": hosts}
    scene.gateway = f"{namespace}/{scene.next_name}"
    scene.add("Gateway", namespace, {"selector": INGRESS, "servers": [server]})


def gateway_routes(scene: Scene) -> None:
    namespace = scene.namespace(scene.cast.destination)
    spec: Json = {"hosts": [scene.pick([SITE, SITE, SITE, "*.site.test"])], "gateways": [scene.gateway]}
    if scene.chance(0.2):
        spec["hosts"].append(scene.cast.called.host)
        spec["gateways"].append("mesh")
    spec["http"] = _http_routes(scene, namespace, MATCHES[0])
    scene.add("VirtualService", namespace, spec | (scene.export_to(namespace) if scene.chance(0.5) else {}))


def mesh_routes(scene: Scene) -> None:
    called = scene.cast.called
    namespace = scene.namespace(called)
    host = scene.host(called, namespace, wildcard=0.2)
    routes: Json = {}
    if scene.chance(0.25):
        route = _route(scene, namespace, scene.cast.destination, "tcp")
        routes["tcp"] = [{"match": [{"port": _port(called, "tcp")}], "route": route}]
    # The server names must be among the hosts, which a short name is not.
    if "." in host and scene.chance(0.25):
        route = _route(scene, namespace, scene.cast.destination, "https")
        routes["tls"] = [{"match": [{"port": 443, "sniHosts": [host]}], "route": route}]
    routes |= scene.maybe(0.7 if routes else 1, http=_http_routes(scene, namespace, scene.pick(MATCHES)))
    scene.add("VirtualService", namespace, {"hosts": [host]} | routes | scene.export_to(namespace))


def _http_routes(scene: Scene, namespace: str, match: Json) -> list[Json]:
    conditional: Json = {"match": [match]}
    default: Json = {}
    shapes = [[default]] * 3 + [[conditional, default]] * 3 + [[conditional]]
    targets = [scene.cast.destination] * 6 + [scene.cast.called, scene.cast.bystander]
    return [
        {
            **condition,
            "headers": {"request": {"set": {"x-mark": f"{scene.next_name}{index}"}}},
            "route": _route(scene, namespace, scene.pick(targets), "http"),
        }
        for index, condition in enumerate(scene.pick(shapes))
    ]


def _route(scene: Scene, namespace: str, target: Target, scheme: str) -> list[Json]:
    destination = {"host": scene.host(target, namespace), "port": {"number": _port(target, scheme)}}
    if target == API or (target == scene.cast.destination and scene.subsets and scene.chance(0.5)):
        destination["subset"] = scene.pick(scene.subsets or ["s"])
    return [{"destination": destination}]


def _port(target: Target, scheme: str) -> int:
    return next(number for accepted, number in target.ports if accepted == scheme)
