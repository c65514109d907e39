#!/usr/bin/env bash
# Runs the monitoring tier: fleets with real monitoring back ends. Arguments select tests, as with `cargo test`.
# The back ends are installed into the cache directory. Nothing needs root, and no service is started.
set -euo pipefail
cd "$(dirname "$0")/.."

# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh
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

# Puts otelcol on the PATH: the one that is there, or the OpenTelemetry Collector of otel-collector/, which needs Go.
need_otel_collector() {
  local prefix=$tools/otel-collector
  command -v otelcol >/dev/null && return
  PATH=$PATH:$prefix
  # Without optimization the first build takes a few minutes. Go's cache makes later ones quick.
  CGO_ENABLED=0 go build -C multicluster-tests/otel-collector -buildvcs=false -gcflags='all=-N -l' -o "$prefix/otelcol" .
}

# Puts jaeger-all-in-one on the PATH: the one that is there, or conda-forge's.
need_jaeger() {
  local prefix=$tools/jaeger
  PATH=$PATH:$prefix/bin
  command -v jaeger-all-in-one >/dev/null || from_conda_forge "$prefix" jaeger-all-in-one=1.31
}

need_prometheus
need_otel_collector
need_jaeger

cargo test --workspace --test monitoring -- "$@"
