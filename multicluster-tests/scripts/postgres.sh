#!/bin/sh
# postgres.sh <empty directory> <host> <port>: a new PostgreSQL database that trusts every client.
set -eu
for directory in /usr/lib/postgresql/*/bin; do PATH="$PATH:$directory"; done
# PostgreSQL does not run as root.
if [ "$(id -u)" = 0 ]; then
  chown nobody "$1"
  unprivileged="setpriv --reuid=nobody --regid=$(id -g nobody) --clear-groups"
else
  unprivileged=
fi
cd "$1"
$unprivileged initdb --pgdata data --username test --auth trust --no-sync --no-locale
printf 'host %s all all trust\n' all replication >> data/pg_hba.conf
exec $unprivileged postgres -D data -h "$2" -p "$3" -k '' -F
