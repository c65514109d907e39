#!/usr/bin/env bash
# Checks that .ci/watch.py ends a test that hangs, names it, and removes its fleet: watchdog.sh DIRECTORY-OF-PROGRAMS
set -euo pipefail
hubctl=$(realpath "${1:?"usage: multicluster-tests/watchdog.sh target/debug"}")/hubctl
cd "$(dirname "$0")/.."

name=hang::a_test_with_a_fleet_never_ends
fail() {
  printf '%s\nerror: %s\n' "$output" "$1" >&2
  exit 1
}

cargo test --quiet --workspace --test load --no-run
# The harness reports running tests in one way with one thread, and in another way, after 60 s, with several threads.
for threads in 1 4; do
  status=0
  output=$(python3 .ci/watch.py --limit 300 --test-limit 65 --hubctl "$hubctl" -- \
    cargo test --workspace --test load -- --ignored --nocapture --test-threads $threads hang::) || status=$?
  [ $status = 124 ] || fail "the exit code is $status"
  grep -qx "error: test $name did not end within 65 s" <<<"$output" || fail "the test is not named"
  fleet=$(sed -n 's/.*the fleet is in //p' <<<"$output")
  [[ -n $fleet && ! -e $fleet ]] || fail "the fleet's directory \"$fleet\" is not removed"
  if pgrep --full -- "$fleet" >/dev/null; then fail "processes of the fleet are still running"; fi
  rm -r "$(dirname "$fleet")"
  echo "with $threads threads: $(grep '^error: test' <<<"$output")"
done
