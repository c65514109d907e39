# shellcheck shell=bash
# Finds the tools that install-tools.sh installs. Scripts read this file in the root of the workspace.

cache=${ISTHMUS_CI_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/isthmus-ci}
tools=$cache/tools
# `search_path` in src/tools.rs is the same for tests.
PATH=$tools/bin:$PATH:/usr/sbin:/sbin

# require_tools PROGRAM...: fails if any of them is missing.
require_tools() {
  local program missing=()
  for program; do
    command -v "$program" >/dev/null || missing+=("$program")
  done
  [ ${#missing[@]} = 0 ] || fail_missing "${missing[@]}"
}

fail_missing() {
  printf 'error: not installed: %s\nhint: run multicluster-tests/install-tools.sh %s\n' "$*" "$*" >&2
  exit 1
}

require_rust_target() { [ -d "$(rustc --print target-libdir --target "$1")" ] || fail_missing "$1"; }

is_helm_4() { [[ $(helm version --short 2>/dev/null) == v4.* ]]; }
require_helm() { is_helm_4 || fail_missing helm; }

# For a machine that can pull no image, ISTHMUS_KIND_TOOLS names a directory with two programs: start-docker, and
# kind-node-image, which builds a node image with kind and kubectl and prints its name.
kind_tools=${ISTHMUS_KIND_TOOLS:-../shared/tools}
builds_node_image() { [ -x "$kind_tools/kind-node-image" ] && [ -z "${ISTHMUS_KIND_NODE_IMAGE:-}" ]; }

has_kind() { command -v docker && command -v kind && command -v kubectl; } >/dev/null

require_kind() {
  if builds_node_image; then
    [ -s "$tools/kind-node-image" ] || fail_missing kind
    "$kind_tools/start-docker"
    ISTHMUS_KIND_NODE_IMAGE=$(<"$tools/kind-node-image")
    export ISTHMUS_KIND_NODE_IMAGE BASE=localhost/base PATH="${ISTHMUS_KIND_CACHE:-$HOME/.cache/isthmus-kind}/bin:$PATH"
  fi
  has_kind || fail_missing kind
}
