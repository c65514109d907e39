#!/usr/bin/env bash
# Tests on Linux the hubctl that macOS and Windows get, which has no fleets: linux.sh PROGRAMS
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
# Both builds have the same path, so put the usual one back.
trap 'rm -rf "$work"; cargo build --quiet --bins' EXIT

# Selecting the workspace keeps the features of the dependencies, which then need no new build.
cargo test --workspace --exclude isthmus --no-default-features --test hubctl
multicluster-tests/portable/smoke.sh "$1/hubctl"
deploy/hubctl-archive.sh "$1/hubctl" test "$work"
tar --list --file "$work"/hubctl-*-test.tar.gz | grep /THIRD-PARTY-NOTICES

for target in aarch64-apple-darwin x86_64-apple-darwin x86_64-pc-windows-msvc; do
  dependencies=$(cargo tree --locked --package hubctl --edges normal --target $target --prefix none)
  if grep -E '^(isthmus-fleet|isthmus-wan|isthmus-dial|tun-rs) ' <<<"$dependencies"; then
    printf 'error: hubctl for %s depends on crates that need Linux\nhint: use them only under cfg(fleets)\n' $target >&2
    exit 1
  fi
done
