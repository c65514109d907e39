"""Records Istio's answers, or replays them against Isthmus."""

import os
import signal
import sys
import tempfile
from argparse import ArgumentParser, Namespace
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from . import HOME, REPOSITORY, Failure, explanations, fleet, situation
from .replay import replay


def parser() -> ArgumentParser:
    common = ArgumentParser(add_help=False)
    common.add_argument("--only", action="append", default=[], metavar="PATTERN", help="select situations by name")
    common.add_argument("--dir", type=Path, help="work in this new directory, and keep its logs")
    root = ArgumentParser(prog="run.sh", description=__doc__)
    commands = root.add_subparsers(required=True, metavar="COMMAND")

    command = commands.add_parser("replay", parents=[common], help="compare a fleet with the recorded answers")
    command.set_defaults(run=run_replay)
    command.add_argument("files", nargs="*", type=Path, metavar="FILE", help="default: all recordings")
    command.add_argument(
        "--programs",
        type=Path,
        default=os.environ.get("ISTHMUS_TEST_PROGRAMS", REPOSITORY / "target/debug"),
        help="directory of the binaries (default: $ISTHMUS_TEST_PROGRAMS, or target/debug)",
    )
    return root


def run_replay(options: Namespace) -> bool:
    if not (options.programs / "hubctl").exists():
        raise Failure(f"{options.programs}/hubctl does not exist", "run `cargo build --bins`, or pass --programs")
    files = options.files or sorted(HOME.glob("recordings/*.yaml"))
    chosen = situation.select(files, options.only)
    pins = explanations.read_all()
    if not options.files and not options.only:
        explanations.require_recorded(pins, chosen)
    with working_directory(options.dir) as directory, fleet.running(options.programs.resolve(), directory) as mesh:
        return replay(chosen, pins, mesh.observe)


@contextmanager
def working_directory(kept: Path | None) -> Iterator[Path]:
    if kept is None:
        with tempfile.TemporaryDirectory(prefix="oracle-") as name:
            yield Path(name)
    elif kept.exists():
        raise Failure(f"--dir: {kept} already exists", "remove it, or name a new directory")
    else:
        kept.mkdir(parents=True)
        yield kept.resolve()


def main() -> None:
    options = parser().parse_args()
    # An exception stops the mesh, which the default action would leave running.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        sys.exit(0 if options.run(options) else 1)
    except Failure as failure:
        print(failure, file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit(130)


main()
