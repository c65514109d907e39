"""Records Istio's answers, or replays them against Isthmus."""

import os
import signal
import sys
import tempfile
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from . import HOME, REPOSITORY, Failure, explanations, fleet, situation
from .generator import generate
from .recorder import record
from .recorder.programs import Programs
from .replay import replay

ISTIO_FILES = {
    "--pilot-discovery": "the binary of istiod",
    "--pilot-agent": "the binary of Istio's agent",
    "--envoy": "the binary of Envoy",
    "--crds": "Istio's crd-all.gen.yaml",
    "--bootstrap": "Istio's envoy_bootstrap.json",
}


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

    command = commands.add_parser("record", parents=[common], help="print situations with the answers of Istio")
    command.set_defaults(run=run_record)
    command.add_argument("files", nargs="+", type=Path, metavar="FILE", help="situations, with or without answers")
    for flag, meaning in ISTIO_FILES.items():
        command.add_argument(flag, required=True, type=existing_file, metavar="PATH", help=meaning)

    command = commands.add_parser("generate", help="print the situations for a range of seeds, without answers")
    command.set_defaults(run=run_generate)
    command.add_argument("first", type=int)
    command.add_argument("last", type=int)
    return root


def existing_file(text: str) -> Path:
    if not Path(text).is_file():
        raise ArgumentTypeError(f"{text} is not a file")
    return Path(text).resolve()


def run_generate(options: Namespace) -> bool:
    print(situation.to_yaml([generate(seed) for seed in range(options.first, options.last + 1)]), end="")
    return True


def run_record(options: Namespace) -> bool:
    chosen = situation.select(options.files, options.only)
    programs = Programs(options.pilot_discovery, options.pilot_agent, options.envoy, options.crds, options.bootstrap)
    with working_directory(options.dir) as directory:
        return record(chosen, programs, directory)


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
