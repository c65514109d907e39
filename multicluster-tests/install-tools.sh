#!/usr/bin/env bash
# Installs the tools that tests, lints and benchmarks need: multicluster-tests/install-tools.sh GROUP-OR-TOOL...
#
# No other script and no test installs a tool. This one installs missing Debian packages with apt-get, through sudo unless
# it runs as root, and all other tools into the cache directory (see tools.sh).
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh

# Most groups have the name of a test command, or of a part of .ci/full.
declare -A groups=(
  [extended]="curl dig dnsmasq h2load haproxy nginx openssl postgresql python3 python-packages"
  [netns]="curl dig dnsmasq faketime h2load ip iperf3 iptables-legacy nft openssl ping postgresql python3 tcpdump tshark"
  [lint]="actionlint cargo-deny go istio-oracle mdbook mypy node python3 ruff shellcheck"
  [kubernetes]="dig etcd etcdctl go helm jq kind nc.openbsd openssl postgresql socat strip"
  [faults]="minio postgresql python-packages"
  [databases]="cassandra database-clients kafka mongod redis-server"
  [hub]="faketime go ip mkfs.ext4 nft strace xfs_io"
  [istio]="ip istio-oracle nft openssl"
  [istio-recorder]="istio etcd iptables-legacy kube-apiserver python-packages setpriv"
  [cgroup-v2]="guest-kernel qemu-system-x86_64"
  [console]="chromium node"
  [logins]="curl oauth2-proxy openssl python3"
  [sites]="curl dnsmasq haproxy ip nft openssl postgresql squid"
  [monitoring]="jaeger-all-in-one otelcol prometheus"
  [release]="aarch64-linux-gnu-as cosign docker-registry dpkg-shlibdeps helm jq kind skopeo x86_64-linux-gnu-as"
  [portable]="aarch64-apple-darwin wine x86_64-pc-windows-gnu x86_64-w64-mingw32-gcc"
  [arm64]="aarch64-linux-gnu-gcc aarch64-unknown-linux-gnu dpkg-shlibdeps helm kind qemu-aarch64"
  [training]="curl h2load ip nft nginx openssl wrk"
  [builder]="aarch64-linux-gnu-gcc cc python3"
  [benchmarks]="training dig dnsperf etcd ethtool go haproxy iperf3 kube-apiserver perf postgresql python-packages redis-server setpriv sysctl tcpdump unbound valgrind"
)

# Programs, and the Debian packages that have them.
declare -A debian=(
  [aarch64-linux-gnu-as]=binutils-aarch64-linux-gnu
  [aarch64-linux-gnu-gcc]=crossbuild-essential-arm64
  [cc]=build-essential
  [chromium]=chromium
  [curl]=curl
  [dig]=bind9-dnsutils
  [dnsmasq]=dnsmasq-base
  [dnsperf]=dnsperf
  [dpkg-shlibdeps]=dpkg-dev
  [etcd]=etcd-server
  [etcdctl]=etcd-client
  [ethtool]=ethtool
  [faketime]=faketime
  [h2load]=nghttp2-client
  [haproxy]=haproxy
  [ip]=iproute2
  [iperf3]=iperf3
  [iptables-legacy]=iptables
  [java]=default-jre-headless
  [java-17]=openjdk-17-jre-headless
  [jq]=jq
  [mkfs.ext4]=e2fsprogs
  [mvn]=maven
  [nc.openbsd]=netcat-openbsd
  [nft]=nftables
  [nginx]=nginx-light
  [nslookup]=bind9-dnsutils
  [openssl]=openssl
  [perf]=linux-perf
  [ping]=iputils-ping
  [postgresql]=postgresql
  [python3]="python3 python3-venv"
  [qemu-aarch64]=qemu-user
  [qemu-system-x86_64]=qemu-system-x86
  [redis-server]=redis-server
  [setpriv]=util-linux
  [shellcheck]=shellcheck
  [skopeo]=skopeo
  [socat]=socat
  [squid]=squid
  [strace]=strace
  [strip]=binutils
  [sysctl]=procps
  [tcpdump]=tcpdump
  [tshark]=tshark
  [unbound]=unbound
  [valgrind]=valgrind
  [wine]="wine wine64"
  [wrk]=wrk
  [x86_64-linux-gnu-as]=binutils-x86-64-linux-gnu
  [x86_64-w64-mingw32-gcc]=gcc-mingw-w64-x86-64-win32
  [xfs_io]=xfsprogs
)
# The packages of these programs also set up a service of the same name, which the tests do not use.
services=" etcd haproxy nginx postgresql redis-server squid unbound "

