#!/usr/bin/env bash
# Builds hubctl with the default image of a published release, and checks that its commands and samples use that image.
set -euo pipefail
cd "$(dirname "$0")/.."

image=registry.example.com/team/mesh:1
hubctl=${CARGO_TARGET_DIR:-target}/debug/hubctl
# Other tests use the same binary, and expect the usual default.
trap 'cargo build --quiet --bins' EXIT
ISTHMUS_DEFAULT_IMAGE=$image cargo build --quiet --bins

for command in {'install hub',join-cluster,inject}' --help' 'sample '{web,reviews}; do
  # shellcheck disable=SC2086 # a list of words
  [[ $("$hubctl" $command) = *"$image"* ]] && continue
  printf 'error: "hubctl %s" does not print %s\nhint: use the constant IMAGE of hubctl::cli\n' "$command" "$image" >&2
  exit 1
done
