#!/usr/bin/env bash
# Builds the binaries as they are published, into target/published, and prints that directory (docs/development/release.md).
# The sidecar and the gateway get link-time and profile-guided optimisation. Arguments select packages, as for `cargo build`.
set -euo pipefail
cd "$(dirname "$0")/.."

target=$(cargo metadata --no-deps --format-version 1 | python3 -c 'import json, sys; print(json.load(sys.stdin)["target_directory"])')
host=$(rustc --print host-tuple)
proxies=(isthmus-sidecar isthmus-gateway)
selection=("$@")

PATH=$(rustc --print target-libdir)/../bin:$PATH
# Another version, such as the distribution's, cannot read the counts, which would show only after the first build.
llvm=$(rustc --version --verbose | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
if [[ $(llvm-profdata merge --version 2>/dev/null) != *"LLVM version $llvm."* ]]; then
  printf 'error: llvm-profdata %s is not on the PATH\nhint: run: rustup component add llvm-tools\n' "$llvm" >&2
  exit 1
fi
# The training runs in network namespaces.
as_root=()
[ "$(id -u)" = 0 ] || as_root=(sudo)
"${as_root[@]}" true

# With --target, the flag does not apply to build scripts and macros. RUSTFLAGS would replace it.
build_proxies() { # FLAG
  env -u RUSTFLAGS -u CARGO_ENCODED_RUSTFLAGS ISTHMUS_OPTIMISED_BUILD=1 cargo build --locked --profile lto --target "$host" \
    --config "build.rustflags=['$1']" "${selection[@]}" "${proxies[@]/#/--bin=}"
}

# Fills a directory with the proxies that were built last, and the other programs of a profile.
collect() { # PROFILE DIRECTORY
  rm -rf "$2"
  mkdir "$2"
  find "$target/$1" -maxdepth 1 -type f -executable -exec cp --target-directory "$2" {} +
  cp --target-directory "$2" "${proxies[@]/#/$target/$host/lto/}"
  ln -s "$target/$1/examples" "$2/examples"
}

work=$(mktemp -d)
trap '"${as_root[@]}" rm -rf "$work"' EXIT
# Sidecars run as another user.
chmod 711 "$work"
mkdir -m 1733 "$work/counts"

build_proxies -Cprofile-generate
cargo build --locked --bins --example compare
collect debug "$work/training"
"${as_root[@]}" env "PATH=$PATH" "ISTHMUS_TEST_PROGRAMS=$work/training" "LLVM_PROFILE_FILE=$work/counts/%p-%m.profraw" \
  "$target/debug/examples/compare" pair fast ingress unmeshed --only Isthmus --rounds 1 --seconds 1 --output "$work/results" >/dev/null
"${as_root[@]}" chown -R "$(id -u)" "$work/counts"
llvm-profdata merge --output "$target/proxies.profdata" "$work/counts"

build_proxies "-Cprofile-use=$target/proxies.profdata"
cargo build --locked --profile bench --bins "${selection[@]}"
collect release "$target/published"
echo "$target/published"
