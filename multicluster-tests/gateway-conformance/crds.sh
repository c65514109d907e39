#!/usr/bin/env bash
# Installs the upstream CRDs in kubectl's current cluster: crds.sh standard|experimental
set -euo pipefail
channel=${1:?"usage: crds.sh standard|experimental"}
cd "$(dirname "$0")"

go mod download sigs.k8s.io/gateway-api
files=("$(go list -m -f '{{.Dir}}' sigs.k8s.io/gateway-api)/config/crd/$channel"/gateway.*.yaml)
# Server-side, because the experimental HTTPRoute is too large for the annotation of a client-side apply.
kubectl apply --server-side "${files[@]/#/--filename=}"
