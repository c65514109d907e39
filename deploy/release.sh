#!/usr/bin/env bash
# Builds all files of a release (docs/development/release.md). The output directory appears only on success.
set -euo pipefail
umask 022
export LC_ALL=C TZ=UTC
root=$(cd "$(dirname "$0")/.." && pwd)
here=$root/deploy/release

usage() {
  cat <<'END'
usage: deploy/release.sh [--programs DIR] [--cross-programs DIR] [--image NAME] [--repository NAME] [--output DIR] [--fast]
                         [--builder IMAGE]

  --programs DIR  use the binaries in DIR; they must be built from this commit [default: deploy/build.sh]
  --cross-programs DIR
                  the same for the other of amd64 and arm64 [default: without --programs, build them if the tools are there]
  --builder IMAGE compile in a container of this Debian image, such as debian:12 [default: on this machine]
  --image NAME    the image's name and tag [default: isthmus:<version>]
  --repository NAME
                  where deploy/publish.sh will push the image; hubctl and the charts then default to NAME:<version>
  --output DIR    a new or empty directory [default: target/dist]
  --fast          compress as little as possible, for tests

Set BASE and CROSS_BASE to use different base images (see deploy/image.sh), and SOURCE_DATE_EPOCH to override the commit time.
END
}

fail() {
  printf 'error: %s\nhint: %s\n' "$1" "$2" >&2
  exit 1
}

step() {
  doing=$1
  echo "$doing" >&2
}

# archive DIRECTORY NAME: the files below DIRECTORY/NAME as a tar.gz that depends only on their names, contents and x bits.
archive() {
  (cd "$1" && find "$2" ! -type d -print0 | sort -z |
    tar --create --null --files-from=- --format=gnu --owner=0 --group=0 --numeric-owner --mode=u+w,go-w,a+rX --mtime="@$SOURCE_DATE_EPOCH") |
    gzip --no-name "-$gzip_level"
}

built='' cross_built='' image='' repository='' output=$root/target/dist gzip_level=9 deb_compression=xz
builder=()
while [ $# -gt 0 ]; do
  case $1 in
    --builder | --programs | --cross-programs | --image | --repository | --output)
      [[ -n ${2:-} && $2 != --* ]] || fail "$1 needs a value" "see deploy/release.sh --help"
      case $1 in
        --builder) builder=("$here/in-container.sh" "$2") ;;
        --programs) built=$(realpath -m -- "$2") ;;
        --cross-programs) cross_built=$(realpath -m -- "$2") ;;
        --image) image=$2 ;;
        --repository) repository=$2 ;;
        --output) output=$(realpath -m -- "$2") ;;
      esac
      shift
      ;;
    --fast) gzip_level=1 deb_compression=none ;;
    -h | --help) usage && exit ;;
    *) fail "unknown argument $1" "see deploy/release.sh --help" ;;
  esac
  shift
done
cd "$root"

# What can be known is checked before the first long step.
for need in 'cargo:Rust with rustup' 'rustc:Rust with rustup' 'docker:a Docker Engine' 'helm:Helm 3 or newer' 'git:the package git' \
  'python3:the package python3' 'strip:the package binutils' 'dpkg-deb:the package dpkg' 'dpkg-shlibdeps:the package dpkg-dev'; do
  command -v "${need%%:*}" >/dev/null || fail "${need%%:*} is not on the PATH" "install ${need#*:}"
