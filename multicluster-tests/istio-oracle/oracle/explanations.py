"""The explained differences in `kept`."""

import re
from dataclasses import dataclass
from pathlib import Path

from . import HOME, REPOSITORY, Failure, Json
from .situation import Situation
from .yaml_files import mapping

DIFFERENCES_PAGE = "docs/migrate/differences.md"


@dataclass(frozen=True)
class Pin:
    """What Isthmus answers to one request, in the fields that one explanation covers."""

    file: str
    situation: str
    request: int
    isthmus: Json


def read_all() -> list[Pin]:
    topics = set(re.findall(r"^\| (.+?) \|", (REPOSITORY / DIFFERENCES_PAGE).read_text(), re.MULTILINE))
    return [pin for path in sorted(HOME.glob("kept/*.yaml")) for pin in read(path, topics)]


def require_recorded(pins: list[Pin], situations: list[Situation]) -> None:
    sizes = {situation.name: len(situation.requests) for situation in situations}
    for pin in pins:
        if not 1 <= pin.request <= sizes.get(pin.situation, 0):
            raise Failure(f"{pin.file}: request {pin.request} of {pin.situation} is not recorded", "remove the entry")


def read(path: Path, topics: set[str]) -> list[Pin]:
    file, content = f"kept/{path.name}", mapping(path)
    if set(content) not in ({"kept", "requests"}, {"artefact", "requests"}) or not all(content.values()):
        raise Failure(f"{file}: expected `requests`, and either `kept` or `artefact`", "README.md has an example")
    if "kept" in content and content["kept"] not in topics:
        raise Failure(f'{file}: kept: unknown topic "{content["kept"]}"', f"add its row to {DIFFERENCES_PAGE}")
    try:
        return [Pin(file, **entry) for entry in content["requests"]]
    except TypeError as error:
        raise Failure(f"{file}: requests: {error}", "copy the lines that the replay prints") from error