# All other tools, and the commands that install them.
declare -A recipes=(
  [aarch64-apple-darwin]="rustup target add aarch64-apple-darwin"
  [aarch64-unknown-linux-gnu]="rustup target add aarch64-unknown-linux-gnu"
  [actionlint]="from_conda_forge actionlint=1.7.12 actionlint"
  [cargo-deny]="rust_tool cargo-deny 0.19.0"
  [cassandra]=cassandra_5
  [cosign]="from_conda_forge cosign=3.0.4 cosign"
  [database-clients]=database_clients
  [docker-registry]="unpack_package docker-registry"
  [go]=go_toolchain
  [guest-kernel]=guest_kernel
  [helm]=helm_4
  [istio-oracle]="python_packages istio-oracle multicluster-tests/istio-oracle/requirements.txt"
  [jaeger-all-in-one]="from_conda_forge jaeger-all-in-one=1.31 jaeger-all-in-one"
  [kafka]="from_maven_central kafka java"
  [kind]=kind_and_node_image
  [kube-apiserver]="from_conda_forge kubernetes-server=1.34 kube-apiserver"
  [mdbook]="rust_tool mdbook 0.5.2"
  [minio]="from_conda_forge minio-server=2025.01.20.14.49.07 minio"
  [mongod]="from_conda_forge mongodb=8.3.7 mongod"
  [mypy]="python_tool mypy 2.5.0"
  [node]=node_js
  [oauth2-proxy]="from_conda_forge oauth2-proxy=7.15.1 oauth2-proxy"
  [otelcol]=otel_collector
  [prometheus]=prometheus_and_promtool
  [promtool]=prometheus_and_promtool
  [python-packages]="python_packages python multicluster-tests/requirements.txt"
  [ruff]="python_tool ruff 0.17.8"
  [x86_64-pc-windows-gnu]="rustup target add x86_64-pc-windows-gnu"
)
# Debian's programs that a recipe runs.
declare -A prerequisites=(
  [cassandra]="java-17 mvn" [database-clients]=python3 [istio-oracle]=python3 [kafka]="java mvn" [mypy]=python3
  [python-packages]=python3 [ruff]=python3
)

fail() {
  printf 'error: %s\nhint: %s\n' "$1" "$2" >&2
  exit "${3:-1}"
}

has() { command -v "$1" >/dev/null; }
sorted() { printf '%s\n' "$@" | sort -u | paste -sd ' '; }
as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

# Prints the tools that the names of groups and tools stand for.
expand() {
  local name members
  for name; do
    if [ -n "${groups[$name]:-}" ]; then
      read -ra members <<<"${groups[$name]}"
      expand "${members[@]}"
    elif [ -n "${debian[$name]:-}${recipes[$name]:-}" ]; then
      echo "$name ${prerequisites[$name]:-}"
    else
      fail "unknown group or tool \"$name\"" "$usage" 2
    fi
  done
}

is_installed() {
  case $1 in
  # Debian keeps the server's programs off the PATH.
  postgresql) has psql && { has initdb || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null; } ;;
  java-17) java_17 >/dev/null ;;
  python3) python3 -c 'import ensurepip' 2>/dev/null ;;
  *) has "$1" ;;
  esac
}

# While this file exists, packages do not start their services. A file that someone else wrote stays as it is.
policy=/usr/sbin/policy-rc.d
remove_policy() { ! grep -qs 'Written by install-tools.sh' $policy || as_root rm $policy; }

