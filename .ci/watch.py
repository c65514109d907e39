"""Runs a command, and ends it if it or one of its Rust tests takes too long.

Rust's test harness has no timeout, and a timeout inside a test cannot fire when the test has blocked its runtime. This
reads the harness's output to know which tests are running. When a limit passes, it prints their names, kills every
process that the command started, and removes their fleets. The exit code is then 124, as for timeout(1).
"""

import argparse
import contextlib
import ctypes
import json
import os
import re
import select
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

TIMED_OUT = 124
PR_SET_CHILD_SUBREAPER = 36

# With several threads, the harness names a test when it has become slow and when it ends. With one thread, it names a
# test when it starts, and adds the result to that line or, after the test's own output, to a later one.
SLOW = re.compile(r"test (.+) has been running for over (\d+) seconds")
ENDED = re.compile(r"test (.+?) \.\.\. (ok|FAILED|ignored)")
STARTED = re.compile(r"test (.+?) \.\.\. ")


def running_after(line: str, running: dict[str, float], now: float) -> dict[str, float]:
    """The running tests and their start times, after a whole or partial line of the harness."""
    if line.startswith("test result: "):
        return {}
    if slow := SLOW.match(line):
        return running | {slow[1]: now - int(slow[2])}
    if ended := ENDED.match(line):
        return {name: since for name, since in running.items() if name != ended[1]}
    if started := STARTED.match(line):
        return {started[1]: running.get(started[1], now)}
    return running


def read_process_file(pid: int, name: str) -> str:
    try:
        return Path(f"/proc/{pid}/{name}").read_text(errors="replace")
    except OSError:
        return ""


def descendants() -> list[int]:
    children: dict[int, list[int]] = {}
    for pid in (int(name) for name in os.listdir("/proc") if name.isdigit()):
        if stat := read_process_file(pid, "stat"):
            children.setdefault(int(stat.rpartition(")")[2].split()[1]), []).append(pid)
    found = [os.getpid()]
    for pid in found:
        found += children.get(pid, [])
    return found[1:]


def fleets_of(pids: list[int]) -> set[Path]:
    """The directories of the fleets that these processes started or belong to, from the claims of `fleet::block`."""
    environments = "".join(read_process_file(pid, "environ") for pid in pids)
    registry = Path(os.environ.get("ISTHMUS_FLEETS") or f"{tempfile.gettempdir()}/isthmus-fleets-{os.getuid()}")
    directories = set()
    for path in [*registry.glob("[0-9]*"), *registry.glob("released/[0-9]*")]:
        with contextlib.suppress(OSError, ValueError):
            claim = json.loads(path.read_text())
            if claim["claimant"]["pid"] in pids or claim["instance"] in environments:
                directories.add(Path(claim["directory"]))
    return {directory for directory in directories if directory.exists()}


def search_path_of(pids: list[int]) -> str:
    """A step may have put tools on its PATH that are needed to remove its fleets, such as kind."""
    variables = "".join(read_process_file(pid, "environ") for pid in pids).split("\0")
    paths = [variable.removeprefix("PATH=") for variable in variables if variable.startswith("PATH=")]
    return os.pathsep.join(dict.fromkeys([os.environ["PATH"], *paths]))


def reap() -> dict[int, int]:
    """The exit codes of the children that have ended, by process id."""
    codes = {}
    with contextlib.suppress(ChildProcessError):
        while (ended := os.waitpid(-1, os.WNOHANG))[0]:
            code = os.waitstatus_to_exitcode(ended[1])
            codes[ended[0]] = code if code >= 0 else 128 - code
    return codes


def clean_up(hubctl: Path) -> None:
    environment = os.environ | {"PATH": search_path_of(descendants())}
    fleets = fleets_of(descendants())
    deadline = time.monotonic() + 10
    # A process can start another between the listing and the signal.
    while (pids := descendants()) and time.monotonic() < deadline:
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        time.sleep(0.05)
        reap()
    for directory in sorted(fleets):
        subprocess.run(["timeout", "120", hubctl, "--fleet", directory, "fleet", "down"], env=environment, check=False)


def report(problem: str) -> None:
    print("\nprocesses that were still running:")
    for pid in descendants():
        print(f"{pid:9} {read_process_file(pid, 'cmdline').replace(chr(0), ' ')[:150]}")
    print(f"error: {problem}", flush=True)


def watch(command: list[str], limit: float, test_limit: float) -> int | str:
    """Passes the command's output on. Returns its exit code, or what took too long."""
    child = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert child.stdout
    outputs, began, partial = [child.stdout], time.monotonic(), ""
    running: dict[str, float] = {}
    while True:
        # Tests wait for their orphans to disappear, so these must be reaped promptly.
        code = reap().get(child.pid)
        now = time.monotonic()
        if select.select(outputs, [], [], 0.02)[0]:
            # Larger than a pipe, so that one read gets all that an ended command has left.
            chunk = os.read(child.stdout.fileno(), 1 << 20)
            outputs = outputs if chunk else []
            sys.stdout.buffer.write(chunk)
            sys.stdout.buffer.flush()
            *lines, partial = (partial + chunk.decode(errors="replace")).split("\n")
            for line in lines:
                running = running_after(line, running, now)
            # With several threads, a partial line is the start of a result, so it must not replace the other tests.
            running = running_after(partial, {}, now) | running
        if code is not None:
            return code
        if hung := [name for name, since in running.items() if now - since > test_limit]:
            return f"test {', '.join(hung)} did not end within {test_limit:g} s"
        if now - began > limit:
            tests = f"; running tests: {', '.join(running)}" if running else ""
            return f"`{' '.join(command)}` did not end within {limit:g} s{tests}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--limit", type=float, required=True, help="seconds that the command may take")
    parser.add_argument("--test-limit", type=float, required=True, help="seconds that one test may take")
    parser.add_argument("--hubctl", type=Path, required=True, help="the hubctl that removes fleets")
    parser.add_argument("command", nargs="+")
    arguments = parser.parse_args()
    # Fleets outlive the process that starts them. As orphans of this process they can still be found.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        outcome = watch(arguments.command, arguments.limit, arguments.test_limit)
    except KeyboardInterrupt:
        clean_up(arguments.hubctl)
        return 128 + signal.SIGINT
    if isinstance(outcome, int):
        return outcome
    report(outcome)
    clean_up(arguments.hubctl)
    return TIMED_OUT


if __name__ == "__main__":
    sys.exit(main())
