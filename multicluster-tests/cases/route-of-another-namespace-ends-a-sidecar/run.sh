#!/usr/bin/env bash
# Namespace shop routes its own Service to the caller's admin port. A POST of a pod in bank to that Service must not end bank's sidecar.
# Needs hubctl in PATH, curl, network namespaces. Exit status 0: the product is right. One line says what was seen.
here=$(cd "$(dirname "$0")" && pwd)
stop() { echo "not judged: $*"; exit 2; }
tmp=$(mktemp -d); export ISTHMUS_FLEET=$tmp/fleet
trap 'hubctl fleet down "$tmp/fleet" >/dev/null 2>&1; rm -rf "$tmp"' EXIT
sed "s#HERE#$here#g" "$here/fleet.yaml" >"$tmp/fleet.yaml"
hubctl fleet up -f "$tmp/fleet.yaml" --dir "$tmp/fleet" >"$tmp/log" 2>&1 || stop "the fleet did not come up: $(grep error "$tmp/log" | head -1)"
post() { hubctl fleet exec east/pay -- curl -s -m 20 -o /dev/null -w '%{http_code}' -d item=1 http://orders.shop:9080/orders; }
[ "$(post)" = 200 ] || stop "the call does not work to begin with"
# In a fleet the admin port listens on the pod's address. In injected pods it listens on all, so 127.0.0.1 fits every caller.
address=$(hubctl fleet status | awk '$1 == "east/pay-1/sidecar" {sub(/:.*/, "", $5); print $5}')
sed "s/POD_ADDRESS/$address/" "$here/shop.yaml" >"$tmp/shop.yaml"
hubctl fleet apply east -f "$tmp/shop.yaml" >"$tmp/log" 2>&1 || stop "not applied: $(head -1 "$tmp/log")"
got=$(post)
state=$(hubctl fleet status 2>/dev/null | awk '$1 == "east/pay-1/sidecar" {print $3, $4}')
[ "$got $state" = "503 running yes" ] && { echo "right: the call fails, and bank's sidecar is still ready"; exit 0; }
echo "wrong: a call that shop routes to the caller's own sidecar got $got (state of the sidecar: $state)"; exit 1
