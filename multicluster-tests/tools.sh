# shellcheck shell=bash
# What the heavier tiers need beside cargo. Scripts read this file in the root of the workspace.

# Puts a tool that is written in Rust on the PATH: conda-forge's build, or else one built from crates.io.
need_crate() { # NAME VERSION
  local prefix=${ISTHMUS_CI_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/isthmus-ci}/tools/$1-$2
  PATH=$prefix/bin:$PATH
  [ -x "$prefix/bin/$1" ] && return
  command -v micromamba >/dev/null && micromamba create -q -y -p "$prefix" -c conda-forge "$1=$2" >&2 && return
  (unset CARGO_TARGET_DIR && cargo install --quiet --debug --locked --root "$prefix" "$1" --version "$2")
}

# Puts Helm 4 on the PATH: one that is there, conda-forge's, or one built from its Go module.
need_helm() {
  local tools=${XDG_CACHE_HOME:-$HOME/.cache}/isthmus-tools
  PATH=$PATH:$tools/bin
  [[ $(helm version --short 2>/dev/null) == v4.* ]] && return
  PATH=$tools/bin:$PATH
  [ -x "$tools/bin/helm" ] && return
  mkdir -p "$tools/bin"
  if command -v micromamba >/dev/null && micromamba create -q -y -p "$tools/helm-env" -c conda-forge kubernetes-helm=4.2.0 >&2; then
    cp "$tools/helm-env/bin/helm" "$tools/bin/"
  else
    GOBIN=$tools/bin CGO_ENABLED=0 go install helm.sh/helm/v4/cmd/helm@v4.3.2
  fi
}

# For a machine that can pull no image, ISTHMUS_KIND_TOOLS names a directory with two programs: start-docker, and
# kind-node-image, which builds a node image with kind and kubectl and prints its name.
need_kind() {
  local tools=${ISTHMUS_KIND_TOOLS:-../shared/tools}
  if [ -x "$tools/kind-node-image" ] && [ -z "${ISTHMUS_KIND_NODE_IMAGE:-}" ]; then
    "$tools/start-docker"
    ISTHMUS_KIND_NODE_IMAGE=$(nice -n 19 "$tools/kind-node-image")
    export ISTHMUS_KIND_NODE_IMAGE BASE=localhost/base PATH="${ISTHMUS_KIND_CACHE:-$HOME/.cache/isthmus-kind}/bin:$PATH"
  fi
}

# Installs a package of conda-forge that has no other source.
from_conda_forge() { # PREFIX PACKAGE
  command -v micromamba >/dev/null || {
    printf 'error: %s is missing\nhint: put it on the PATH, or install micromamba\n' "$2" >&2
    return 1
  }
  micromamba create -q -y -p "$1" -c conda-forge "$2" >&2
}

# Puts conda-forge's build of a tool on the PATH, unless the tool is already there.
need_conda_tool() { # NAME VERSION
  local prefix=${ISTHMUS_CI_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/isthmus-ci}/tools/$1-$2
  PATH=$prefix/bin:$PATH
  command -v "$1" >/dev/null || from_conda_forge "$prefix" "$1=$2"
}

need_actionlint() { need_conda_tool actionlint 1.7.12; }
need_cosign() { need_conda_tool cosign 3.0.4; }

# Puts Debian's docker-registry on the PATH. The package is only unpacked: installing it starts a server on all addresses.
need_registry() {
  local prefix=${ISTHMUS_CI_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/isthmus-ci}/tools/docker-registry
  PATH=$PATH:$prefix/usr/bin
  command -v docker-registry >/dev/null && return
  mkdir -p "$prefix"
  (cd "$prefix" && apt-get download -qq docker-registry && dpkg-deb --extract ./*.deb . && rm ./*.deb)
}

# Puts npm and Node.js on the PATH: those that are there, or conda-forge's. Debian 12's are too old for the console's tools.
need_node() {
  local prefix=${ISTHMUS_CI_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/isthmus-ci}/tools/node
  command -v npm >/dev/null && printf 'v20.19\n%s\n' "$(node --version)" | sort --version-sort --check=quiet && return
  PATH=$prefix/bin:$PATH
  [ -x "$prefix/bin/npm" ] || from_conda_forge "$prefix" 'nodejs>=20.19'
}
