"""Gives situations to a real istiod with Envoy, and prints them with the answers."""

import json
import sys
from contextlib import closing
from dataclasses import replace
from pathlib import Path

from ..situation import Situation
from . import istiod
from .mesh import Mesh
from .programs import Programs
from .sandbox import BRIDGE, NET, Sandbox

ATTEMPTS = 3
# The headless Service `dns` gives ServiceEntries a name that resolves in both meshes.
HOSTS = {"localhost": "127.0.0.1", istiod.HOST: BRIDGE, "dns.legacy.svc.cluster.local": f"{NET}24"}


class Unreliable(Exception):
    """The answers would not show what the situation's objects mean."""


def record(situations: list[Situation], programs: Programs, directory: Path) -> bool:
    """Returns whether every situation was recorded."""
    is_complete = True
    with closing(Sandbox(directory, HOSTS)) as sandbox:
        mesh = Mesh(sandbox, programs, with_egress=any(_mentions(it, "egressgateway") for it in situations))
        for situation in situations:
            try:
                print(_record_one(mesh, situation).to_yaml())
            except Unreliable as reason:
                print(f"{situation.name} is not recorded: {reason}", file=sys.stderr)
                is_complete = False
    return is_complete


def _record_one(mesh: Mesh, situation: Situation) -> Situation:
    # Envoy keeps its ejections across updates, and keeps a listener until the next listener has its Secret.
    if _mentions(situation, "outlierDetection") or _mentions(situation, "credentialName"):
        mesh.replace_objects([])
        mesh.settle()
    log_offset = mesh.istiod.log.stat().st_size
    objects = mesh.replace_objects(situation.objects)
    for _ in range(ATTEMPTS):
        pushes = mesh.settle()
        if errors := mesh.istiod.rejected_pushes(log_offset):
            raise Unreliable(f"Envoy kept its previous configuration: {errors[0]}")
        requests = [replace(request, istio=mesh.traffic.ask(request)) for request in situation.requests]
        # A request that makes its backend fail can change the next answer.
        is_repeatable = all(it.server or mesh.traffic.ask(it) == it.istio for it in requests)
        if is_repeatable and pushes == mesh.istiod.acknowledged_pushes():
            return Situation(situation.name, objects, requests)
    raise Unreliable("the answers vary; set `repeat` on requests that can reach several backends")


def _mentions(situation: Situation, word: str) -> bool:
    return word in json.dumps(situation.objects)
