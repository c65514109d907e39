#!/usr/bin/env bash
# Tests the README's `cargo install` command against this repository's last commit, and runs the installed demo:
# multicluster-tests/install.sh [OPTION OF CARGO INSTALL ...]
#
# It builds for release, which is too slow for CI. `--debug` is faster, but it also compiles every dependency again.
set -euo pipefail
cd "$(dirname "$0")/.."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

read -ra install < <(grep -m1 ' cargo install --git ' README.md | sed "s|<repository URL>|file://$PWD|")
"${install[@]}" --root "$work/prefix" "$@"

mkdir "$work/empty"
cd "$work/empty"
export PATH=$work/prefix/bin:/usr/sbin:/usr/bin:/sbin:/bin
unset CARGO CARGO_MANIFEST_DIR
hubctl demo | tee demo.log

# `hubctl dashboard` runs until it is stopped.
check_console() (
  exec < <(exec hubctl dashboard --no-browser)
  trap 'kill $!' EXIT
  read -r -t 60 address
  curl --silent --show-error --fail --max-time 60 "$address" | grep '<title>Isthmus'
  curl --silent --show-error --fail --max-time 60 --oauth2-bearer "${address#*token=}" "${address%%\?*}api/mesh" | grep meshId
)
export -f check_console

# The demo ends with commands to try next.
sed -n 's/^  \(hubctl .*\)/\1/p' demo.log | grep -v '^hubctl check' | sed 's/^hubctl dashboard$/check_console/' >next.sh
grep -q 'fleet up' next.sh
export ISTHMUS_FLEETS=$work/fleets
bash -euxo pipefail next.sh || { hubctl fleet down; exit 1; }
echo "the installed binaries work without a checkout"
