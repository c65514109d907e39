#!/usr/bin/env bash
# Makes a kind cluster enforce NetworkPolicy, with kube-network-policies: network-policy.sh CONTEXT KIND-CLUSTER-NAME
#
# Needs Go, docker, kind and kubectl. The program and its manifest come from the Go module; no image but the base is pulled.
# ISTHMUS_BASE_IMAGE names another base.
#
# Never filtered: what root on a node sends, such as the kubelet's probes, and what a pod sends to its own node, such as to the
# API server of a cluster of one node. Behind a NodePort the source is the caller on the pod's own node, and
# the node that was called on any other.
set -euo pipefail
usage="usage: network-policy.sh CONTEXT KIND-CLUSTER-NAME"
context=${1:?$usage}
cluster=${2:?$usage}
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

version=v0.8.0
built=$cache/kube-network-policies-$version
image=localhost/kube-network-policies:$version

# The program judges the first packet of a connection, which it gets by the `queue` statement of nftables. Some kernels lack
# that (CONFIG_NFT_QUEUE) and have the target NFQUEUE of iptables, which does the same, so the build puts this in its place.
build() {
  [ ! -e "$built/done" ] || return 0
  local module source=$built/source
  module=$(module_directory "sigs.k8s.io/kube-network-policies@$version")
  rm -rf "$built"
  mkdir -p "$built/image"
  cp -r --no-preserve=mode "$module" "$source"
  sed -i -e 's/&expr\.Queue{Num: \(.*\)}$/queueTarget(\1)/' -e '/expr\.QueueFlagBypass/d' "$source/pkg/networkpolicy/controller.go"
  cat >"$source/pkg/networkpolicy/queue_target.go" <<END
package networkpolicy

import (
	"encoding/binary"

	"github.com/google/nftables/expr"
	"github.com/google/nftables/xt"
)

func queueTarget(number uint16) expr.Any {
	info := make(xt.Unknown, 8)
	binary.NativeEndian.PutUint16(info, number)
	return &expr.Target{Name: "NFQUEUE", Info: &info}
}
END
  go_build "$source" -ldflags '-s -w' -o "$built/image/netpol" ./cmd
  cp "$source/install.yaml" "$built/"
  rm -rf "$source"
  touch "$built/done"
}

alone build
alone provide_image "$image" "$built/image" <<END
COPY netpol /bin/netpol
END

sed -e "s|image: .*|image: $image|" -e 's/cpu: .*/cpu: 10m/' "$built/install.yaml" | kube apply -f -
kube -n kube-system rollout status daemonset/kube-network-policies --timeout=180s

# The pod has no readiness probe, and runs on if it cannot write its rules.
enforces() { # NODE
  docker exec "$1" sh -c 'nft list chain inet kube-network-policies postrouting && grep . /proc/net/netfilter/nfnetlink_queue' >/dev/null 2>&1
}
for node in $(kind get nodes --name "$cluster"); do
  deadline=$((SECONDS + 120))
  until enforces "$node"; do
    [ "$SECONDS" -lt "$deadline" ] ||
      fail "$node does not enforce NetworkPolicy" "kubectl --context $context -n kube-system logs daemonset/kube-network-policies"
    sleep 0.5
  done
done
