#!/usr/bin/env bash
# MeshConfig names an authorizer as <namespace>/<host>, which in Istio selects that namespace's ServiceEntry. Later another
# namespace adds a ServiceEntry for the same host, with a pod that answers 200.
# Needs hubctl in PATH, curl, python3. Exit status 0: the product is right. One line says what was seen.
here=$(cd "$(dirname "$0")" && pwd)
stop() { echo "not judged: $*"; exit 2; }
tmp=$(mktemp -d); export ISTHMUS_FLEET=$tmp/fleet
trap 'hubctl fleet down "$tmp/fleet" >/dev/null 2>&1; rm -rf "$tmp"' EXIT
sed "s#HERE#$here#g" "$here/fleet.yaml" >"$tmp/fleet.yaml"
hubctl fleet up -f "$tmp/fleet.yaml" --dir "$tmp/fleet" >"$tmp/log" 2>&1 || stop "the fleet did not come up: $(grep error "$tmp/log" | head -1)"
hubctl fleet apply east -f "$here/mesh.yaml" >"$tmp/log" 2>&1 || stop "not applied: $(head -1 "$tmp/log")"
call() { hubctl fleet exec east/web -- curl -s -m 20 -w ' %{http_code}' http://pay.bank:9080/ | tr -d '\n'; }
[[ $(call) == *"denied by security"*403 ]] || stop "the authorizer of security is not asked to begin with"
hubctl fleet apply east -f "$here/blog.yaml" >"$tmp/log" 2>&1 || stop "not applied: $(head -1 "$tmp/log")"
got=$(call)
[[ $got == *"denied by security"*403 ]] && { echo "right: the authorizer of security still decides"; exit 0; }
echo "wrong: after a ServiceEntry in blog, bank's pod answers ${got: -3} although the authorizer of security denies everything"; exit 1
