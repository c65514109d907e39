#!/usr/bin/env bash
# A Service that is applied to a fleet selects running pods, and must reach them as it would on Kubernetes.
# Needs hubctl in PATH, curl. Exit status 0: the product is right. One line says what was seen.
here=$(cd "$(dirname "$0")" && pwd)
tmp=$(mktemp -d); export ISTHMUS_FLEET=$tmp/fleet
trap 'hubctl fleet down "$tmp/fleet" >/dev/null 2>&1; rm -rf "$tmp"' EXIT
sed "s#HERE#$here#g" "$here/fleet.yaml" >"$tmp/fleet.yaml"
hubctl fleet up -f "$tmp/fleet.yaml" --dir "$tmp/fleet" >"$tmp/log" 2>&1 || { echo "the fleet did not come up: $(grep error "$tmp/log" | head -1)"; exit 2; }
hubctl fleet apply east -f "$here/renamed.yaml" >"$tmp/log" 2>&1
got=$(hubctl fleet exec east/web -- curl -s -m 10 http://finder:9080/)
case $got in *search-1*sa/web*) ;; *) echo "wrong: not the response of search-1 over mTLS: $got"; exit 1 ;; esac
hubctl fleet delete east -f "$here/renamed.yaml" >"$tmp/log" 2>&1
left=$(grep -rl finder "$tmp/fleet" --include='*.yaml')
[ -z "$left" ] || { echo "wrong: the Service is deleted, but not $left"; exit 1; }
echo "right: search-1 answers, and its EndpointSlice is deleted with the Service"
