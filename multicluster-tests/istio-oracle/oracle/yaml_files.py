"""Reads YAML, and writes values on one line."""

import json
import re
from pathlib import Path
from typing import Any

import yaml

from . import Failure

PLAIN = re.compile(r"[A-Za-z/][A-Za-z0-9_./-]*")
# Words that some YAML parser does not read as a string.
RESERVED = {"y", "n", "yes", "no", "on", "off", "true", "false", "null", "nan", "inf", "infinity"}


def documents(path: Path) -> list[Any]:
    try:
        return list(yaml.load_all(path.read_bytes(), yaml.CSafeLoader))
    except (OSError, yaml.YAMLError) as error:
        raise Failure(f"cannot read {path}: {error}", "README.md describes the files") from error


def mapping(path: Path) -> dict[str, Any]:
    match documents(path):
        case [dict() as content]:
            return content
    raise Failure(f"{path}: expected one YAML mapping", "README.md describes the files")


def one_line(value: object) -> str:
    match value:
        case dict():
            return "{" + ", ".join(f"{one_line(key)}: {one_line(item)}" for key, item in value.items()) + "}"
        case list():
            return "[" + ", ".join(map(one_line, value)) + "]"
        case str() if PLAIN.fullmatch(value) and value.lower() not in RESERVED:
            return value
        case str() if '"' in value and "'" not in value and value.isprintable():
            return f"'{value}'"
    return json.dumps(value, ensure_ascii=False)
