#!/usr/bin/env bash
# Makes an image of this machine's PostgreSQL and etcd, so that nothing is pulled: database-image.sh TAG
set -euo pipefail
tag=${1:?"usage: database-image.sh TAG"}

postgres=$(find /usr/lib/postgresql -mindepth 1 -maxdepth 1 2>/dev/null | sort -V | tail -n 1) || true
if [[ ! -x $postgres/bin/postgres || ! -x /usr/bin/etcd || ! -x /usr/bin/etcdctl ]]; then
  printf 'error: PostgreSQL or etcd is missing\nhint: run multicluster-tests/install-tools.sh postgresql etcd etcdctl\n' >&2
  exit 1
fi

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
programs=(/bin/{sh,sleep} /usr/bin/{etcd,etcdctl} "$postgres"/bin/{postgres,initdb,psql,pgbench,pg_basebackup})
programs+=("$postgres"/lib/{plpgsql,dict_snowball,libpqwalreceiver}.so)
mapfile -t libraries < <(ldd "${programs[@]}" | grep -o '/[^ ]* (' | tr -d ' (' | sort -u)
cp --recursive --dereference --parents "${programs[@]}" "${libraries[@]}" "/usr/share/postgresql/${postgres##*/}" "$root"
mkdir -p "$root"/{etc,usr/share/zoneinfo}
# The loader finds libraries outside its own directories, such as those of a newer GCC, only through its cache.
cp /etc/ld.so.cache "$root/etc"
mkdir -m 1777 "$root/tmp"
printf '%s\n' root:x:0:0::/:/bin/sh postgres:x:1000:1000::/tmp:/bin/sh >"$root/etc/passwd"
chmod -R a+rX "$root"
tar --create --directory "$root" . | docker import --change "ENV PATH=$postgres/bin:/usr/bin:/bin" - "$tag"
