#!/usr/bin/env bash
# Builds the programs of a commit of this repository once, and prints their directory: earlier-build.sh [COMMIT]
# The default is the latest release. The programs are kept below ${ISTHMUS_CI_CACHE}.
set -euo pipefail
cd "$(dirname "$0")/.."

commit=${1:-677123b2}
kept="$(realpath -m "${ISTHMUS_CI_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/isthmus-ci}")/released/$commit"

build() {
  if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
    echo "error: this clone does not have the commit $commit" >&2
    echo "hint: if it is shallow, run \`git fetch --unshallow\`" >&2
    exit 1
  fi
  echo "building $commit in $kept" >&2
  mkdir -p "$kept/source" "$kept/bin"
  git archive "$commit" | tar --extract --touch -C "$kept/source"
  # With the commit's own toolchain and dependencies, so it shares nothing with this checkout's build.
  (cd "$kept/source" && CARGO_TARGET_DIR="$kept/target" CARGO_INCREMENTAL=0 \
    CARGO_PROFILE_DEV_DEBUG=false cargo build --quiet --locked --bins)
  # hubctl last: it says that all are there.
  find "$kept/target/debug" -maxdepth 1 -name 'isthmus-*' -executable -exec mv -t "$kept/bin" {} +
  mv "$kept/target/debug/hubctl" "$kept/bin/"
  rm -rf "$kept/source" "$kept/target"
}

mkdir -p "$kept"
# Clones share the cache.
(flock 9; [ -x "$kept/bin/hubctl" ] || build) 9>"$kept/lock"
echo "$kept/bin"
