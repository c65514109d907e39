# shellcheck shell=bash
# What the scripts of this directory share. They set `context` and `cluster` before they read it.
: "${context:?}" "${cluster:?}"

cache=${XDG_CACHE_HOME:-$HOME/.cache}/isthmus-tools
mkdir -p "$cache"

# As `fleet::kind::base_image`: a machine that makes its own node image cannot pull a base either.
if [ -n "${ISTHMUS_BASE_IMAGE:-}" ]; then
  base=$ISTHMUS_BASE_IMAGE
elif docker image inspect localhost/base >/dev/null 2>&1; then
  base=localhost/base
else
  base=debian:trixie-slim
fi

kube() { kubectl --context "$context" "$@"; }

fail() { # WHAT HINT
  printf 'error: %s\nhint: %s\n' "$1" "$2" >&2
  exit 1
}

# Runs a command while no other run of the same script does, so that two clusters can be set up at once.
alone() {
  (
    flock 9
    "$@"
  ) 9>"$cache/${0##*/}.lock"
}

# Prints the directory of a Go module, which is read-only.
module_directory() { # MODULE@VERSION
  go -C "$cache" mod download "$1" && go -C "$cache" list -m -f '{{.Dir}}' "$1"
}

# Without optimisation: these programs take long to compile and have little to do.
go_build() { # DIRECTORY ARGUMENT...
  CGO_ENABLED=0 nice -n 5 go -C "$1" build -trimpath -buildvcs=false -gcflags='all=-N -l -dwarf=false' "${@:2}"
}

# Builds an image from the base and the instructions on standard input, unless docker has it, and loads it into the cluster.
# The content of DIRECTORY must be the same for the same TAG.
provide_image() { # TAG DIRECTORY
  local dockerfile recipe
  dockerfile=$(echo "FROM $base" && cat)
  recipe=$(cksum <<<"$2 $dockerfile")
  if [ "$(docker image inspect -f '{{.Config.Labels.recipe}}' "$1" 2>/dev/null)" != "$recipe" ]; then
    docker build --quiet --tag "$1" --label "recipe=$recipe" --file - "$2" <<<"$dockerfile" >/dev/null
  fi
  kind load docker-image "$1" --name "$cluster"
}
