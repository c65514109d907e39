#!/usr/bin/env bash
# Runs the monitoring tier: fleets with real monitoring back ends. Arguments select tests, as with `cargo test`.
# The back ends are installed into the cache directory. Nothing needs root, and no service is started.
set -euo pipefail
cd "$(dirname "$0")/.."

tools=${ISTHMUS_CI_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/isthmus-ci}/tools
mkdir -p "$tools"

# Puts prometheus and promtool on the PATH: those that are there, or Debian's. conda-forge's package has no promtool.
need_prometheus() {
  local prefix=$tools/prometheus work
  PATH=$PATH:$prefix/usr/bin
  command -v prometheus >/dev/null && command -v promtool >/dev/null && return
  work=$(mktemp -d "$prefix.partial-XXXXXX")
  # Debian 13 has promtool in a separate package.
  (cd "$work" && apt-get download -qq prometheus && { apt-get download -qq promtool 2>/dev/null || true; }) || {
    printf 'error: cannot download Prometheus\nhint: run apt-get update, or put prometheus and promtool on the PATH\n' >&2
    rm -rf "$work"
    exit 1
  }
  for package in "$work"/*.deb; do dpkg-deb --extract "$package" "$work/root"; done
  rm -rf "$prefix"
  mv "$work/root" "$prefix"
  rm -rf "$work"
}

need_prometheus

cargo test --workspace --test monitoring -- "$@"
