# shellcheck shell=bash
# How the proxies are compiled, and whether their stored profile fits. Source it in the repository's root.
#
# Guarantee: a release is built only with a profile of its own sources and compiler. Any other build uses the profile only if
# it can match, and warns otherwise.

host=$(rustc --print host-tuple)
target=$(cargo metadata --no-deps --format-version 1 | sed 's/.*"target_directory":"\([^"]*\)".*/\1/')
proxies=(isthmus-sidecar isthmus-gateway)
profile=deploy/profile/$host.profdata.gz
# The digests of the code from which the profile was recorded.
recorded_from=deploy/profile/$host.digests

# build_proxies [FLAG]: compiles the proxies with link-time optimisation.
build_proxies() {
  # This variable overrides all other flags. With --target, it does not apply to build scripts and macros.
  CARGO_ENCODED_RUSTFLAGS=${1:-} cargo build --locked --profile lto --target "$host" "${proxies[@]/#/--package=}" "${proxies[@]/#/--bin=}"
}

# collect PROFILE DIRECTORY: fills a directory with the proxies that were built last, and the other programs of a Cargo profile.
collect() {
  rm -rf "$2"
  mkdir "$2"
  find "$target/$1" -maxdepth 1 -type f -executable -exec cp --target-directory "$2" {} +
  cp --target-directory "$2" "${proxies[@]/#/$target/$host/lto/}"
  ln -s "$target/$1/examples" "$2/examples"
}

# One line for each crate of the proxies: its version, its directory if it is ours, and its features.
crates() {
  cargo tree --locked --color never --edges normal,build --prefix none --format '{p} {f}' "${proxies[@]/#/--package=}" |
    sed 's/ (\*)$//' | LC_ALL=C sort -u
}

digest() { sha256sum | cut -d ' ' -f 1; }

# A profile finds a function by its symbol, which depends on the compiler, the crates and their settings.
symbols_digest() {
  {
    rustc --version
    crates | sed 's| (/.*)||'
    sed -n '/^\[profile\.release\]/,$p' Cargo.toml | grep -v '^#'
  } | digest
}

# A function that has changed loses its part of the profile.
sources_digest() {
  crates | sed -n 's|^[^(]*(\(/.*\)).*|\1|p' | while read -r directory; do
    (cd "$directory" && find . -name '*.rs' ! -path './tests/*' -exec sha256sum {} + | LC_ALL=C sort)
  done | digest
}

digests() {
  echo "symbols $(symbols_digest)"
  echo "sources $(sources_digest)"
}

# Prints `current`; `older` if only the sources have changed; `unusable` if no symbol would match; or `missing`.
profile_state() {
  if ! [[ -f $profile && -f $recorded_from ]]; then
    echo missing
  elif ! grep -qx "symbols $(symbols_digest)" "$recorded_from"; then
    echo unusable
  elif ! grep -qx "sources $(sources_digest)" "$recorded_from"; then
    echo older
  else
    echo current
  fi
}

# explain_profile STATE: why a profile is not current.
explain_profile() {
  case $1 in
    missing) echo "the proxies have no stored profile for $host" ;;
    unusable) echo "$profile is from another compiler, or from other versions of the crates" ;;
    older) echo "$profile is older than the sources of the proxies" ;;
  esac
}
