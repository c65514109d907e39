"""Situations, and the files in `recordings` that hold them."""

import re
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

from . import Failure, Json
from .request import Request
from .yaml_files import mapping, one_line

CORE_KINDS = {"ConfigMap", "Secret", "Service"}
SECURITY_KINDS = {"AuthorizationPolicy", "PeerAuthentication", "RequestAuthentication"}


@dataclass(frozen=True)
class Situation:
    name: str
    objects: list[Json]
    requests: list[Request]

    def to_yaml(self) -> str:
        lines = [f"{self.name}:", "  objects:" if self.objects else "  objects: []"]
        lines += [f"  - {one_line(item)}" for item in self.objects]
        lines += ["  requests:"]
        lines += [f"  - {one_line(request.without_defaults())}" for request in self.requests]
        return "\n".join(lines) + "\n"


def read(path: Path) -> list[Situation]:
    situations = []
    for name, body in mapping(path).items():
        try:
            situations.append(Situation(name, body["objects"], [Request(**fields) for fields in body["requests"]]))
        except (KeyError, TypeError) as error:
            raise Failure(f"{path}: {name}: missing or unknown field: {error}", "README.md lists the fields") from error
    return situations


def to_yaml(situations: list[Situation]) -> str:
    return "\n".join(situation.to_yaml() for situation in situations)


def select(files: list[Path], patterns: list[str]) -> list[Situation]:
    """The situations whose names match any pattern. Without patterns, all situations."""
    situations = [it for path in files if _may_match(path, patterns) for it in read(path)]
    for pattern in patterns:
        if not any(fnmatchcase(it.name, pattern) for it in situations):
            raise Failure(f'no situation matches "{pattern}"', "use a name or a pattern such as 'scope-*'")
    return [it for it in situations if any(fnmatchcase(it.name, pattern) for pattern in patterns or ["*"])]


def _may_match(path: Path, patterns: list[str]) -> bool:
    """Looks only at the names in a file, because parsing all recordings takes several seconds."""
    if not patterns or not path.is_file():
        return True
    names = re.findall(r"^(\S+):", path.read_text(), re.MULTILINE)
    return any(fnmatchcase(name, pattern) for name in names for pattern in patterns)


def describe(item: Json) -> str:
    return f"{item['kind']} {item['namespace']}/{item['name']}"


def manifest(item: Json) -> Json:
    """The Kubernetes manifest for the short form of an object."""
    kind = item["kind"]
    group = "security" if kind in SECURITY_KINDS else "networking"
    return {
        "apiVersion": "v1" if kind in CORE_KINDS else f"{group}.istio.io/v1",
        "kind": kind,
        "metadata": {key: item[key] for key in ("name", "namespace", "labels", "annotations") if key in item},
        **{key: item[key] for key in ("spec", "data") if key in item},
    }
