#!/usr/bin/env bash
# Records the profile with which deploy/build.sh optimises the proxies, for this machine's architecture (docs/development/release.md).
set -euo pipefail
cd "$(dirname "$0")/../.."
[ $# = 0 ] || { printf 'error: unknown argument %s\nhint: deploy/profile/record.sh takes no arguments\n' "$1" >&2 && exit 2; }
# shellcheck source=deploy/profile/common.sh
. deploy/profile/common.sh

PATH=$(rustc --print target-libdir)/../bin:$PATH
# Another version, such as the distribution's, cannot read the counts, which would show only after the build.
llvm=$(rustc --version --verbose | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
if [[ $(llvm-profdata merge --version 2>/dev/null) != *"LLVM version $llvm."* ]]; then
  printf 'error: llvm-profdata %s is not on the PATH\nhint: run: rustup component add llvm-tools\n' "$llvm" >&2
  exit 1
fi
# The training runs in network namespaces.
as_root=()
[ "$(id -u)" = 0 ] || as_root=(sudo)
"${as_root[@]}" true

work=$(mktemp -d)
trap '"${as_root[@]}" rm -rf "$work"' EXIT
# Sidecars run as another user.
chmod 711 "$work"
mkdir -m 1733 "$work/counts"

digests >"$work/digests"
ISTHMUS_OPTIMISED_BUILD=1 build_proxies -Cprofile-generate
cargo build --locked --bins --example compare
collect debug "$work/training"

"${as_root[@]}" env "PATH=$PATH" "ISTHMUS_TEST_PROGRAMS=$work/training" "LLVM_PROFILE_FILE=$work/counts/%p-%m.profraw" \
  "$target/debug/examples/compare" pair fast ingress unmeshed --only Isthmus --rounds 1 --seconds 1 --output "$work/results" >/dev/null
"${as_root[@]}" chown -R "$(id -u)" "$work/counts"

llvm-profdata merge --sparse --output "$work/profile" "$work/counts"
gzip --best --no-name "$work/profile"
cp "$work/profile.gz" "$profile"
cp "$work/digests" "$recorded_from"
printf '%s\n' "$profile" "$recorded_from"