install_packages() { # PROGRAM...
  local program packages=() more
  for program; do
    read -ra more <<<"${debian[$program]}"
    packages+=("${more[@]}")
  done
  has apt-get || fail "not installed: $*" "install these programs with your package manager (Debian: ${packages[*]})"
  echo "installing Debian's packages: ${packages[*]}"
  [ -e $policy ] || printf '#!/bin/sh\n# Written by install-tools.sh.\nexit 101\n' | as_root install /dev/stdin $policy
  as_root apt-get update -qq
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends ca-certificates "${packages[@]}"
  remove_policy
  for program; do
    if [[ $services == *" $program "* ]] && has systemctl; then as_root systemctl disable --quiet "$program"; fi
  done
}

link() { ln -sf --target-directory "$tools/bin" "$@"; }

# Writes a program that runs a command with additional arguments.
wrap() { printf '#!/usr/bin/env bash\nexec %s "$@"\n' "$(printf '%q ' "${@:2}")" | install /dev/stdin "$tools/bin/$1"; } # NAME COMMAND...

from_conda_forge() { # PACKAGE=VERSION PROGRAM...
  local prefix=$tools/${1/=/-} programs=("${@:2}")
  if [ ! -x "$prefix/bin/$2" ]; then
    if ! has micromamba; then
      has "$2" && return
      fail "not installed: $2" "put it on the PATH, or install micromamba"
    fi
    echo "installing $1 from conda-forge"
    micromamba create -q -y -p "$prefix" -c conda-forge "$1" || return
  fi
  link "${programs[@]/#/$prefix/bin/}"
}

rust_tool() { # NAME VERSION
  local prefix=$tools/$1-$2
  has micromamba && from_conda_forge "$1=$2" "$1" && return
  [ -x "$prefix/bin/$1" ] || env -u CARGO_TARGET_DIR cargo install --quiet --debug --locked --root "$prefix" "$1" --version "$2"
  link "$prefix/bin/$1"
}

python_tool() { # NAME VERSION
  local prefix=$tools/$1-$2
  if [ ! -x "$prefix/bin/$1" ]; then
    echo "installing $1 from PyPI"
    python3 -m venv "$prefix"
    "$prefix/bin/pip" install --quiet "$1==$2"
  fi
  link "$prefix/bin/$1"
}

# The copy of the requirements tells the tests that the environment is complete and current.
python_packages() { # ENVIRONMENT REQUIREMENTS
  local prefix=$tools/$1
  [ -x "$prefix/bin/python" ] && cmp --silent "$2" "$prefix/requirements.txt" && return
  echo "installing $2 from PyPI"
  python3 -m venv --clear "$prefix"
  "$prefix/bin/pip" install --quiet --requirement "$2"
  cp "$2" "$prefix/"
}

# The program database-clients is a Python with the client libraries.
database_clients() {
  python_packages database-clients multicluster-tests/scripts/clustered/requirements.txt
  wrap database-clients "$tools/database-clients/bin/python"
}

# Downloads the jars of a Java server. The program NAME runs Java with these jars, and exists only when they are complete.
from_maven_central() { # NAME JAVA
  local prefix=$tools/$1 pom=multicluster-tests/scripts/clustered/$1.pom.xml
  [ -x "$tools/bin/$1" ] && cmp --silent "$pom" "$prefix/pom.xml" && return
  echo "installing $1 from Maven Central"
  rm -rf "$prefix" "${tools:?}/bin/$1"
  install -D --mode 644 "$pom" "$prefix/pom.xml"
  mvn --batch-mode --quiet --file "$prefix/pom.xml" -DincludeScope=runtime -DoutputDirectory="$prefix/lib" \
    org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies
  wrap "$1" "$2" -cp "$prefix/lib/*"
}

java_17() { compgen -G '/usr/lib/jvm/java-17-openjdk-*/bin/java'; }

# Cassandra 5 needs the security manager, which Java 25 does not have.
cassandra_5() { from_maven_central cassandra "$(java_17)"; }

