#!/usr/bin/env bash
# Another team lists the address of a pod in a Service of its own, by hand. That must not cost the pod's direct clients their mTLS.
# Needs hubctl in PATH, curl, root or user namespaces. Exit status 0: the product is right. One line says what was seen.
here=$(cd "$(dirname "$0")" && pwd)
stop() { echo "not judged: $*"; exit 2; }
tmp=$(mktemp -d); export ISTHMUS_FLEET=$tmp/fleet
trap 'hubctl fleet down "$tmp/fleet" >/dev/null 2>&1; rm -rf "$tmp"' EXIT
sed "s#HERE#$here#g; s#TMP#$tmp#g" "$here/fleet.yaml" >"$tmp/fleet.yaml"
hubctl fleet up -f "$tmp/fleet.yaml" --dir "$tmp/fleet" >"$tmp/log" 2>&1 || stop "the fleet did not come up: $(grep error "$tmp/log" | head -1)"
address() { awk -F'"' '/^bind/ {print $2}' "$tmp/fleet/${1%/*}/workloads/${1#*/}/sidecar.yaml"; }
get() { for _ in $(seq 8); do got=$(hubctl fleet exec "$1" -- curl -s -m 5 -w ' %{http_code}' "${@:2}" | tr -d '\n'); [ "${got##* }" = 200 ] && return; sleep 1; done; false; }
url=http://$(address east/server-1):9080/
{ get east/web "$url" && grep -q spiffe:// <<<"$got"; } || stop "no mTLS before the change: $got"
sed "s/ADDRESS/$(address east/server-1)/" "$here/objects.yaml" | hubctl fleet apply east -f - >"$tmp/log" 2>&1 || stop "not applied: $(head -1 "$tmp/log")"
get east/later "$url" || stop "no answer after the change: $got"
grep -q spiffe:// <<<"$got" && { echo "right: the server still sees the client's identity"; exit 0; }
echo "wrong: since the slice in the namespace audit exists, a new client's requests to the pod's address arrive in plain text, without an identity"; exit 1
