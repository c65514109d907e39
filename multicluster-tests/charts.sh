#!/usr/bin/env bash
# Lints the Helm charts, and compares what Helm makes of them with what hubctl applies.
set -euo pipefail
cd "$(dirname "$0")/.."

# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh
require_helm
cargo test --workspace --lib kubernetes::charts -- --include-ignored 2>&1 | grep -vE '^$|running 0 tests|^test result: ok. 0 passed|Running unittests'
