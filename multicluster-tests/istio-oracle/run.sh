#!/usr/bin/env bash
# Records Istio's answers, or replays them against Isthmus. See README.md, or run.sh --help.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=multicluster-tests/tools.sh
. "$here/../tools.sh"

require_tools ip nft openssl
cmp --silent {"$here","$tools/istio-oracle"}/requirements.txt || fail_missing istio-oracle
PYTHONPATH=$here PYTHONDONTWRITEBYTECODE=1 exec "$tools/istio-oracle/bin/python" -u -m oracle "$@"
