"""What a release is made of: inventory.py DIRECTORY [PACKAGE...], run in the workspace by deploy/release.sh.

Writes `sbom.json` and `THIRD-PARTY-NOTICES`, and for the script `version`, `programs`, `packages` and `target-directory`.
"""

import json
import os
import re
import subprocess
import sys
import tomllib
import uuid
from dataclasses import dataclass, field
from datetime import UTC, datetime
from html.parser import HTMLParser
from pathlib import Path
from typing import Any, NoReturn
from urllib.parse import quote

# Every other program of the workspace is released.
TEST_TOOLS = {"isthmus-wan"}
# Crates that are published without their repository's licence file, and the crate of the same repository that has it.
LICENCE_FROM = {"alloc-stdlib": "alloc-no-stdlib"}
LICENCE_FILE = re.compile(r"(un)?licen[sc]e|copying|copyright|notice", re.IGNORECASE)
CODE = {".rs", ".c", ".h", ".py", ".sh", ".go", ".toml", ".json", ".yml", ".yaml"}
RULE = "=" * 100


@dataclass
class Crate:
    """A crate that is linked into a program."""

    name: str
    version: str
    licence: str  # an SPDX expression; empty if the crate has only a file
    licence_file: str | None
    authors: list[str]
    repository: str | None
    directory: Path
    is_ours: bool
    checksum: str | None  # SHA-256 of the .crate file
    programs: list[str]
    dependencies: set[str] = field(default_factory=set)  # by `ref`

    @property
    def ref(self) -> str:
        """Unique in the SBOM. Our crates get no purl: it would name whoever has that name in the registry."""
        return f"{self.name}@{self.version}" if self.is_ours else f"pkg:cargo/{self.name}@{quote(self.version)}"


def fail(message: str, hint: str) -> NoReturn:
    sys.exit(f"error: {message}\nhint: {hint}")


def run(*command: str) -> str:
    done = subprocess.run(command, stdout=subprocess.PIPE, encoding="utf-8", check=False)
    if done.returncode != 0:
        fail(f"`{' '.join(command[:2])}` failed", "its message is above; Cargo.lock must be current, and `cargo fetch` must work")
    return done.stdout


def programs_of(package: dict[str, Any]) -> list[str]:
    """The released programs of a package of `cargo metadata`."""
    if package["source"] is not None:
        return []
    # A release is built with the default features.
    built = [target for target in package["targets"] if not target.get("required-features")]
    return sorted({target["name"] for target in built if "bin" in target["kind"]} - TEST_TOOLS)


def linked_crates(metadata: dict[str, Any], packages: list[str]) -> list[Crate]:
    """The graph comes from `cargo tree`: that of `cargo metadata` also has what only the features of tests switch on."""
    lock = tomllib.loads(Path(metadata["workspace_root"], "Cargo.lock").read_text(encoding="utf-8"))
    checksums = {(it["name"], it["version"]): it.get("checksum") for it in lock["package"]}
    known = {
        (it["name"], it["version"]): Crate(
            name=it["name"],
            version=it["version"],
            # Old crates write MIT/Apache-2.0.
            licence=re.sub(r"\s*/\s*", " OR ", it["license"] or ""),
            licence_file=it["license_file"],
            authors=it["authors"],
            repository=it["repository"],
            directory=Path(it["manifest_path"]).parent,
            is_ours=it["id"] in metadata["workspace_members"],
            checksum=checksums[it["name"], it["version"]],
            programs=programs_of(it),
        )
        for it in metadata["packages"]
    }
    roots = [f"--package={name}" for name in packages or (crate.name for crate in known.values() if crate.programs)]
    tree = run("cargo", "tree", "--locked", "--color=never", "--edges=normal,no-proc-macro", "--prefix=depth", *roots)
    linked: dict[str, Crate] = {}
    path: list[Crate] = []
    for line in filter(None, tree.splitlines()):
        match = re.match(r"(\d+)(\S+) v(\S+)", line)
        if match is None:
            fail(f"`cargo tree` printed an unknown line: {line}", "use the toolchain of rust-toolchain.toml")
        crate = known[match[2], match[3]]
        del path[int(match[1]) :]
        if path:
            path[-1].dependencies.add(crate.ref)
        path.append(crate)
        linked[crate.ref] = crate
    return sorted(linked.values(), key=lambda crate: (crate.name, crate.version))


def component(crate: Crate) -> dict[str, Any]:
    result: dict[str, Any] = {
        "type": "application" if crate.programs else "library",
        "bom-ref": crate.ref,
        "name": crate.name,
        "version": crate.version,
        "licenses": [{"expression": crate.licence} if crate.licence else {"license": {"name": "see THIRD-PARTY-NOTICES"}}],
    }
    if not crate.is_ours:
        result["purl"] = crate.ref
    if crate.checksum:
        result["hashes"] = [{"alg": "SHA-256", "content": crate.checksum}]
    if crate.repository:
        result["externalReferences"] = [{"type": "vcs", "url": crate.repository}]
    return result


