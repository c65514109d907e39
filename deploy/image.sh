#!/usr/bin/env bash
# Builds the image with all binaries: deploy/image.sh TAG [DIRECTORY]
#
# DIRECTORY contains the binaries that cargo built, target/release by default. Debug information stays out of the image.
# BASE overrides the Dockerfile's base image, for example on a machine that cannot pull images.
set -euo pipefail
tag=${1:?"usage: deploy/image.sh TAG [DIRECTORY]"}
here=$(cd "$(dirname "$0")" && pwd)
built=${2:-${CARGO_TARGET_DIR:-$here/../target}/release}

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
mkdir "$context/programs"
for program in isthmus-hub isthmus-agent isthmus-gateway isthmus-sidecar isthmus-dns isthmus-cni isthmus-playground; do
  if [ ! -x "$built/$program" ]; then
    echo "error: $built has no $program" >&2
    echo "hint: cargo build --workspace --release, or pass the directory of another build" >&2
    exit 1
  fi
  strip -o "$context/programs/$program" "$built/$program"
done

docker build --quiet --tag "$tag" ${BASE:+--build-arg "BASE=$BASE"} --file "$here/Dockerfile" "$context"
