#!/usr/bin/env bash
# Upgrades a fleet of the latest release to this build and back, under load. Arguments go to the test.
set -euo pipefail
cd "$(dirname "$0")/.."

ISTHMUS_RELEASED_BIN_DIR=$(multicluster-tests/earlier-build.sh)
export ISTHMUS_RELEASED_BIN_DIR
cargo test --workspace --test upgrade -- --nocapture --test-threads 1 "$@"
