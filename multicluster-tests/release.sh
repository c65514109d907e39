#!/usr/bin/env bash
# Makes a release of built programs, checks its files, and runs docs/install/packages.md on machines with systemd:
# multicluster-tests/release.sh DIRECTORY-OF-PROGRAMS
#
# Needs what deploy/release.sh needs. The machines are privileged containers of $ISTHMUS_KIND_NODE_IMAGE: a node image of kind,
# that is Debian with systemd and nftables, whose glibc is new enough for the programs. BASE names the base of the released image.
set -euo pipefail

fail() {
  printf 'error: %s\n' "$1" >&2
  [ $# = 1 ] || printf 'hint: %s\n' "$2" >&2
  exit 1
}

[[ $# = 1 && -d $1 ]] || fail "no directory of programs is named" "multicluster-tests/release.sh target/debug"
node_image=${ISTHMUS_KIND_NODE_IMAGE:-}
[ -n "$node_image" ] || fail "ISTHMUS_KIND_NODE_IMAGE is not set" "name a node image of kind"
programs=$(realpath "$1")
cd "$(dirname "$0")/.."
# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh
require_helm

run=isthmus-release-test-$$
image=localhost/$run:1
work=$(mktemp -d)
dist=$work/dist
machines=(east west web reviews vm)
declare -A address
passed=''

finish() {
  for machine in "${machines[@]}"; do
    if [[ -z $passed && -n ${address[$machine]:-} ]]; then
      echo "-- the journal of $machine"
      on "$machine" journalctl --no-pager --lines 25 --unit 'isthmus-*' || true
    fi >&2
    docker rm --force --volumes "$run-$machine" >/dev/null 2>&1 || true
  done
  docker network rm "$run" >/dev/null 2>&1 || true
  docker rmi "$image" >/dev/null 2>&1 || true
  rm -rf "$work"
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

step() { printf '== %s (%s s)\n' "$*" "$SECONDS"; }

# on MACHINE COMMAND...
on() { timeout 180 docker exec "$run-$1" "${@:2}"; }

# eventually COMMAND...: repeats it until it succeeds, for a minute at most.
eventually() {
  local deadline=$((SECONDS + 60))
  until "$@" >"$work/last" 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || fail "not within a minute: $*: $(<"$work/last")"
    sleep 0.2
  done
}

# prints PATTERN COMMAND...: whether a line of its output matches, whatever its exit code.
prints() {
  local output
  output=$("${@:2}" 2>&1) || true
  grep -Eq -- "$1" <<<"$output" || { echo "expected /$1/ from ${*:2}, got: $output" >&2 && return 1; }
}

# refuses PATTERN COMMAND...: it fails with such an error and a hint.
refuses() {
  local output
  if output=$("${@:2}" 2>&1); then fail "${*:2} succeeded"; fi
  [[ $output =~ error:\ .*$1.*hint:\  ]] || fail "${*:2} printed: $output"
}

# manual MACHINE HEADING [VARIABLE=VALUE...]: runs the shell blocks of that section of docs/install/packages.md.
manual() {
  local commands
  commands=$(awk -v heading="## $2" '/^## / { here = $0 == heading } /^```$/ { block = 0 } here && block; /^```sh$/ { block = 1 }' docs/install/packages.md)
  [ -n "$commands" ] || fail "docs/install/packages.md has no commands below \"$2\""
  on "$1" env "address=${address[$1]}" "${@:3}" bash -euo pipefail -c "umask 022; $commands"
}

# hand_over FROM TO FILE: moves a file between the home directories of two machines.
hand_over() {
  [ "$1" != "$2" ] || return 0
  docker cp "$run-$1:/root/$3" - | docker cp - "$run-$2:/root"
  on "$1" rm "/root/$3"
}

# get MACHINE HOST PORT TARGET [HOST HEADER]: one request. The image need not have curl.
get() {
  # shellcheck disable=SC2016 # the inner shell expands them
  on "$1" timeout 10 bash -c 'exec 3<>"/dev/tcp/$1/$2" && printf "GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n" "$3" "$4" >&3 && cat <&3' \
    bash "$2" "$3" "$4" "${5:-$2:$3}"
}

property() { on "$1" systemctl show --value --property "$3" "isthmus-$2"; }

declare -A packages=([east]='hubctl isthmus-hub isthmus' [west]='hubctl isthmus' [web]=isthmus [reviews]=isthmus [vm]='hubctl isthmus')

# install_packages MACHINE...: on all at once.
install_packages() {
  local machine
  local -A job
  for machine; do
    on "$machine" sh -c "cd /release && dpkg --force-unsafe-io --install ${packages[$machine]// /_*.deb }_*.deb" >"$work/dpkg-$machine" 2>&1 &
    job[$machine]=$!
  done
  for machine; do
    wait "${job[$machine]}" || fail "dpkg failed on $machine: $(<"$work/dpkg-$machine")"
  done
}

# Machine, unit and admin port.
services=(east:hub:15020 {east,west}:{agent:15021,gateway:15022,dns:15023} {web,reviews}:sidecar:15020)
all_are_ready() {
  local service machine unit port process
  for service in "${services[@]}"; do
    IFS=: read -r machine unit port <<<"$service"
    eventually prints '^HTTP/1.1 200' get "$machine" "${address[$machine]}" "$port" /readyz
    prints '^0$' property "$machine" "$unit" NRestarts
    process=/proc/$(property "$machine" "$unit" MainPID)
    prints "^isthmus-$unit\$" on "$machine" stat -c %U "$process"
    prints '^Seccomp:.2$' on "$machine" cat "$process/status"
  done
}
invocations() {
  local service machine unit
  for service in "${services[@]}"; do
    IFS=: read -r machine unit _ <<<"$service"
    property "$machine" "$unit" InvocationID
  done
}
reviews=reviews.default.svc.clusterset.local
as_web=spiffe://east.demo/ns/default/sa/web

step "bad options leave nothing behind"
mkdir "$work/empty"
refuses 'unknown argument' deploy/release.sh --outptu "$dist"
refuses 'needs a value' deploy/release.sh --output
refuses 'not a name with a tag' deploy/release.sh --programs "$programs" --output "$dist" --image no-tag
refuses 'will not be overwritten' deploy/release.sh --programs "$programs" --output "$work" --image "$image"
refuses 'has no hubctl' deploy/release.sh --programs "$work/empty" --output "$dist" --image "$image"
[ "$(ls -A "$work")" = empty ] || fail "a refused release left: $(ls -A "$work")"

step "the release"
timeout 900 deploy/release.sh --programs "$programs" --output "$dist" --image "$image" --fast

step "checksums, SBOM, notices, archive, charts, image"
(cd "$dist" && sha256sum --check --quiet --strict SHA256SUMS)
diff <(cut -c 67- "$dist/SHA256SUMS" | sort) <(find "$dist" -mindepth 1 ! -name SHA256SUMS -printf '%P\n' | sort)
python3 deploy/release/check.py "$dist"
deploy/release/start-image.sh "$dist"
mkdir "$work/unpacked"
tar --extract --file "$dist"/isthmus-[0-9]*.tar.gz --directory "$work/unpacked" --strip-components 1
for program in hubctl isthmus-{hub,agent,gateway,sidecar,dns,playground}; do
  prints "^$program [0-9]" "$work/unpacked/$program" --version
done
[ ! -e "$work/unpacked/isthmus-wan" ] || fail "a test tool is released"
version=$("$work/unpacked/hubctl" --version | cut -d' ' -f2)
for chart in deploy/charts/*/; do
  prints "^appVersion: \"?$version" helm show chart "$dist/$(basename "$chart")-$version.tgz"
done
docker rmi "$image" >/dev/null
docker load --quiet --input "$dist"/isthmus-image-*.tar.gz
prints "^isthmus-agent $version" docker run --rm --network none "$image" isthmus-agent --version
for file in LICENSE THIRD-PARTY-NOTICES; do
  cmp "$dist/$file" "$work/unpacked/$file"
  docker run --rm --network none "$image" cat "/usr/share/doc/isthmus/$file" | cmp "$dist/$file"
done
for package in hubctl isthmus-hub isthmus; do
  prints 'libc6 \(>= ' dpkg-deb --field "$dist/${package}_"*.deb Depends
  prints "/usr/share/doc/$package/THIRD-PARTY-NOTICES" dpkg-deb --contents "$dist/${package}_"*.deb
done

step "five machines; installing starts nothing"
docker network create "$run" >/dev/null
for machine in "${machines[@]}"; do
  # As kind runs its nodes, but without Kubernetes. Docker would let everybody listen on port 53.
  docker run --detach --tty --name "$run-$machine" --hostname "$machine" --network "$run" --privileged --cgroupns private \
    --tmpfs /tmp --tmpfs /run --volume "$dist:/release:ro" --sysctl net.ipv4.ip_unprivileged_port_start=1024 \
    "$node_image" systemd.mask={kubelet,containerd,pod-network,getty@tty1}.service >/dev/null
  address[$machine]=$(docker inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$run-$machine")
done
for machine in "${machines[@]}"; do
  eventually prints '^(running|degraded)$' on "$machine" systemctl is-system-running
done
install_packages "${machines[@]}"
for unit in hub agent gateway dns sidecar capture machine; do
  prints '^disabled$' property east "$unit" UnitFileState
  on east systemctl start "isthmus-$unit"
  prints '^inactive$' property east "$unit" ActiveState
done
complaints=$(on east sh -c 'systemd-analyze verify /usr/lib/systemd/system/isthmus-*.service' 2>&1) || true
if grep isthmus <<<"$complaints"; then fail "systemd complains about the units"; fi
refuses 'hub.json' on east hubctl register default/web-1 --service-account web --agent localhost

step "docs/install/packages.md"
manual east "Start the hub"
eventually prints '^HTTP/1.1 200' get east "${address[east]}" 15020 /readyz
for pair in east:web west:reviews; do
  cluster=${pair%:*} app=${pair#*:}
  manual east "Create a join token" "cluster=$cluster"
  hand_over east "$cluster" join-cluster
  manual "$cluster" "Join a cluster" "cluster=$cluster"
  manual "$cluster" "Register a workload" "app=$app" "app_address=${address[$app]}"
  hand_over "$cluster" "$app" "$app.json"
  manual "$app" "Start the sidecar" "app=$app" "agent=${address[$cluster]}"
  docker cp "$work/unpacked/isthmus-playground" "$run-$app:/usr/local/bin" >/dev/null
  on "$app" systemd-run --quiet --uid nobody /usr/local/bin/isthmus-playground echo --port http=http:127.0.0.1:9080
done
all_are_ready
for cluster in east west; do
  eventually prints "^$cluster .* live " on east hubctl --operator /root/hub/operator.json clusters
done
eventually prints "$as_web" get web 127.0.0.1 15002 "http://$reviews:9080/" "$reviews:9080"

step "secrets are kept apart, and bad registrations refused"
prints 'Permission denied' on east runuser -u isthmus-gateway -- cat /var/lib/isthmus/agent/ca/ca.key
prints 'Permission denied' on east runuser -u isthmus-dns -- cat /etc/isthmus/gateway.json
prints 'Permission denied' on east runuser -u isthmus-agent -- cat /var/lib/isthmus-hub/tls/hub-ca.key
# The restarts below show that web-1 still has its secret.
refuses 'NAMESPACE/NAME' on east hubctl register ../web-1 --service-account web --agent localhost
refuses 'invalid host' on east hubctl register default/web-1 --service-account web --agent localhost:15012
refuses 'belongs to another user' on east hubctl register default/web-1 --service-account web --agent localhost

step "one command makes a machine a member, which survives a reboot and leaves"
read -ra join < <(on east hubctl --operator /root/hub/operator.json token create --cluster vm --machine --unrestricted)
on vm "${join[@]}" --systemd
on vm hubctl machine import reviews.default:9080 --local 8080
on vm hubctl machine export again.default:80 --local 8080 --protocol http --to-all
again=again.default.svc.clusterset.local
# From web to the machine, and from there to reviews.
passes_the_machine() { eventually prints spiffe://vm.demo/ns/default/sa/machine get web 127.0.0.1 15002 "http://$again/" "$again"; }
passes_the_machine
prints '^isthmus-machine$' on vm stat -c %U "/proc/$(property vm machine MainPID)"
docker restart --time 0 "$run-vm" >/dev/null
passes_the_machine
eventually on vm hubctl machine status
on vm hubctl machine leave
prints '^disabled$' property vm machine UnitFileState
prints '^inactive$' property vm machine ActiveState
[ -z "$(on vm ls -A /var/lib/isthmus/machine)" ] || fail "the machine has files after it has left"

step "capture, on both sides"
for pair in east:web west:reviews; do
  on "${pair#*:}" sh -c "echo nameserver ${address[${pair%:*}]} >/etc/resolv.conf"
  manual "${pair#*:}" "Enable traffic capture"
done
eventually prints "$as_web" get web "$reviews" 9080 /
prints 'dport.* 22\b' on web nft list table inet isthmus
on web sh -c 'echo CAPTURE_OPTIONS=--exclude-inbound-ports 22,9100 --exclude-outbound-ports 22 >/etc/isthmus/capture.env'
on web systemctl reload isthmus-capture
prints 'dport.* 9100\b' on web nft list table inet isthmus
on web systemctl stop isthmus-sidecar
prints 'Connection refused' get web "${address[reviews]}" 9080 /
on web systemctl start isthmus-sidecar

step "a reinstall restarts what runs, and only that"
invocations >"$work/before"
capture=$(property web capture InvocationID)
install_packages "${machines[@]}"
all_are_ready
invocations >"$work/after"
if grep -Fxf "$work/before" "$work/after"; then fail "a service was not restarted"; fi
prints "^$capture\$" property web capture InvocationID
eventually prints "$as_web" get web "$reviews" 9080 /
on west systemctl stop isthmus-dns
install_packages west
prints '^inactive$' property west dns ActiveState

step "removing and purging stop everything and keep the data"
keys() { on east sha256sum /var/lib/isthmus-hub/{hub.yaml,tls/hub-ca.key} /var/lib/isthmus/agent/ca/ca.key /etc/isthmus/{agent.yaml,gateway.json}; }
keys >"$work/keys"
for action in remove purge; do
  for machine in east web; do
    # shellcheck disable=SC2086 # a list of words
    on "$machine" dpkg "--$action" ${packages[$machine]} >/dev/null 2>"$work/last" || fail "dpkg --$action: $(<"$work/last")"
    left=$(on "$machine" systemctl list-units --no-legend 'isthmus-*')
    [ -z "$left" ] || fail "running or failed on $machine after $action: $left"
  done
  keys | diff "$work/keys" -
done
prints 'No such file' on web nft list table inet isthmus
[ -z "$(on east find /etc/systemd/system -name 'isthmus-*')" ] || fail "units are enabled after a purge"

step "with the data that stayed, the mesh comes back"
install_packages east web
on east systemctl start isthmus-{hub,agent,gateway,dns}
on web systemctl start isthmus-{sidecar,capture}
on west systemctl start isthmus-dns
all_are_ready
eventually prints "$as_web" get web "$reviews" 9080 /

passed=yes
step "passed"
