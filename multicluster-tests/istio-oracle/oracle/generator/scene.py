"""The host that a generated situation is about, and the random choices that all kinds of objects share."""

from collections.abc import Sequence
from dataclasses import dataclass
from random import Random
from typing import TypeVar

from .. import Json
from ..cluster import ROOT_NAMESPACE

T = TypeVar("T")


@dataclass(frozen=True)
class Target:
    host: str
    namespace: str
    address: str
    # The scheme and port of each kind of request that it accepts.
    ports: tuple[tuple[str, int], ...] = (("http", 80),)
    is_meshed: bool = False

    @property
    def is_external(self) -> bool:
        return self.host.endswith(".test")

    def wildcards(self) -> list[str]:
        parent = "*." + self.host.partition(".")[2]
        return [parent, "*.test"] if self.is_external else [parent, "*.svc.cluster.local", "*.local"]


SERVICE_PORTS = (("http", 80), ("http", 8081), ("tcp", 9000), ("https", 443))
ENTRY_PORTS = (("http", 80), ("https", 443), ("tcp", 5432))

# Each of these Services has one pod, so that load balancing cannot change an answer.
ONE = Target("one.shop.svc.cluster.local", "shop", "10.250.1.102", SERVICE_PORTS, is_meshed=True)
TWO = Target("two.shop.svc.cluster.local", "shop", "10.250.1.103", is_meshed=True)
PLAIN = Target("plain.legacy.svc.cluster.local", "legacy", "10.250.1.105", SERVICE_PORTS)
# This Service has two pods, so it is called only through subsets.
API = Target("api.shop.svc.cluster.local", "shop", "10.250.1.101", SERVICE_PORTS, is_meshed=True)
EXTERNAL = Target("x.ext.test", "legacy", "NET.25", ENTRY_PORTS)
SIBLING = Target("y.ext.test", "legacy", "NET.25", ENTRY_PORTS)

NAMESPACES = ["shop", "team", "legacy", ROOT_NAMESPACE, "none"]
INGRESS = {"istio": "ingressgateway"}
SITE = "a.site.test"
CLIENT_LABELS = {"shop": {"app": "web"}, "team": {"app": "other"}, ROOT_NAMESPACE: INGRESS}


@dataclass(frozen=True)
class Cast:
    """The clients call `called`, and less often `bystander`. Most routes and rules are for `destination`."""

    called: Target
    destination: Target
    bystander: Target


CASTS = [
    Cast(ONE, ONE, TWO),
    Cast(ONE, API, TWO),
    Cast(ONE, API, PLAIN),
    Cast(ONE, PLAIN, PLAIN),
    Cast(PLAIN, PLAIN, ONE),
    Cast(PLAIN, PLAIN, TWO),
    Cast(PLAIN, EXTERNAL, EXTERNAL),
    Cast(EXTERNAL, EXTERNAL, SIBLING),
    Cast(EXTERNAL, EXTERNAL, SIBLING),
    Cast(EXTERNAL, ONE, SIBLING),
]


class Scene:
    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        self.cast = self.pick(CASTS)
        self.objects: list[Json] = []
        self.gateway: str | None = None
        self.subsets: list[str] = []

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def pick(self, choices: Sequence[T]) -> T:
        # Python keeps only the sequence of `random()` the same in all versions.
        return choices[int(self.random.random() * len(choices))]

    def maybe(self, probability: float, **fields: object) -> Json:
        return fields if self.chance(probability) else {}

    @property
    def next_name(self) -> str:
        """Names follow the order of creation, so that both meshes agree on the oldest object."""
        return chr(ord("a") + len(self.objects))

    def add(self, kind: str, namespace: str, spec: Json) -> None:
        self.objects.append({"kind": kind, "name": self.next_name, "namespace": namespace, "spec": spec})

    def specs(self, kind: str, namespace: str) -> list[Json]:
        return [it["spec"] for it in self.objects if (it["kind"], it["namespace"]) == (kind, namespace)]

    def namespace(self, target: Target) -> str:
        return self.pick([*NAMESPACES, target.namespace, target.namespace, "shop", "team", ROOT_NAMESPACE])

    def export_to(self, namespace: str) -> Json:
        other = self.pick([it for it in CLIENT_LABELS if it != namespace])
        return self.maybe(0.35, exportTo=self.pick([["."], ["."], ["*"], [other], [".", other], [namespace]]))

    def host(self, target: Target, namespace: str, wildcard: float = 0) -> str:
        """A way in which an object of this namespace can refer to the target."""
        if self.chance(wildcard):
            return self.pick(target.wildcards())
        if namespace == target.namespace and not target.is_external and self.chance(0.4):
            return target.host.partition(".")[0]
        return target.host

    def client_labels(self, namespace: str) -> dict[str, str]:
        own = CLIENT_LABELS.get(namespace, {"app": "web"})
        return self.pick([own, own, own, {"version": "v1"}, {"app": "nobody"}])
