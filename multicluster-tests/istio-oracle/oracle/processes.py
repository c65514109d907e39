"""Runs commands, and waits for conditions."""

import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from . import Failure

COMMAND_SECONDS = 300


class CommandFailed(Failure):
    def __init__(self, done: subprocess.CompletedProcess[str]) -> None:
        command = " ".join(map(str, done.args))
        super().__init__(f"`{command}` failed:\n{done.stderr.strip()}", "pass --dir to keep the logs")
        self.stderr = done.stderr


def run(*command: str | Path, stdin: str = "") -> subprocess.CompletedProcess[str]:
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=COMMAND_SECONDS, check=False)
    if done.returncode != 0:
        raise CommandFailed(done)
    return done


def becomes_true(condition: Callable[[], object], seconds: float) -> bool:
    """Polls, less often as time passes. An OSError, such as a refused connection, counts as false."""
    start = time.monotonic()
    while (waited := time.monotonic() - start) < seconds:
        try:
            if condition():
                return True
        except OSError:
            pass
        time.sleep(min(0.05 + waited / 10, 1))
    return False


def wait_for(subject: str, condition: Callable[[], object], seconds: float = 180) -> None:
    if not becomes_true(condition, seconds):
        raise Failure(f"timed out after {seconds} s waiting for {subject}", "pass --dir to keep the logs")
