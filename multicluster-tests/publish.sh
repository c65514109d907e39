#!/usr/bin/env bash
# Builds a release, publishes it to a registry on loopback, and verifies it as a user would.
#
# Needs what deploy/release.sh needs, skopeo, jq, and binutils for amd64 and arm64. The binaries are stubs, because the
# registry's port is compiled into hubctl. release.sh, arm64.sh and default-image.sh test real binaries.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh
require_helm
require_tools cosign docker-registry jq skopeo

fail() {
  printf 'error: %s\nhint: %s\n' "$1" "${2:-see deploy/release.sh and deploy/publish.sh}" >&2
  exit 1
}

# rejects PATTERN COMMAND...: the command fails with such an error and a hint.
rejects() {
  local output
  if output=$("${@:2}" 2>&1); then fail "${*:2} succeeded"; fi
  [[ $output =~ error:\ .*$1.*hint:\  ]] || fail "${*:2} printed: $output"
}

native=$(dpkg --print-architecture)
if [ "$native" = arm64 ]; then cross=amd64 machine=x86_64; else cross=arm64 machine=aarch64; fi
local_image=localhost/isthmus-publish-test-$$:1
work=$(mktemp -d)
dist=$work/dist
server=''
finish() {
  [ -z "$server" ] || kill "$server" || true
  docker rmi "$local_image"{,"-$cross"} "$local_image"-base-{amd64,arm64} >/dev/null 2>&1 || true
  rm -rf "$work"
}
trap finish EXIT

echo "== a registry, keys and stubs"
echo "{version: 0.1, http: {addr: '127.0.0.1:0'}, storage: {filesystem: {rootdirectory: '$work/storage'}}}" >"$work/registry.yaml"
: >"$work/registry.log"
docker-registry serve "$work/registry.yaml" >>"$work/registry.log" 2>&1 &
server=$!
deadline=$((SECONDS + 30))
until [[ $(<"$work/registry.log") =~ listening\ on\ (127.0.0.1:[0-9]+) ]]; do
  [ "$SECONDS" -lt "$deadline" ] || fail "the registry did not start: $(<"$work/registry.log")" "use Debian's docker-registry"
  sleep 0.1
done
repository=${BASH_REMATCH[1]}/team/isthmus

export COSIGN_PASSWORD=''
for key in release other; do cosign generate-key-pair --output-key-prefix "$work/$key"; done
# Without a trusted root, cosign downloads Sigstore's.
echo '{"mediaType": "application/vnd.dev.sigstore.trustedroot+json;version=0.1"}' >"$work/root.json"

SOURCE_DATE_EPOCH=0 python3 deploy/release/inventory.py "$work/inventory"
version=$(<"$work/inventory/version")
image=$repository:$version
cc -x c -o "$work/stub-$native" - <<END
#include <stdio.h>
int main(int count, char **arguments) { puts(count == 2 ? "hubctl $version" : "[default: $image]"); }
END
echo nop | "$machine-linux-gnu-as" -o "$work/stub.o"
"$machine-linux-gnu-ld" --entry 0 -o "$work/stub-$cross" "$work/stub.o"
for architecture in amd64 arm64; do
  while read -r program; do
    install -D "$work/stub-$architecture" "$work/$architecture/$program"
  done <"$work/inventory/programs"
  printf 'FROM scratch\nCOPY hubctl /stub\n' |
    docker build --quiet --platform "linux/$architecture" --tag "$local_image-base-$architecture" --file - "$work/$architecture"
done

release() {
  BASE=$local_image-base-$native CROSS_BASE=$local_image-base-$cross BASE_IS_COMPLETE=yes deploy/release.sh --fast \
    --programs "$work/$native" --cross-programs "$work/$cross" --image "$local_image" --output "$dist" "$@"
}
publish() { deploy/publish.sh --key "$work/release.key" --plain-http "$@"; }
# verify SUBCOMMAND KEY ARGUMENT...
verify() { cosign "$1" --key "$work/$2.pub" --insecure-ignore-tlog --trusted-root "$work/root.json" "${@:3}" >"$work/verified" 2>&1; }
is_signed() {
  verify "$1" release "${@:2}" || fail "${*: -1} has no valid signature: $(<"$work/verified")"
  if verify "$1" other "${@:2}"; then fail "an unrelated key verifies ${*: -1}"; fi
}

echo "== the release"
for invalid in team/isthmus "$image" "${repository^^}"; do
  rejects 'not a registry with a path' release --repository "$invalid"
done
rejects 'does not default to the image' release --repository "$repository-other"
release --repository "$repository"

echo "== mistakes publish nothing"
rejects 'exactly one of' deploy/publish.sh "$dist"
rejects 'is not a release' publish "$work"
rejects 'cannot sign' publish --key "$work/missing.key" "$dist"
rejects 'cannot push' deploy/publish.sh --key "$work/release.key" "$dist"
cp -r "$dist" "$work/damaged"
echo >>"$work/damaged/isthmus-image-$version-linux-$cross.tar.gz"
rejects 'do not match SHA256SUMS' publish "$work/damaged"
sed -i "/-$cross/d" "$work/damaged/SHA256SUMS"
rejects 'both amd64 and arm64' publish "$work/damaged"
[ ! -e "$work/storage" ] || fail "a rejected release wrote to the registry"

echo "== one signed image for both architectures"
publish "$dist" | tee "$work/published"
is_signed verify --allow-http-registry "$image"
for architecture in amd64 arm64; do
  pulled=$work/pulled-$architecture
  skopeo --override-arch "$architecture" copy --quiet --src-tls-verify=false --digestfile "$work/digest" "docker://$image" "dir:$pulled"
  gunzip <"$dist/isthmus-image-$version-linux-$architecture.tar.gz" >"$work/image.tar"
  diff <(skopeo inspect --config "dir:$pulled" | jq .architecture,.rootfs) \
    <(skopeo inspect --config "docker-archive:$work/image.tar" | jq "\"$architecture\",.rootfs")
  is_signed verify --allow-http-registry "$repository@$(<"$work/digest")"
done

echo "== signed charts that default to the image, and signed checksums"
for chart in deploy/charts/*; do
  chart=${chart##*/}
  helm pull --plain-http "oci://$repository/charts/$chart" --version "$version" --destination "$work"
  cmp "$work/$chart-$version.tgz" "$dist/$chart-$version.tgz"
  helm show values "$work/$chart-$version.tgz" | grep -Fx "image: $image" || fail "$chart does not default to $image"
  if tar -xOf "$work/$chart-$version.tgz" | grep "[^/]isthmus:$version"; then fail "$chart refers to the unpublished image"; fi
  is_signed verify --allow-http-registry "$repository/charts/$chart:$version"
done
is_signed verify-blob --bundle "$dist/SHA256SUMS.sigstore.json" "$dist/SHA256SUMS"

echo "== a second run publishes the same digests, but replaces no other image"
publish "$dist" | diff "$work/published" -
skopeo copy --quiet --dest-tls-verify=false "dir:$work/pulled-amd64" "docker://$image"
rejects 'already exists' publish "$dist"
echo "== passed"
