#!/usr/bin/env bash
# Builds images under the names that the suite's pods have, and prints the names: images.sh BASE
#
# Nothing is pulled. BASE needs a shell.
set -euo pipefail
base=${1:?"usage: images.sh BASE"}
cd "$(dirname "$0")"
suite=sigs.k8s.io/gateway-api/conformance

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
CGO_ENABLED=0 go build -trimpath -o "$context/" sigs.k8s.io/gateway-api-conformance-images/echo-basic ./mesh-echo
go mod download $suite
manifests=$(go list -m -f '{{.Dir}}' $suite)

build() { # NAME IN THE MANIFESTS, THE REST OF THE DOCKERFILE
  local names
  mapfile -t names < <(grep -rhoP "image: \K\S+/$1:\S+" "$manifests"/{base,mesh,tests} | sort -u)
  printf 'FROM %s\n%s\n' "$base" "$2" >"$context/Dockerfile"
  docker build --quiet "${names[@]/#/--tag=}" "$context" >&2
  printf '%s\n' "${names[@]}"
}

build echo-basic $'COPY echo-basic /usr/local/bin/\nENTRYPOINT ["echo-basic"]'
build echo-advanced $'COPY mesh-echo /usr/local/bin/\nRUN ln -s mesh-echo /usr/local/bin/client\nENTRYPOINT ["mesh-echo"]'