is_at_least() { printf '%s\n' "$1" "$2" | sort --version-sort --check=quiet; } # MINIMUM VERSION

# The modules need Go 1.27. From 1.21 on, Go fetches that version itself. Debian 12 has 1.19.
go_toolchain() {
  has go && is_at_least go1.21 "$(go env GOVERSION)" && return
  has micromamba || fail "not installed: Go 1.21 or newer" "put it on the PATH, or install micromamba"
  from_conda_forge go-nocgo=1.26 go gofmt
  hash -r
}

helm_4() {
  is_helm_4 && return
  has micromamba && from_conda_forge kubernetes-helm=4.2.0 helm && return
  go_toolchain
  GOBIN=$tools/bin CGO_ENABLED=0 go install helm.sh/helm/v4/cmd/helm@v4.3.2
}

# Debian 12's Node.js is too old for the console's tools.
node_js() {
  has npm && is_at_least v26 "$(node --version)" && return
  has micromamba || fail "not installed: Node.js 26 or newer" "put it on the PATH, or install micromamba"
  from_conda_forge nodejs=26 node npm npx
}

kind_and_node_image() {
  if builds_node_image; then
    local image
    go_toolchain
    "$kind_tools/start-docker"
    image=$(nice -n 19 "$kind_tools/kind-node-image")
    echo "$image" >"$tools/kind-node-image"
  elif ! has_kind; then
    fail "not installed: Docker Engine, kind or kubectl" "install them, or set ISTHMUS_KIND_TOOLS (see multicluster-tests/tools.sh)"
  fi
}

# Downloads Debian's packages and unpacks them into a directory, which exists only when it is complete.
unpack() { # DIRECTORY PACKAGE...
  [ ! -d "$1" ] || return 0
  echo "unpacking Debian's packages: ${*:2}"
  rm -rf "$1.partial"
  mkdir "$1.partial"
  (cd "$1.partial" && apt-get download -qq "${@:2}") || fail "cannot download ${*:2}" "run apt-get update"
  local package
  for package in "$1.partial"/*.deb; do dpkg-deb --extract "$package" "$1.partial/root"; done
  mv "$1.partial/root" "$1"
  rm -rf "$1.partial"
}

# Unpacking a server needs no root, and sets up no service.
unpack_package() { # PACKAGE...
  unpack "$tools/$1" "$@"
  link "$tools/$1"/usr/bin/*
}

# conda-forge's Prometheus has no promtool. Debian 13 has it in a separate package.
prometheus_and_promtool() {
  has prometheus && has promtool && return
  if apt-cache show promtool >/dev/null 2>&1; then unpack_package prometheus promtool; else unpack_package prometheus; fi
}

guest_kernel() {
  unpack "$tools/guest-kernel" busybox-static "$(apt-cache depends linux-image-amd64 | awk '/Depends/ {print $2; exit}')"
}

# Without optimization the first build takes a few minutes. Go's cache makes later ones quick.
otel_collector() {
  go_toolchain
  CGO_ENABLED=0 go build -C multicluster-tests/otel-collector -buildvcs=false -gcflags='all=-N -l' -o "$tools/bin/otelcol" .
}

usage="name groups ($(sorted "${!groups[@]}")) or tools ($(sorted "${!debian[@]}" "${!recipes[@]}"))"
[ $# != 0 ] || fail "no group or tool is named" "$usage" 2
names=$(expand "$@")
read -ra wanted <<<"$(xargs -n 1 <<<"$names" | sort -u | paste -sd ' ')"

trap remove_policy EXIT
mkdir -p "$tools/bin"
missing=()
for tool in "${wanted[@]}"; do
  [ -z "${debian[$tool]:-}" ] || is_installed "$tool" || missing+=("$tool")
done
[ ${#missing[@]} = 0 ] || install_packages "${missing[@]}"
for tool in "${wanted[@]}"; do
  read -ra recipe <<<"${recipes[$tool]:-true}"
  "${recipe[@]}"
done
