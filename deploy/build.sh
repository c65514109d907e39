#!/usr/bin/env bash
# Builds the binaries as they are published, into target/published, and prints that directory (docs/development/release.md).
# The sidecar and the gateway get link-time optimisation, and profile-guided optimisation with the profile in deploy/profile.
set -euo pipefail
cd "$(dirname "$0")/.."
[ $# = 0 ] || { printf 'error: unknown argument %s\nhint: deploy/build.sh takes no arguments\n' "$1" >&2 && exit 2; }
# shellcheck source=deploy/profile/common.sh
. deploy/profile/common.sh

others=(hubctl isthmus-agent isthmus-cni isthmus-dns isthmus-hub isthmus-playground)

state=$(profile_state)
if [[ $state = current || $state = older ]]; then
  # Named by its content, so that Cargo compiles again exactly when the profile changes.
  unpacked=$target/$(digest <"$profile").profdata
  if [ ! -f "$unpacked" ]; then
    mkdir -p "$target"
    gzip --decompress <"$profile" >"$unpacked.partial"
    mv "$unpacked.partial" "$unpacked"
  fi
  ISTHMUS_OPTIMISED_BUILD=1 build_proxies "-Cprofile-use=$unpacked"
else
  printf 'warning: %s, so they will need more CPU\nhint: %s\n' "$(explain_profile "$state")" \
    "record a new profile with deploy/profile/record.sh, or build a release with the Rust version of its rust-toolchain.toml" >&2
  build_proxies
fi

# With all packages, so that the crates have the features which the release's SBOM lists.
cargo build --locked --profile bench "${proxies[@]/#/--package=}" "${others[@]/#/--package=}" "${others[@]/#/--bin=}"
collect release "$target/published"
echo "$target/published"
