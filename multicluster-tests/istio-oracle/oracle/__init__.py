"""Compares Isthmus with the recorded answers of Istio. README.md describes the files and the commands."""

from pathlib import Path
from typing import Any

HOME = Path(__file__).resolve().parent.parent
REPOSITORY = HOME.parent.parent

Json = dict[str, Any]


class Failure(Exception):
    """An error that is shown to the user without a traceback."""

    def __init__(self, message: str, hint: str) -> None:
        super().__init__(f"error: {message}\nhint: {hint}")
