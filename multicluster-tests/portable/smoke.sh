#!/usr/bin/env bash
# Checks a hubctl without fleets on the platform that it was built for: smoke.sh HUBCTL
set -euo pipefail
hubctl=$(cd "$(dirname "$1")" && pwd)/$(basename "$1")
work=$(mktemp -d)
trap 'cd /; rm -rf "$work"' EXIT
cd "$work"

fail() {
  echo "error: $1" >&2
  exit 1
}

is_private() {
  case $(uname) in
    # Nothing is inherited, and only one account has access besides those that can take any file.
    MINGW* | MSYS*)
      [[ $(icacls "$1" | grep ':(' | grep -cvE '(AUTHORITY.SYSTEM|BUILTIN.Administrators):') = 1 && $(icacls "$1") != *'(I)'* ]]
      ;;
    *) [ -n "$(find "$1" -perm 600)" ] ;;
  esac
}

# Files must be private even if these name nobody, as in an SSH session on Windows.
export USERDOMAIN=WORKGROUP USERNAME=nobody

for line in demo 'fleet list' 'machine status' '--fleet . clusters'; do
  read -ra words <<<"$line"
  ! "$hubctl" "${words[@]}" 2>error || fail "hubctl $line has succeeded"
  grep -q 'needs Linux' error || fail "hubctl $line: $(<error)"
done

"$hubctl" hub init --mesh-id demo --dir 'a hub' --member 1=127.0.0.1:7443,127.0.0.1:7444
# This locks the directory and replaces a file.
"$hubctl" hub reissue --dir 'a hub'
for file in operator.json ca/ca.key hub-1/tls/node.key; do
  is_private "a hub/$file" || fail "other users can read $file"
done

printf 'apiVersion: v1\r\nkind: Pod\r\nmetadata: {name: web}\r\nspec: {containers: [{name: web, image: web}]}\r\n' >pod.yaml
# With an empty entry, hubctl starts itself again.
NO_PROXY=,example.com "$hubctl" inject -f pod.yaml >injected.yaml
grep -q isthmus-sidecar injected.yaml || fail "the pod has no sidecar"
echo "passed on $(uname)"
