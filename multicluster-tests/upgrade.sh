#!/usr/bin/env bash
# Upgrades a fleet of the released programs to this build and back, under load. Arguments go to the test.
# The release is built once from this repository's history; its programs are kept below ${ISTHMUS_CI_CACHE}.
set -euo pipefail
cd "$(dirname "$0")/.."

commit=1db5370
programs=(hubctl isthmus-hub isthmus-agent isthmus-gateway isthmus-sidecar isthmus-dns)
released="$(realpath -m "${ISTHMUS_CI_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/isthmus-ci}")/released/$commit"

is_built() {
  for program in "${programs[@]}"; do [ -x "$released/bin/$program" ] || return 1; done
}

build() {
  if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
    echo "error: this clone does not have the released commit $commit" >&2
    echo "hint: if it is shallow, run \`git fetch --unshallow\`" >&2
    exit 1
  fi
  echo "building $commit in $released"
  mkdir -p "$released/source" "$released/bin"
  git archive "$commit" | tar -x -C "$released/source"
  (cd "$released/source" && CARGO_TARGET_DIR="$released/target" CARGO_INCREMENTAL=0 cargo build --quiet --locked --bins \
    --config 'profile.dev.debug=false' --config 'profile.dev.package."*".opt-level=0')
  for program in "${programs[@]}"; do mv "$released/target/debug/$program" "$released/bin/"; done
  rm -rf "$released/source" "$released/target"
}

mkdir -p "$released"
# Clones share the cache.
(flock 9; is_built || build) 9>"$released/lock"

ISTHMUS_RELEASED_BIN_DIR="$released/bin" cargo test --workspace --test upgrade -- --nocapture --test-threads 1 "$@"
