#!/usr/bin/env bash
# Upgrades a fleet of the released programs to this build and back, under load. Arguments go to the test.
# It starts from the latest release; ISTHMUS_RELEASE=1db5370 starts from the first.
set -euo pipefail
cd "$(dirname "$0")/.."

ISTHMUS_RELEASED_BIN_DIR=$(multicluster-tests/earlier-build.sh "${ISTHMUS_RELEASE:-}")
export ISTHMUS_RELEASED_BIN_DIR
cargo test --workspace --test upgrade -- --nocapture --test-threads 1 "$@"
