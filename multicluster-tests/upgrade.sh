#!/usr/bin/env bash
# Upgrades a fleet of the released programs to this build and back, under load. Arguments go to the test.
set -euo pipefail
cd "$(dirname "$0")/.."

ISTHMUS_RELEASED_BIN_DIR=$(multicluster-tests/earlier-build.sh 1db5370)
export ISTHMUS_RELEASED_BIN_DIR
cargo test --workspace --test upgrade -- --nocapture --test-threads 1 "$@"
