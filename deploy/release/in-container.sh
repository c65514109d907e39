#!/usr/bin/env bash
# Runs a step of the build in a Debian container, with this machine's Rust: in-container.sh IMAGE COMMAND...
set -euo pipefail
cd "$(dirname "$0")/../.."
image=${1:?"usage: in-container.sh IMAGE COMMAND..."}

rust=$(rustc --print sysroot)
target=$(cargo metadata --no-deps --format-version 1 | python3 -c 'import json, sys; print(json.load(sys.stdin)["target_directory"])')
mkdir -p "$target"

docker run --rm --interactive --init --network host --workdir "$PWD" \
  --volume "$PWD:$PWD:ro" --volume "$target:$target" --volume "$rust:/opt/rust:ro" \
  --env "CARGO_TARGET_DIR=$target" --env "OWNER=$(id -u):$(id -g)" --env ISTHMUS_DEFAULT_IMAGE --env SOURCE_DATE_EPOCH \
  "$image" bash -euo pipefail -s -- "${@:2}" <<'END'
trap 'chown -R "$OWNER" "$CARGO_TARGET_DIR"' EXIT
export PATH=/opt/rust/bin:$PATH
multicluster-tests/install-tools.sh builder </dev/null >&2
"$@" </dev/null
END
