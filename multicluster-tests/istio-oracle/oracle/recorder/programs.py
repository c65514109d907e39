"""The programs and files of Istio, which the user provides."""

from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Programs:
    pilot_discovery: Path
    pilot_agent: Path
    envoy: Path
    crds: Path
    bootstrap: Path
