#!/usr/bin/env bash
# A Service without a selector gets the address of a pod by hand, without targetRef. The pod has a sidecar and requires mTLS. Istio finds the pod by its
# address.
# Needs hubctl in PATH, curl, root or user namespaces. Exit status 0: the product is right. One line says what was seen.
here=$(cd "$(dirname "$0")" && pwd)
stop() { echo "not judged: $*"; exit 2; }
tmp=$(mktemp -d); export ISTHMUS_FLEET=$tmp/fleet
trap 'hubctl fleet down "$tmp/fleet" >/dev/null 2>&1; rm -rf "$tmp"' EXIT
sed "s#HERE#$here#g; s#TMP#$tmp#g" "$here/fleet.yaml" >"$tmp/fleet.yaml"
hubctl fleet up -f "$tmp/fleet.yaml" --dir "$tmp/fleet" >"$tmp/log" 2>&1 || stop "the fleet did not come up: $(grep error "$tmp/log" | head -1)"
address() { awk -F'"' '/^bind/ {print $2}' "$tmp/fleet/${1%/*}/workloads/${1#*/}/sidecar.yaml"; }
get() { for _ in $(seq 8); do got=$(hubctl fleet exec "$1" -- curl -s -m 5 -w ' %{http_code}' "${@:2}" | tr -d '\n'); [ "${got##* }" = 200 ] && return; sleep 1; done; false; }
get east/web http://server:9080/ || stop "the pod does not answer through its own Service"
sed "s/ADDRESS/$(address east/server-1)/" "$here/objects.yaml" | hubctl fleet apply east -f - >"$tmp/log" 2>&1 || stop "not applied: $(head -1 "$tmp/log")"
get east/web http://leader:9080/ && { echo "right: the pod answers through the Service"; exit 0; }
echo "wrong: the client's sidecar sends plain text, which the pod refuses: $got"; exit 1
