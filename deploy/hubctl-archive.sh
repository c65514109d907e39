#!/usr/bin/env bash
# Packs a hubctl that was built on this machine with its notices: hubctl-archive.sh HUBCTL PLATFORM OUTPUT-DIRECTORY
# The hosted workflow runs it on macOS and Windows. deploy/release.sh packs the Linux build.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

(cd "$root" && SOURCE_DATE_EPOCH=$(git log -1 --format=%ct) python3 -X utf8 deploy/release/inventory.py "$work/inventory" hubctl)
name=hubctl-$(tr -d '\r' <"$work/inventory/version")-$2
mkdir -p "$work/$name" "$3"
cp "$1" "$root/LICENSE" "$work/inventory/"{THIRD-PARTY-NOTICES,sbom.json} "$work/$name"
tar -czf - -C "$work" "$name" >"$3/$name.tar.gz"
