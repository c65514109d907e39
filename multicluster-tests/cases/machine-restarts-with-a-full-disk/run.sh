#!/usr/bin/env bash
# A machine restarts while it cannot write a single byte. Nothing has changed, so its port must work again.
# Needs hubctl in PATH, curl. Exit status 0: the product is right. One line says what was seen.
here=$(cd "$(dirname "$0")" && pwd)
tmp=$(mktemp -d); export ISTHMUS_FLEET=$tmp/fleet
stop() { kill "$machine" && wait "$machine"; }
trap 'stop; hubctl fleet down "$tmp/fleet" >/dev/null 2>&1; rm -rf "$tmp"' EXIT
hubctl fleet up --ground loopback -f "$here/fleet.yaml" --dir "$tmp/fleet" >/dev/null || exit 2
address=$(hubctl fleet exec east/api -- printenv HOST):8101

# expect WHAT COMMAND...
expect() {
  local end=$((SECONDS + 60))
  until "${@:2}" >"$tmp/said" 2>&1; do
    [ $SECONDS -lt $end ] || { echo "wrong: $1 within a minute: $(head -1 "$tmp/said")"; exit 1; }
    sleep 0.2
  done
}

read -ra join < <(hubctl token create --cluster box --machine --may-import default --may-call-as default)
"${join[@]}" --dir "$tmp/box" >/dev/null 2>&1 &
machine=$!
expect "no import" hubctl machine --dir "$tmp/box" import api.default:9080 --local "$address"
expect "no answer" curl -fsS -m 5 --noproxy '*' "http://$address/"
stop
# A limit on the size of files fails writes as a full disk does, and needs no privileges.
(trap '' XFSZ; ulimit -f 0; exec hubctl machine --dir "$tmp/box" run) >/dev/null 2>&1 &
machine=$!
expect "no answer after the restart" curl -fsS -m 5 --noproxy '*' "http://$address/"
echo "right: the port works after a restart without any write"
