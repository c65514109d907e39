"""Checks SBOM and notices against each other and Cargo.lock: check.py RELEASE, run in the workspace by multicluster-tests/release.sh."""

import json
import re
import sys
import tomllib
from pathlib import Path

release = Path(sys.argv[1])
[path] = release.glob("*.cdx.json")
sbom = json.loads(path.read_text(encoding="utf-8"))
components = {it["bom-ref"]: it for it in sbom["components"]}
graph = {it["ref"]: it["dependsOn"] for it in sbom["dependencies"]}
root = sbom["metadata"]["component"]["bom-ref"]
assert len(components) == len(sbom["components"]), "duplicate bom-ref"

reached: set[str] = set()
pending = [root]
while pending:
    if (ref := pending.pop()) not in reached:
        reached.add(ref)
        pending += graph[ref]
assert reached == set(graph) == {root, *components}, f"graph and components differ: {reached ^ {root, *components}}"

names = {it["name"] for it in components.values()}
missing = {"hubctl", "isthmus-hub", "isthmus-mesh", "aws-lc-sys", "quinn", "openraft", "rust-std"} - names
assert not missing, f"linked, but not listed: {missing}"
# A crate of tests, one of builds, a macro, and one of another system.
surplus = {"proptest", "protox", "serde_derive", "windows-sys"} & names
assert not surplus, f"listed, but not linked: {surplus}"

lock = {(it["name"], it["version"]): it for it in tomllib.loads(Path("Cargo.lock").read_text(encoding="utf-8"))["package"]}
notices = (release / "THIRD-PARTY-NOTICES").read_text(encoding="utf-8")
sections = dict(re.findall(r"^Crate: (.*)\n((?s:.*?))^={100}$", notices, re.MULTILINE))
others = set()
for ref, it in components.items():
    assert it["licenses"], f"{ref} has no licence"
    if ref == "rust-std":
        continue
    locked = lock[it["name"], it["version"]]
    allowed = {dependency.split()[0] for dependency in locked.get("dependencies", [])} | {"rust-std"}
    assert {components[dependency]["name"] for dependency in graph[ref]} <= allowed, f"{ref} has a dependency that is not in Cargo.lock"
    if "source" in locked:
        assert it["purl"].startswith(f"pkg:cargo/{it['name']}@"), f"{ref} has a wrong purl"
        assert it["hashes"] == [{"alg": "SHA-256", "content": locked["checksum"]}], f"{ref} has a wrong checksum"
        others.add(f"{it['name']} {it['version']}")

assert others == set(sections), f"SBOM and notices differ: {others ^ set(sections)}"
for crate, section in sections.items():
    assert re.search(r"^--- .*\n\n\s*\S", section, re.MULTILINE), f"{crate} has no licence text"
for title, crate in re.findall(r"^The same text as (.*) of (\S+ \S+)\.$", notices, re.MULTILINE):
    assert f"--- {title}\n" in sections[crate], f"{crate} has no {title}"
for bundled in ["--- aws-lc/LICENSE", "--- mimalloc/LICENSE", "The Rust standard library"]:
    assert bundled in notices, f"the notices lack `{bundled}`"
print(f"{len(components)} components, {len(others)} of them third-party crates with their notices")
