#!/usr/bin/env bash
# A machine is suspended for two hours: the system clock moves on, the monotonic clock does not. All certificates have
# expired, so proxies are not ready until their agent is back. Then they must fetch new ones and serve again. They must
# also recover after the clock is set back to before their certificates were issued.
# Needs hubctl in PATH, cc, curl. Exit status 0: the product is right. One line says what was seen.
here=$(cd "$(dirname "$0")" && pwd)
tmp=$(mktemp -d); export ISTHMUS_FLEET=$tmp/fleet
trap 'hubctl fleet down "$tmp/fleet" >/dev/null 2>&1; rm -rf "$tmp"' EXIT
cc -shared -fPIC -o "$tmp/clock.so" "$here/clock.c" || { echo "the clock library did not compile"; exit 2; }
set_clock() { echo "$1" >"$tmp/next"; mv "$tmp/next" "$tmp/clock"; }
with_clock() { LD_PRELOAD=$tmp/clock.so CLOCK_FILE=$tmp/clock "$@" >"$tmp/log" 2>&1; }
set_clock 0
with_clock hubctl fleet up -f "$here/fleet.yaml" --dir "$tmp/fleet" || { echo "the fleet did not come up: $(grep error "$tmp/log" | head -1)"; exit 2; }
proxy=$(hubctl fleet exec east/web -- printenv http_proxy)
admin=${proxy%:*}:15020

# expect WHAT PATTERN COMMAND...
expect() {
  local end=$((SECONDS + 60))
  until "${@:3}" >"$tmp/said" 2>&1; grep -q "$2" "$tmp/said"; do
    [ $SECONDS -lt $end ] || { echo "wrong: $1 within a minute: $(head -1 "$tmp/said" | cut -c1-200)"; exit 1; }
    sleep 0.2
  done
}
expect_answer() { expect "no answer $1" '"pod"' hubctl fleet call east/web "http://$2.default.svc.cluster.local:8080/" --timeout 10; }

expect_answer "before the sleep" app
hubctl fleet kill east/agent >"$tmp/log" 2>&1
set_clock 7200
expect "the sidecar did not turn unready" "certificate has expired" curl -s --noproxy '*' "$admin/readyz"
with_clock hubctl fleet start east/agent || { echo "the agent did not start: $(tail -1 "$tmp/log")"; exit 2; }
expect "the sidecar did not turn ready" '"ready": *true' curl -s --noproxy '*' "$admin/readyz"
expect_answer "after the sleep" app
set_clock 0
# No connection to this Service exists yet, so both sidecars need a valid certificate.
expect_answer "after the clock was set back" other
echo "right: requests work again after each jump of the clock"
