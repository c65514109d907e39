#!/usr/bin/env bash
# Makes a release with both architectures, and runs two clusters with the programs of the arm64 image under QEMU:
# multicluster-tests/arm64.sh DIRECTORY-OF-AMD64-PROGRAMS DIRECTORY-OF-ARM64-PROGRAMS
#
# docs/development/release.md says what it needs. BASE names the base of the amd64 image.
set -euo pipefail

fail() {
  printf 'error: %s\nhint: %s\n' "$1" "$2" >&2
  exit 1
}

[[ $# = 2 && -d $1 && -d $2 ]] || fail "two directories of programs are needed" "see docs/development/release.md"
native=$(realpath "$1") cross=$(realpath "$2")
cd "$(dirname "$0")/.."
# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh
require_helm
require_tools qemu-aarch64

image=localhost/isthmus-arm64-test-$$:1
work=$(mktemp -d)
container=''
export ISTHMUS_FLEET=$work/fleet
finish() {
  [ ! -d "$ISTHMUS_FLEET" ] || "$work/bin/hubctl" fleet down || true
  [ -z "$container" ] || docker rm "$container" >/dev/null
  docker rmi "$image" "$image-arm64" "$image-base" >/dev/null 2>&1 || true
  rm -rf "$work"
}
trap finish EXIT

echo "== the release, on a base that has only the C library"
printf 'FROM scratch\nCOPY . /lib\n' | docker build --quiet --platform linux/arm64 --tag "$image-base" --file - /usr/aarch64-linux-gnu/lib
CROSS_BASE=$image-base BASE_IS_COMPLETE=yes \
  deploy/release.sh --programs "$native" --cross-programs "$cross" --output "$work/dist" --image "$image" --fast
docker rmi "$image-arm64" >/dev/null
docker load --quiet --input "$work/dist"/isthmus-image-*-linux-arm64.tar.gz
[ "$(docker inspect --format '{{.Architecture}}' "$image-arm64")" = arm64 ] || fail "the image is not for arm64" "see deploy/image.sh"

echo "== a request between two clusters"
mkdir "$work/root" "$work/bin"
container=$(docker create --platform linux/arm64 "$image-arm64" isthmus-agent)
docker export "$container" | tar --extract --directory "$work/root" lib usr
tar --extract --file "$work/dist"/isthmus-[0-9]*-linux-arm64.tar.gz --directory "$work" --strip-components 1 --wildcards '*/hubctl'
qemu-aarch64 -L "$work/root" "$work/hubctl" --version
for program in "$work/root/usr/local/bin"/*; do
  printf '#!/bin/sh\nexec qemu-aarch64 -L %q %q "$@"\n' "$work/root" "$program" >"$work/bin/${program##*/}"
done
chmod +x "$work/bin"/*
# hubctl starts the programs that lie beside it.
cp "$native/hubctl" "$work/bin"
hubctl=$work/bin/hubctl
# QEMU lacks the socket options for capture.
"$hubctl" sample two-clusters | "$hubctl" fleet up -f - --ground loopback --dir "$ISTHMUS_FLEET"
answer=$("$hubctl" fleet call east/web http://reviews.default.svc.clusterset.local:9080/)
[[ $answer == *spiffe://east.* ]] || fail "the server did not see the client's identity: $answer" "compare it with the answer of a native fleet"
echo "== passed"
