"""Gives each tracked file the modification time that it had when a target directory last saw the same content.

Cargo rebuilds by modification time, and CI shares one target directory between clones. In a new clone every file is new,
so everything would be rebuilt. In an old clone a changed file can be older than the build, so nothing would be rebuilt.

Usage, in the root of the clone: restore_mtimes.py TARGET_DIRECTORY
"""

import hashlib
import json
import os
import subprocess
import sys
import time
from pathlib import Path


def fingerprint(content: bytes) -> str:
    # Such a file compiles the path of the clone into its binary.
    location = os.fsencode(Path.cwd()) if b"CARGO_MANIFEST_DIR" in content else b""
    return hashlib.sha256(location + content).hexdigest()


def main(target: Path) -> None:
    record = target / "mtimes.json"
    known: dict[str, tuple[str, int]] = json.loads(record.read_text()) if record.exists() else {}
    current: dict[str, tuple[str, int]] = {}
    now = time.time_ns()
    for name in os.fsdecode(subprocess.check_output(["git", "ls-files", "-z"])).split("\0"):
        if not Path(name).is_file():
            continue
        digest = fingerprint(Path(name).read_bytes())
        known_digest, known_mtime = known.get(name, ("", now))
        mtime = known_mtime if known_digest == digest else now
        os.utime(name, ns=(mtime, mtime))
        current[name] = (digest, mtime)
    # A build script that watches a directory is rerun when the directory itself is newer.
    directories: dict[Path, int] = {}
    for name, (_, mtime) in current.items():
        for directory in Path(name).parents:
            directories[directory] = max(directories.get(directory, 0), mtime)
    for directory, mtime in directories.items():
        os.utime(directory, ns=(mtime, mtime))
    target.mkdir(parents=True, exist_ok=True)
    partial = record.with_suffix(".partial")
    partial.write_text(json.dumps(current))
    partial.replace(record)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
