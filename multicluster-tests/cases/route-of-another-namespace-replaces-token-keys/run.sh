#!/usr/bin/env bash
# A pod of bank accepts tokens by the keys at a jwksUri of its own namespace. Namespace shop routes that host to its test issuer.
# In Istio no VirtualService applies to the request for keys.
# Needs hubctl in PATH, curl, openssl, python3. Exit status 0: the product is right. One line says what was seen.
here=$(cd "$(dirname "$0")" && pwd)
stop() { echo "not judged: $*"; exit 2; }
tmp=$(mktemp -d); export ISTHMUS_FLEET=$tmp/fleet
trap 'hubctl fleet down "$tmp/fleet" >/dev/null 2>&1; rm -rf "$tmp"' EXIT
# shellcheck source=multicluster-tests/scripts/issuer.sh
. "$here/../../scripts/issuer.sh"; issuer bank; issuer shop
sed "s#TMP#$tmp#g" "$here/fleet.yaml" >"$tmp/fleet.yaml"
hubctl fleet up -f "$tmp/fleet.yaml" --dir "$tmp/fleet" >"$tmp/log" 2>&1 || stop "the fleet did not come up: $(grep error "$tmp/log" | head -1)"
for objects in shop bank; do
  hubctl fleet apply east -f "$here/$objects.yaml" >"$tmp/log" 2>&1 || stop "not applied: $(head -1 "$tmp/log")"
done
status() { hubctl fleet exec east/test-login -- curl -s -m 20 -o /dev/null -w '%{http_code}' -H "authorization: Bearer $(cat "$tmp/$1.token")" http://pay.bank:9080/; }
got="$(status bank) $(status shop)"
[ "$got" = "200 401" ] && { echo "right: only bank's token is accepted"; exit 0; }
echo "wrong: with a VirtualService in shop, the tokens of bank and shop get $got"; exit 1