done
python3 -c 'import sys; sys.exit(sys.version_info < (3, 14))' || fail "$(python3 --version) is too old" "install Python 3.14 or newer"
registry_pattern='[A-Za-z0-9.-]+(:[0-9]+)?'
path_pattern='[a-z0-9]+(([._/]|__|-+)[a-z0-9]+)*'
# Without a dot or a port, container tools take the first part for a user of Docker Hub.
[[ -z $repository || ($repository =~ ^$registry_pattern/$path_pattern$ && ${repository%%/*} = *[.:]*) ]] ||
  fail "--repository $repository is not a registry with a path" "use a lower-case name without a tag, such as registry.example.com/isthmus"
# Without a tag `docker save` would take every image of that name.
[[ -z $image || $image =~ ^($registry_pattern/)?$path_pattern:[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}$ ]] ||
  fail "--image $image is not a name with a tag" "use a lower-case name and a tag, such as isthmus:1.2.3"
if [ -e "$output" ] && ! [[ -d $output && -z $(ls -A "$output") ]]; then
  fail "$output already exists and will not be overwritten" "remove it, or choose another directory with --output"
fi
if [ -z "$built" ]; then
  # shellcheck source=deploy/profile/common.sh
  . deploy/profile/common.sh
  state=$(profile_state)
  [ "$state" = current ] || fail "$(explain_profile "$state")" "run deploy/profile/record.sh, and commit its files"
fi
docker info >/dev/null 2>&1 || fail "the Docker Engine does not respond" "start it; run \`docker info\` for details"
if [ -z "${SOURCE_DATE_EPOCH:-}" ]; then
  SOURCE_DATE_EPOCH=$(git log -1 --format=%ct 2>/dev/null) || fail "$root has no commit" "release from a clone, or set SOURCE_DATE_EPOCH"
fi
[[ $SOURCE_DATE_EPOCH =~ ^[0-9]+$ ]] || fail "SOURCE_DATE_EPOCH is not a number" "use seconds since 1970, or unset it"
export SOURCE_DATE_EPOCH
[ -z "$(git status --porcelain 2>/dev/null)" ] || echo "warning: the working tree has uncommitted changes" >&2

native=$(dpkg --print-architecture)
if [ "$native" = arm64 ]; then cross=amd64 machine=x86_64; else cross=arm64 machine=aarch64; fi
cross_target=$machine-unknown-linux-gnu cross_tools=$machine-linux-gnu- builds_cross=''
cross_hint="install crossbuild-essential-$cross and qemu-user-static, and run \`rustup target add $cross_target\`"
if [ -n "$cross_built" ]; then
  command -v "${cross_tools}strip" >/dev/null || fail "${cross_tools}strip is not on the PATH" "$cross_hint"
elif [ -z "$built" ]; then
  if command -v "${cross_tools}gcc" >/dev/null && [ -d "$(rustc --print target-libdir --target "$cross_target")" ]; then
    builds_cross=yes
  else
    printf 'warning: the release will have nothing for %s\nhint: %s\n' "$cross" "$cross_hint" >&2
  fi
fi

# Beside the output, so that the last step is a rename.
{ mkdir -p "$(dirname "$output")" && work=$(mktemp -d "$output.partial-XXXXXX"); } 2>/dev/null ||
  fail "cannot write to $(dirname "$output")" "choose another directory with --output"
bare_image=isthmus-release-partial:${work##*-}
doing=''
finish() {
  rm -rf "$work"
  docker rmi "$bare_image" >/dev/null 2>&1 || true
  [ -z "$doing" ] || echo "no release was written; it stopped at: $doing" >&2
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
dist=$work/dist
mkdir "$dist" "$work/legal" "$work/charts"

step "listing the crates: SBOM and notices"
python3 "$here/inventory.py" "$work/inventory"
version=$(<"$work/inventory/version")
mapfile -t programs <"$work/inventory/programs"
mapfile -t packages <"$work/inventory/packages"
image=${image:-isthmus:${version//+/_}}
default_image=isthmus:$version
# The build of hubctl reads this variable. An inherited value would make hubctl and the charts disagree.
unset ISTHMUS_DEFAULT_IMAGE
if [ -n "$repository" ]; then
  default_image=$repository:${version//+/_}
  export ISTHMUS_DEFAULT_IMAGE=$default_image
fi
cp LICENSE "$work/inventory/THIRD-PARTY-NOTICES" "$work/legal"
cp "$work/legal"/* "$dist"
cp "$work/inventory/sbom.json" "$dist/isthmus-$version.cdx.json"

step "packing the charts"
for chart in deploy/charts/*/; do
  [ -f "${chart}Chart.yaml" ] || fail "there is no ${chart}Chart.yaml" "deploy/charts has one directory for each chart, and at least one"
  helm package "$chart" --version "$version" --app-version "$version" --destination "$work/charts" >/dev/null
done
# Again, with the licence and the default image, and without Helm's time stamps.
for packed in "$work/charts"/*.tgz; do
  chart=$(basename "$packed" "-$version.tgz")
  tar --extract --gzip --touch --file "$packed" --directory "$work/charts"
  find "$work/charts/$chart" -type f -exec sed -i "s|isthmus:${version//./\\.}|$default_image|g" {} +
  cp LICENSE "$work/charts/$chart"
  archive "$work/charts" "$chart" >"$dist/$chart-$version.tgz"
done

if [ -z "$built" ]; then
  step "building the programs"
  "${builder[@]}" deploy/build.sh
  built=$(<"$work/inventory/target-directory")/published
fi

if [ -n "$builds_cross" ]; then
  step "building the programs for $cross"
  "${builder[@]}" cargo build --profile bench --locked --bins "${packages[@]/#/--package=}" --target "$cross_target" \
    --config "target.$cross_target.linker='${cross_tools}gcc'"
  cross_built=$(<"$work/inventory/target-directory")/$cross_target/release
fi

# pack_programs ARCHITECTURE DIRECTORY STRIP
pack_programs() {
  local name=isthmus-$version-linux-$1 program
  step "packing the programs for $1"
  mkdir "$work/$name"
  for program in "${programs[@]}"; do
    [[ -f $2/$program && -x $2/$program ]] || fail "$2 has no $program" "build all binaries, or omit --programs"
    "$3" -o "$work/$name/$program" "$2/$program" || fail "$2/$program is not a program for $1" "pass the directory of that build"
  done
  cp "$work/legal"/* "$work/$name"
  archive "$work" "$name" >"$dist/$name.tar.gz"
}

# make_image ARCHITECTURE TAG
make_image() {
  step "making the image $2"
  deploy/image.sh "$bare_image" "$work/isthmus-$version-linux-$1" >/dev/null
  printf 'FROM %s\nCOPY . /usr/share/doc/isthmus/\nLABEL %s\n' "$bare_image" \
    "org.opencontainers.image.title=Isthmus org.opencontainers.image.version=$version org.opencontainers.image.licenses=Apache-2.0" >"$work/Dockerfile"
  chmod a+r "$work/legal"/*
  docker build --quiet --platform "linux/$1" --tag "$2" --file - "$work/legal" <"$work/Dockerfile" >/dev/null
  docker save "$2" | gzip --no-name "-$gzip_level" >"$dist/isthmus-image-$version-linux-$1.tar.gz"
}

pack_programs "$native" "$built" strip
[ "$("$built/hubctl" --version)" = "hubctl $version" ] ||
  fail "$built/hubctl is not of version $version" "build the binaries from this commit, or omit --programs"
# The help wraps at the terminal's width.
[[ $("$built/hubctl" inject --help | tr -d ' \n') = *"[default:$default_image]"* ]] ||
  fail "$built/hubctl does not default to the image $default_image" "build it with ISTHMUS_DEFAULT_IMAGE=$default_image, or omit --programs"

step "making the Debian packages"
"$here/debs.sh" "$version" "$work/isthmus-$version-linux-$native" "$deb_compression" "$work/debs" "$dist"

make_image "$native" "$image"
if [ -n "$cross_built" ]; then
  pack_programs "$cross" "$cross_built" "${cross_tools}strip"
  ARCHITECTURE=$cross BASE=${CROSS_BASE:-} make_image "$cross" "$image-$cross"
fi

step "writing the checksums"
(cd "$dist" && sha256sum -- *) >"$work/SHA256SUMS"
mv "$work/SHA256SUMS" "$dist"
mv --no-target-directory "$dist" "$output"
doing=''
printf '%s\n' "$output"/*
