# shellcheck shell=bash
# What .ci/run and .ci/full share: the target directory, and steps with time limits.
# Both read this file in the root of the workspace.

# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh
mkdir -p "$cache"
export CARGO_TERM_COLOR=never

# A checkout that has been built keeps its target directory, so that nothing compiles twice. A new clone uses the cache.
if [ -z "${CARGO_TARGET_DIR:-}" ] && [ ! -e target ]; then
  export CARGO_TARGET_DIR="$cache/target"
  # Incremental data is valid only for one path of the clone.
  export CARGO_INCREMENTAL=0
  is_new_clone=yes
fi
programs=$(realpath -m "${CARGO_TARGET_DIR:-target}")/debug

# One test may take 12 minutes, so that a hung test and the removal of its fleet take less than 15.
watch=(python3 .ci/watch.py --test-limit 720 --hubctl "$programs/hubctl")

announce() { printf '\n== %s (%s s since the start)\n' "$1" "$SECONDS"; }

# step MINUTES TITLE COMMAND...
step() {
  announce "$2"
  "${watch[@]}" --limit $(($1 * 60)) -- "${@:3}"
}

# start NAME MINUTES COMMAND...: runs a step on the cycles that the tests leave idle. `finish NAME` waits for it.
declare -A background=()
start() {
  nice -n 19 "${watch[@]}" --limit $(($2 * 60)) -- "${@:3}" >"$cache/$1.log" 2>&1 &
  background[$1]=$!
}
trap '[ ${#background[@]} = 0 ] || kill "${background[@]}" 2>/dev/null || true' EXIT

finish() {
  local status=0
  announce "$1, started earlier"
  wait "${background[$1]}" || status=$?
  unset "background[$1]"
  cat "$cache/$1.log"
  return "$status"
}

install_tools() { step 70 "the tools: $*" multicluster-tests/install-tools.sh "$@"; }

# The watchdog needs Python.
timeout 1200 multicluster-tests/install-tools.sh python3
[ -z "${is_new_clone:-}" ] || timeout 120 python3 .ci/restore_mtimes.py "$CARGO_TARGET_DIR"

# Tests then take the binaries as they are, and never wait for Cargo's lock.
build_binaries() {
  step 45 "build the binaries" cargo build --bins
  export ISTHMUS_TEST_PROGRAMS=$programs
}

# The tests of the heavier tiers that .ci/run has. .ci/full skips them.
# shellcheck disable=SC2034 # both scripts read them
run_load=(isolation:: routine::) run_netns=(capture:: privacy:: overload::quick_) run_kind=(everyday::)
