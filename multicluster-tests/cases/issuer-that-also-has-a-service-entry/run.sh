#!/usr/bin/env bash
# Workloads call their identity provider, so it has a ServiceEntry. A proxy that asks the mesh's DNS must still reach the provider's https
# jwksUri. The address that another namespace's ServiceEntry puts into that DNS must not be used.
# Needs hubctl in PATH, python3, curl, openssl, root or user namespaces. Exit status 0: the product is right. One line says what was seen.
here=$(cd "$(dirname "$0")" && pwd)
stop() { echo "not judged: $*"; exit 2; }
tmp=$(mktemp -d); export ISTHMUS_FLEET=$tmp/fleet
trap 'hubctl fleet down "$tmp/fleet" >/dev/null 2>&1; rm -rf "$tmp"' EXIT
# shellcheck source=multicluster-tests/scripts/issuer.sh
. "$here/../../scripts/issuer.sh"; issuer bank; issuer shop
(cd "$tmp" && openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.crt -subj /CN=ca -days 2 &&
  openssl req -newkey rsa:2048 -nodes -keyout server.key -subj /CN=api.partner.example |
  openssl x509 -req -CA ca.crt -CAkey ca.key -set_serial 1 -days 2 -out server.crt -extfile <(echo subjectAltName=DNS:api.partner.example)) >/dev/null 2>&1 || stop "no certificates"
export SSL_CERT_FILE=$tmp/ca.crt
sed "s#HERE#$here#g; s#TMP#$tmp#g" "$here/fleet.yaml" >"$tmp/fleet.yaml"
hubctl fleet up -f "$tmp/fleet.yaml" --dir "$tmp/fleet" >"$tmp/log" 2>&1 || stop "the fleet did not come up: $(grep error "$tmp/log" | head -1)"
address() { hubctl fleet status 2>/dev/null | awk -v app="east/$1-1/app" '$1 == app {sub(/:.*/, "", $5); print $5}'; }
sed "s#PARTNER#$(address partner)#; s#IMPOSTOR#$(address impostor)#" "$here/objects.yaml" | hubctl fleet apply east -f - >"$tmp/log" 2>&1 ||
  stop "not applied: $(head -1 "$tmp/log")"
get() { hubctl fleet exec east/web -- curl -s -m 30 -o /dev/null -w '%{http_code}' "$@" 2>/dev/null; }

[ "$(get --cacert "$tmp/ca.crt" https://api.partner.example:8443/bank/keys.json) $(get http://keys.corp.example:8080/keys.json)" = "200 200" ] ||
  stop "a workload cannot get the keys"
got="$(get -H "authorization: Bearer $(<"$tmp/bank.token")" http://app:8080/) $(get -H "x-token: $(<"$tmp/shop.token")" http://app:8080/)"
[ "$got" = "200 401" ] && { echo "right: only the partner's token is accepted"; exit 0; }
echo "wrong: the tokens of the partner and of the impostor get $got"; exit 1
