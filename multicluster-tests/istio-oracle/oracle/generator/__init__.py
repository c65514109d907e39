"""Generates a situation from a seed. Its objects compete for the same few hosts from different namespaces."""

import json
from collections.abc import Callable

from ..cluster import ROOT_NAMESPACE
from ..request import Request
from ..situation import Situation
from . import destinations, policies, routes
from .scene import EXTERNAL, ONE, SITE, Scene, Target

CLIENTS = ("web", "other")


def generate(seed: int) -> Situation:
    scene = Scene(seed)
    _add_objects(scene)
    return Situation(f"seed-{seed}", scene.objects, _requests(scene))


def _add_objects(scene: Scene) -> None:
    def add(kind: Callable[[Scene], None], counts: list[int]) -> None:
        for _ in range(scene.pick(counts)):
            kind(scene)

    called, destination = scene.cast.called, scene.cast.destination
    if scene.chance(0.15):
        data = {"mesh": json.dumps({"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}})}
        scene.objects.append({"kind": "ConfigMap", "name": "istio", "namespace": ROOT_NAMESPACE, "data": data})
    add(routes.gateway, [0, 1])
    if EXTERNAL in (called, destination):
        destinations.service_entries(scene)
    add(destinations.destination_rule, [1, 2, 2, 3, 4])
    add(routes.mesh_routes, [0, 1, 2] if called == destination else [1, 2, 2, 3])
    if scene.gateway:
        add(routes.gateway_routes, [1, 1, 2])
    add(destinations.sidecar, [0, 0, 1, 1, 2, 3])
    if called.is_meshed or destination.is_meshed:
        add(policies.peer_authentication, [0, 0, 1, 2, 3])
        add(policies.authorization_policy, [0, 0, 1, 2])


def _requests(scene: Scene) -> list[Request]:
    called, bystander = scene.cast.called, scene.cast.bystander
    requests = [_call(client, called, "http", 80) for client in CLIENTS]
    requests.append(_call("other", called, "http", 80, "/a"))
    for scheme, port in called.ports[1:]:
        clients = CLIENTS if called.is_external else [scene.pick(CLIENTS)]
        requests += [_call(client, called, scheme, port) for client in clients]
    requests.append(_call(scene.pick(CLIENTS), bystander, "http", 80))
    if called == ONE:
        requests.append(_call("plain", called, *scene.pick(called.ports)))
    if scene.gateway:
        return requests + [Request("out2", f"http://{SITE}{path}", "NET.10:8080") for path in ("/", "/a")]
    return [*requests, _call("web", called, "http", 80, "/a")]


def _call(client: str, target: Target, scheme: str, port: int, path: str = "/") -> Request:
    authority = target.host if port in (80, 443) else f"{target.host}:{port}"
    return Request(client, f"{scheme}://{authority}{path}", f"{target.address}:{port}")
