#!/usr/bin/env bash
# A client sends datagrams steadily from one socket. The ServiceExport is deleted and, some seconds later, created again.
# The client's datagrams must arrive again, as those of a new socket do.
# Needs hubctl in PATH, python3, the network mode netns. Exit status 0: the product is right. One line says what was seen.
here=$(cd "$(dirname "$0")" && pwd)
tmp=$(mktemp -d); export ISTHMUS_FLEET=$tmp/fleet
trap 'touch "$tmp/stop"; wait; hubctl fleet down "$tmp/fleet" >/dev/null 2>&1; rm -rf "$tmp"' EXIT
sed "s#HERE#$here#g" "$here/fleet.yaml" >"$tmp/fleet.yaml"
hubctl fleet up -f "$tmp/fleet.yaml" --dir "$tmp/fleet" >"$tmp/log" 2>&1 || { echo "the fleet did not come up: $(grep error "$tmp/log" | head -1)"; exit 2; }
send() { hubctl fleet exec east/web -- python3 -B "$here/client.py" logs.default.svc.clusterset.local "$tmp/stop" >"$tmp/$1" 2>"$tmp/log" & }
last_is() { for _ in $(seq "$3"); do sleep 1; tail -1 "$tmp/$1" | grep -q "^$2" && return; done; false; }
send old
last_is old logs- 30 || { echo "no answer at the start: $(tail -1 "$tmp/log")"; exit 2; }
hubctl fleet delete west -f "$here/export.yaml" >"$tmp/log" 2>&1
last_is old lost 30 || { echo "the export was not withdrawn"; exit 2; }
sleep 5
hubctl fleet apply west -f "$here/export.yaml" >"$tmp/log" 2>&1
last_is old logs- 30 && { echo "right: datagrams arrive again"; exit 0; }
send new
last_is new logs- 15 || { echo "the export did not come back"; exit 2; }
echo "wrong: 30 s after the export came back, a new socket is answered and the old one loses every datagram"; exit 1
