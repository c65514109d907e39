#!/usr/bin/env bash
# Pushes and signs what deploy/release.sh has built (docs/development/release.md). After a failure, it can run again.
set -euo pipefail

usage() {
  cat <<'END'
usage: deploy/publish.sh (--key KEY | --keyless) [--plain-http] DIR

  DIR           the output of deploy/release.sh --repository NAME
  --key KEY     sign with this cosign key, and record nothing in a transparency log
  --keyless     sign with an OIDC identity, which Sigstore records in its public transparency log
  --plain-http  allow a registry without TLS, for tests

Log in with `docker login` first. The output lists the image and the charts with their digests.
END
}

fail() {
  printf 'error: %s\nhint: %s\n' "$1" "$2" >&2
  exit 1
}

see_help='see deploy/publish.sh --help'
dist='' key='' keyless='' plain_http=false verify_tls=true
while [ $# -gt 0 ]; do
  case $1 in
    --key)
      [[ -n ${2:-} && $2 != --* ]] || fail "$1 needs a value" "$see_help"
      key=$2
      shift
      ;;
    --keyless) keyless=yes ;;
    --plain-http) plain_http=true verify_tls=false ;;
    -h | --help) usage && exit ;;
    *)
      [[ $1 != -* && -z $dist ]] || fail "unknown argument $1" "$see_help"
      dist=$1
      ;;
  esac
  shift
done
# There is no default, because an entry in the public log cannot be removed.
[ "${key:+yes}" != "$keyless" ] || fail "exactly one of --key and --keyless is required" "$see_help"
signing=(--yes)
[ -z "$key" ] || signing+=(--key "$key" --use-signing-config=false --tlog-upload=false)

# Check everything possible before the first push.
for need in 'skopeo:the package skopeo' 'jq:the package jq' 'helm:Helm 4' 'cosign:cosign 3'; do
  command -v "${need%%:*}" >/dev/null || fail "${need%%:*} is not on the PATH" "install ${need#*:}"
done
[[ -n $dist && -f $dist/SHA256SUMS ]] || fail "\"$dist\" is not a release" "pass the output directory of deploy/release.sh"
(cd "$dist" && sha256sum --check --quiet --strict SHA256SUMS >&2) || fail "the files in $dist do not match SHA256SUMS" "build the release again"
mapfile -t charts < <(awk '/\.tgz$/ { print $2 }' "$dist/SHA256SUMS")
mapfile -t archives < <(awk '$2 ~ /^isthmus-image-/ { print $2 }' "$dist/SHA256SUMS")
[ ${#archives[@]} = 2 ] || fail "$dist does not have images for both amd64 and arm64" "install the cross tools, and build the release again"
# The destination comes from the release, so that the image is where hubctl and the charts expect it.
image=$(helm show values "$dist/${charts[0]}" | sed -n 's/^image: //p')
[[ $image = */* ]] || fail "the release's image $image has no registry" "build it with deploy/release.sh --repository NAME"
repository=${image%:*}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
layout=$work/layout

digest_of() { echo "sha256:$(sha256sum <"$1" | cut -d' ' -f1)"; }

# sign NAME@DIGEST: a tag could move between the push and the signature.
sign() {
  cosign sign "${signing[@]}" --recursive --allow-http-registry="$plain_http" "$1" >&2 ||
    fail "$1 is pushed but not signed" "fix the error above, and run this command again"
  echo "$1"
}

# skopeo can copy a multi-architecture index but cannot create one, so this writes it into an OCI image layout.
echo "combining the images" >&2
for archive in "${archives[@]}"; do
  # Debian 12's skopeo fails to read the compressed archive.
  gunzip <"$dist/$archive" >"$work/image.tar"
  skopeo copy --quiet "docker-archive:$work/image.tar" "oci:$layout:$(basename "${archive##*-}" .tar.gz)"
done
index_type=application/vnd.oci.image.index.v1+json
jq --compact-output --arg type "$index_type" '{schemaVersion: 2, mediaType: $type, manifests: [.manifests[] |
  {mediaType, digest, size, platform: {os: "linux", architecture: .annotations["org.opencontainers.image.ref.name"]}}]}' \
  "$layout/index.json" >"$work/index"
digest=$(digest_of "$work/index")
cp "$work/index" "$layout/blobs/${digest/://}"
jq --null-input --arg type "$index_type" --arg digest "$digest" --argjson size "$(wc -c <"$work/index")" \
  '{schemaVersion: 2, manifests: [{mediaType: $type, $digest, $size}]}' >"$layout/index.json"

# Nodes cache images by tag, so replacing a tag would leave a mesh with two builds of one version.
# Registries report a missing repository in different ways, so errors are left to the push.
if skopeo inspect --raw --tls-verify="$verify_tls" "docker://$image" >"$work/published" 2>/dev/null; then
  [ "$(digest_of "$work/published")" = "$digest" ] || fail "$image already exists with different content" "release a new version"
fi

# Before the pushes, so that an unusable key publishes nothing.
echo "signing the checksums" >&2
cosign sign-blob "${signing[@]}" --bundle "$work/bundle" "$dist/SHA256SUMS" >/dev/null ||
  fail "cannot sign SHA256SUMS" "check the key and COSIGN_PASSWORD, or the OIDC identity"
install -m 644 "$work/bundle" "$dist/SHA256SUMS.sigstore.json"

echo "pushing $image and the charts" >&2
push_hint="check that the registry is reachable, and run \`docker login ${repository%%/*}\`"
skopeo copy --quiet --all --preserve-digests --dest-tls-verify="$verify_tls" "oci:$layout" "docker://$image" ||
  fail "cannot push $image" "$push_hint"
sign "$repository@$digest"

for chart in "${charts[@]}"; do
  pushed=$(helm push --plain-http="$plain_http" "$dist/$chart" "oci://$repository/charts" 2>&1) || fail "cannot push $chart: $pushed" "$push_hint"
  [[ $pushed =~ Pushed:\ ([^[:space:]]+):.*Digest:\ (sha256:[0-9a-f]+) ]] || fail "helm reported no digest: $pushed" "use Helm 4"
  sign "${BASH_REMATCH[1]}@${BASH_REMATCH[2]}"
done
