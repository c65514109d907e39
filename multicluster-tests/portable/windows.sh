#!/usr/bin/env bash
# Builds hubctl.exe with MinGW, and manages a real hub with it under Wine: windows.sh PROGRAMS
# Wine's icacls does nothing, so this cannot check the protection of files.
set -euo pipefail
programs=$(realpath "$1")
cd "$(dirname "$0")/../.."

target=x86_64-pc-windows-gnu
# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh
require_rust_target $target
cargo build --locked --package hubctl --target $target

work=$(mktemp -d)
export WINEPREFIX=$work/wine WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml='
trap '"$programs/hubctl" fleet down "$work/fleet" || true; wineserver --wait; rm -rf "$work"' EXIT
cd "$work"
hubctl() { wine "${programs%/*}/$target/debug/hubctl.exe" "$@"; }

# Rust's standard library gets random bytes from a DLL that Wine 8 does not have.
printf 'EXPORTS\nProcessPrng = advapi32.SystemFunction036\n' >random.def
x86_64-w64-mingw32-gcc -shared -o bcryptprimitives.dll random.def

"$programs/hubctl" fleet up --dir fleet -f - <<<'{name: wine, hub: {nodes: 1}, clusters: [{name: east}]}'
{ hubctl fleet list 2>&1 || true; } | grep 'needs Linux'
hubctl hub init --mesh-id demo --dir 'a hub' --member 1=127.0.0.1:7443,127.0.0.1:7444
hubctl hub rotate-root --dir fleet
hubctl --operator fleet credential create laptop --role admin --out laptop.json
export ISTHMUS_OPERATOR=laptop.json
read -ra join < <(hubctl token create --cluster north)
hubctl "${join[@]:1}"
hubctl hub backup hub.backup
# With an empty entry, hubctl starts itself again.
NO_PROXY=,example.com hubctl clusters | grep north
