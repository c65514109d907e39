#!/usr/bin/env bash
# Records Istio's answers, or replays them against Isthmus. See README.md, or run.sh --help.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=multicluster-tests/tools.sh
. "$here/../tools.sh"

cmp --silent {"$here","$tools/istio-oracle"}/requirements.txt || fail_missing istio-oracle
export PYTHONPATH=$here
python=("$tools/istio-oracle/bin/python" -B -u)

case ${1:-} in
replay) require_tools ip nft openssl ;;
record) require_tools etcd ip iptables-legacy kube-apiserver nft openssl setpriv ;;
test) exec "${python[@]}" -m unittest oracle.test_replay ;;
esac
exec "${python[@]}" -m oracle "$@"