def sbom(crates: list[Crate], version: str, rustc: dict[str, str]) -> str:
    """CycloneDX 1.5. The same crates and time give the same bytes."""
    std = {"type": "library", "bom-ref": "rust-std", "name": "rust-std", "version": rustc["release"]}
    time = datetime.fromtimestamp(int(os.environ["SOURCE_DATE_EPOCH"]), UTC)
    ours = [{"expression": "Apache-2.0"}]
    content = {
        "metadata": {
            "timestamp": time.strftime("%Y-%m-%dT%H:%M:%SZ"),
            "component": {"type": "application", "bom-ref": "isthmus", "name": "isthmus", "version": version, "licenses": ours},
            "properties": [{"name": "cdx:rustc:sbom:target:triple", "value": rustc["host"]}],
        },
        "components": [*map(component, crates), {**std, "licenses": [{"expression": "MIT OR Apache-2.0"}]}],
        "dependencies": [
            {"ref": "isthmus", "dependsOn": [crate.ref for crate in crates if crate.programs]},
            *({"ref": it.ref, "dependsOn": sorted(it.dependencies) + (["rust-std"] if it.programs else [])} for it in crates),
            {"ref": "rust-std", "dependsOn": []},
        ],
    }
    serial = uuid.uuid5(uuid.NAMESPACE_OID, json.dumps(content)).urn
    return json.dumps({"bomFormat": "CycloneDX", "specVersion": "1.5", "serialNumber": serial, "version": 1, **content}, indent=2)


def read(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace").strip("\n")


def licence_texts(crate: Crate, standard_texts: Path) -> dict[str, str]:
    """By title. Files in subdirectories are those of code that the crate bundles, such as AWS-LC."""
    files = {crate.directory / crate.licence_file} if crate.licence_file else set()
    for path in crate.directory.rglob("*"):
        is_named = LICENCE_FILE.search(path.name) or path.parent.name.lower() == "licenses"
        if is_named and path.suffix not in CODE and path.is_file():
            files.add(path)
    texts = {str(path.relative_to(crate.directory)): read(path) for path in sorted(files)}
    if crate.licence_file or any(path.parent == crate.directory or path.parent.name.lower() == "licenses" for path in files):
        return texts
    names = sorted(set(re.findall(r"[\w.+-]+", crate.licence)) - {"AND", "OR", "WITH"})
    if not names or not all((standard_texts / f"{name}.txt").is_file() for name in names):
        fail(
            f"{crate.name} {crate.version} has no licence file, and the toolchain no text of `{crate.licence}`",
            "use a version of the crate that has its licence file, or add it to LICENCE_FROM in deploy/release/inventory.py",
        )
    return texts | {f"{name} (the standard text: the crate has no file)": read(standard_texts / f"{name}.txt") for name in names}


class PlainText(HTMLParser):
    """The text of a page, without its markup."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.parts: list[str] = []
        self.feed(page)
        self.close()

    def handle_data(self, data: str) -> None:
        self.parts.append(data)

    def __str__(self) -> str:
        return re.sub(r"\n(\s*\n)+", "\n\n", "".join(self.parts)).strip()


def notices(crates: list[Crate], version: str, rustc: dict[str, str]) -> str:
    toolchain = Path(run("rustc", "--print", "sysroot").strip(), "share/doc/rust")
    std = toolchain / "COPYRIGHT-library.html"
    if not std.is_file():
        fail(f"{std} is missing: the notices of Rust's standard library", "use the toolchain that rustup installs")
    lines = [f"The programs of Isthmus {version} contain the following software of others. A text that repeats is printed once."]
    printed: dict[str, str] = {}
    for crate in (crate for crate in crates if not crate.is_ours):
        lines += ["", RULE, f"Crate: {crate.name} {crate.version}", f"Licence: {crate.licence or 'see below'}"]
        lines += [f"Authors: {', '.join(crate.authors)}"] if crate.authors else []
        lines += [f"Source: {crate.repository}"] if crate.repository else []
        source = next((it for it in crates if it.name == LICENCE_FROM.get(crate.name) and it.licence == crate.licence), crate)
        for title, text in licence_texts(source, toolchain / "licenses").items():
            words = " ".join(text.split())
            lines += ["", f"--- {title}", "", f"The same text as {printed[words]}." if words in printed else text]
            printed.setdefault(words, f"{title} of {crate.name} {crate.version}")
    lines += ["", RULE, f"The Rust standard library {rustc['release']}", "", str(PlainText(read(std)))]
    return "\n".join(lines)


def main(output: Path, packages: list[str]) -> None:
    rustc = dict(line.split(": ", 1) for line in run("rustc", "-vV").splitlines()[1:])
    metadata = json.loads(run("cargo", "metadata", "--locked", "--format-version=1", f"--filter-platform={rustc['host']}"))
    crates = linked_crates(metadata, packages)
    version = next(crate.version for crate in crates if crate.name == "hubctl")
    files = {
        "sbom.json": sbom(crates, version, rustc),
        "THIRD-PARTY-NOTICES": notices(crates, version, rustc),
        "version": version,
        "programs": "\n".join(program for crate in crates for program in crate.programs),
        "packages": "\n".join(crate.name for crate in crates if crate.programs),
        "target-directory": metadata["target_directory"],
    }
    output.mkdir()
    for name, text in files.items():
        (output / name).write_text(text + "\n", encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2:])
