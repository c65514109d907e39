#!/usr/bin/env bash
# Loads a release's image for this machine, and starts each program in it: start-image.sh DIRECTORY-OF-THE-RELEASE
# It fails, for example, if the base image has an older glibc than the builder.
set -euo pipefail

archives=("${1:?name the directory of the release}"/isthmus-image-*-linux-"$(dpkg --print-architecture)".tar.gz)
image=$(docker load --quiet --input "${archives[0]}" | sed -n 's/^Loaded image: //p')
docker run --rm --interactive --pull never --network none --read-only "$image" sh -eu <<'END'
for program in /usr/local/bin/isthmus-* nft iptables-legacy; do
  "$program" --version </dev/null
done
END
