#!/usr/bin/env bash
# A DestinationRule originates TLS to servers whose certificates have only a common name. The sidecar accepts the sound ones, and says why it
# cannot verify the others.
# Needs hubctl in PATH, python3, curl, openssl. Exit status 0: the product is right. One line says what was seen.
here=$(cd "$(dirname "$0")" && pwd)
tmp=$(mktemp -d); export ISTHMUS_FLEET=$tmp/fleet
trap 'hubctl fleet down "$tmp/fleet" >/dev/null 2>&1; rm -rf "$tmp"' EXIT
hubctl fleet up -f "$here/fleet.yaml" --dir "$tmp/fleet" >"$tmp/log" 2>&1 || { echo "the fleet did not come up: $(grep error "$tmp/log" | head -1)"; exit 2; }
cd "$tmp" && python3 -B "$here/check.py"
