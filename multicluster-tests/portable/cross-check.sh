#!/usr/bin/env bash
# Runs Clippy on hubctl for macOS and Windows. It links nothing and compiles no C, so it needs no SDK.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh

targets=(aarch64-apple-darwin x86_64-pc-windows-msvc)
# From conda-forge, so that the user's rustup installation stays as it is.
version=1.96.0
prefix=$tools/rust-$version
libraries=("${targets[@]/#/rust-std-}" "rust-std-$(rustc --print host-tuple)")
[ -x "$prefix/bin/cargo" ] || micromamba create -q -y --no-deps -p "$prefix" -c conda-forge "rust=$version" "${libraries[@]/%/=$version}"

arguments=()
for target in "${targets[@]}"; do
  dependencies=$(cargo tree --locked --package hubctl --edges normal --target "$target" --prefix none)
  if grep -E '^(isthmus-fleet|isthmus-wan|isthmus-dial|tun-rs) ' <<<"$dependencies"; then
    printf 'error: hubctl for %s depends on crates that need Linux\nhint: use them only under cfg(fleets)\n' "$target" >&2
    exit 1
  fi
  arguments+=(--target "$target")
done
# The build scripts of AWS-LC and ring still run, and select their bindings. Their C compiler writes empty files.
compiler=$PWD/multicluster-tests/portable/no-cc.sh
PATH=$prefix/bin:$PATH TARGET_CC=$compiler TARGET_AR=$compiler \
  cargo clippy --quiet --locked --package hubctl --target-dir "${CARGO_TARGET_DIR:-target}/cross-check" --keep-going "${arguments[@]}" -- -D warnings
