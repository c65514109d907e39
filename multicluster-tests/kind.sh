#!/usr/bin/env bash
# The tests on real Kubernetes: multicluster-tests/kind.sh [PART OF A TEST'S NAME ...]
#
# Needs a Docker Engine, kind and kubectl. tools.sh says how a machine that can pull no image gets them.
set -euo pipefail
cd "$(dirname "$0")/.."

# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh
require_kind
require_helm
export ISTHMUS_LATENCY_BUDGETS=1
exec cargo test --workspace --profile "${ISTHMUS_PROFILE:-test}" --test kind -- --test-threads 1 --nocapture "$@"
