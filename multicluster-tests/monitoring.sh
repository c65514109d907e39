#!/usr/bin/env bash
# Runs the monitoring tier: fleets with real monitoring back ends. Arguments select tests, as with `cargo test`.
set -euo pipefail
cd "$(dirname "$0")/.."

# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh
require_tools prometheus promtool otelcol jaeger-all-in-one

cargo test --workspace --test monitoring -- --test-threads 4 "$@"
