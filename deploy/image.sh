#!/usr/bin/env bash
# Builds the image with all binaries: deploy/image.sh TAG [DIRECTORY | --optimised]
#
# --optimised, the default, first builds the binaries with deploy/build.sh, as they are published.
# DIRECTORY contains binaries that cargo has built, such as target/release. Debug information stays out of the image.
# BASE overrides the Dockerfile's base image, for example on a machine that cannot pull images.
# ARCHITECTURE, amd64 or arm64, is that of the binaries if it is not this machine's. Docker then needs QEMU to install
# packages into the base, unless BASE_IS_COMPLETE says that the base has them.
set -euo pipefail
tag=${1:-}
here=$(cd "$(dirname "$0")" && pwd)
built=${2:---optimised}

case ${ARCHITECTURE:-} in
  '') strip='strip' ;;
  amd64) strip=x86_64-linux-gnu-strip ;;
  arm64) strip=aarch64-linux-gnu-strip ;;
  *) printf 'error: unknown ARCHITECTURE %s\nhint: use amd64 or arm64\n' "$ARCHITECTURE" >&2 && exit 1 ;;
esac

if [[ -z $tag || $# -gt 2 || $tag == -* || ($built == -* && $built != --optimised) ]]; then
  printf 'error: invalid arguments: %s\nhint: deploy/image.sh TAG [DIRECTORY]\n' "${*:-none}" >&2
  exit 2
fi
if [ "$built" = --optimised ]; then
  # The build is long, so nothing must turn out to be wrong after it.
  if [ -n "${ARCHITECTURE:-}" ]; then
    printf 'error: deploy/build.sh builds only for this machine\nhint: pass the directory of the binaries for %s, or unset ARCHITECTURE\n' "$ARCHITECTURE" >&2
    exit 2
  fi
  if ! docker version >/dev/null; then
    printf 'error: the Docker Engine does not respond\nhint: start it, or build only the binaries with deploy/build.sh\n' >&2
    exit 1
  fi
  built=$("$here/build.sh")
fi

if [ ! -d "$built" ]; then
  printf 'error: the directory %s does not exist\nhint: omit it to build the binaries\n' "$built" >&2
  exit 1
fi

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
mkdir "$context/programs"
for program in isthmus-hub isthmus-agent isthmus-gateway isthmus-sidecar isthmus-dns isthmus-cni isthmus-playground; do
  if [ ! -x "$built/$program" ]; then
    echo "error: $built has no $program" >&2
    echo "hint: omit the directory to build the binaries, or pass the directory of another build" >&2
    exit 1
  fi
  "$strip" -o "$context/programs/$program" "$built/$program"
done

sed "${BASE_IS_COMPLETE:+/^RUN /d}" "$here/Dockerfile" >"$context/Dockerfile"
docker build --quiet --tag "$tag" ${BASE:+--build-arg "BASE=$BASE"} ${ARCHITECTURE:+--platform "linux/$ARCHITECTURE"} "$context"
# The image has the architecture of its base, whatever was asked for.
if [[ -n ${ARCHITECTURE:-} && $(docker inspect --format '{{.Architecture}}' "$tag") != "$ARCHITECTURE" ]]; then
  docker rmi "$tag" >/dev/null
  printf 'error: the base image is not for %s\nhint: use a base of that architecture\n' "$ARCHITECTURE" >&2
  exit 1
fi
