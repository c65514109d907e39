#!/usr/bin/env bash
# isthmus-register: writes both halves of a proxy's registration, in the formats of `identity::bootstrap`.
set -euo pipefail
umask 077
export LC_ALL=C

usage() {
  cat <<'END'
Register a proxy with the agent of this machine, and write its credential. An earlier one of the workload becomes invalid.

Usage: isthmus-register NAMESPACE/NAME --service-account NAME --agent HOST --out FILE [OPTIONS]

  --service-account NAME  of its identity; gateway for an east-west gateway and dns for the DNS shim, both in isthmus-system
  --agent HOST            where the proxy reaches the agent; an IPv6 address in brackets
  --out FILE              the credential
  --group GROUP           who may read it beside you, such as isthmus-gateway
  --label KEY=VALUE       a label of the workload, by which policies select it; may be repeated
  --ca-port PORT          of the agent's listen.ca [default: 15012]
  --discovery-port PORT   of the agent's listen.discovery [default: 15010]
  --data DIR              the agent's data directory [default: /var/lib/isthmus/agent]
END
}

fail() {
  printf 'error: %s\nhint: %s\n' "$1" "${2:-see isthmus-register --help}" >&2
  exit 1
}

workload='' account='' agent='' out='' group='' labels='' ca_port=15012 discovery_port=15010 data=/var/lib/isthmus/agent
while [ $# -gt 0 ]; do
  case $1 in
    -h | --help) usage && exit ;;
    --service-account | --agent | --out | --group | --label | --ca-port | --discovery-port | --data)
      [[ -n ${2:-} && $2 != --* ]] || fail "$1 needs a value"
      case $1 in
        --service-account) account=$2 ;;
        --agent) agent=$2 ;;
        --out) out=$2 ;;
        --group) group=$2 ;;
        --ca-port) ca_port=$2 ;;
        --discovery-port) discovery_port=$2 ;;
        --data) data=$2 ;;
        --label)
          [[ $2 =~ ^([A-Za-z0-9./_-]+)=([A-Za-z0-9._-]*)$ ]] || fail "--label $2 is not a label" "write it as app=web"
          labels+="${labels:+, }\"${BASH_REMATCH[1]}\": \"${BASH_REMATCH[2]}\""
          ;;
      esac
      shift
      ;;
    -*) fail "unknown option $1" ;;
    *)
      [ -z "$workload" ] || fail "there are two workloads, $workload and $1"
      workload=$1
      ;;
  esac
  shift
done

# No text that passes these checks needs escaping in JSON.
name='[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?'
names="a name has 1 to 63 of a-z, 0-9 and -, and no - at its ends"
[[ -n $workload && -n $account && -n $agent && -n $out ]] || fail "the workload, --service-account, --agent and --out are required"
[[ $workload =~ ^$name/$name$ ]] || fail "$workload is not NAMESPACE/NAME" "$names"
[[ $account =~ ^$name$ ]] || fail "--service-account $account is not a name" "$names"
[[ $agent =~ ^([A-Za-z0-9.-]+|\[[0-9A-Fa-f:.]+\])$ ]] || fail "--agent $agent is not a host" "give no port, and an IPv6 address in brackets"
for port in "$ca_port" "$discovery_port"; do
  [[ $port =~ ^[1-9][0-9]{0,4}$ && $port -le 65535 ]] || fail "$port is not a port" "give a number from 1 to 65535"
done
[ -z "$group" ] || getent group "$group" >/dev/null || fail "there is no group $group" "each unit has a group of its name, such as isthmus-dns"
[[ ! -e $out || -f $out ]] || fail "--out $out is not a file" "name the credential itself"
[[ -r $data/hub.json && -r $data/ca/ca.crt ]] || fail "cannot read hub.json and ca/ca.crt in $data" "run this as root, after \`hubctl join-cluster\`"

# The agent must be able to read what is written, and root must not follow links that the agent could make.
as_agent=()
[ "$EUID" != 0 ] || as_agent=(setpriv --reuid "$(stat -Lc %u "$data")" --regid "$(stat -Lc %g "$data")" --clear-groups --)
membership() { "${as_agent[@]}" sed -En "s/^  \"$1\": \"([a-z0-9._-]+)\",?\$/\1/p" "$data/hub.json"; }
cluster=$(membership cluster)
trust_domain=$(membership trust_domain)
[[ -n $cluster && -n $trust_domain ]] || fail "$data/hub.json has no cluster or no trust_domain" "it must be as \`hubctl join-cluster\` wrote it"
roots=$("${as_agent[@]}" cat "$data/ca/ca.crt" | tr -cd 'A-Za-z0-9+/= \n-')
secret=$(head -c 32 /dev/urandom | basenc --base64url | tr -d =)
hash=$(printf %s "$secret" | sha256sum)

credential=$(mktemp -- "$out.XXXXXX" 2>/dev/null) || fail "cannot write $out" "its directory must exist, and be yours to write"
trap 'rm -f -- "$credential"' EXIT
cat >"$credential" <<END
{
  "workload": "$workload",
  "secret": "$secret",
  "cluster": "$cluster",
  "trust_domain": "$trust_domain",
  "roots_pem": "${roots//$'\n'/\\n}\\n",
  "ca_addresses": ["$agent:$ca_port"],
  "discovery_addresses": ["$agent:$discovery_port"]
}
END
if [ -n "$group" ]; then
  chgrp -- "$group" "$credential"
  chmod 640 -- "$credential"
fi
sync -- "$credential"

# shellcheck disable=SC2016 # the inner shell expands them
"${as_agent[@]}" sh -ec 'mkdir -p "$1"; new=$(mktemp "$1/.XXXXXX"); cat >"$new"; sync "$new"; mv "$new" "$1/$2"' \
  sh "$data/bootstrap" "${workload/\//.}.json" <<END
{
  "workload": "$workload",
  "secret_sha256": "${hash%% *}",
  "namespace": "${workload%/*}",
  "service_account": "$account",
  "labels": {$labels}
}
END
mv -- "$credential" "$out"
echo "$workload is registered in $cluster; its credential is $out" >&2
