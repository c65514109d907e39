#!/usr/bin/env bash
# Makes an image of this machine's Cassandra, Redis and client libraries, with this directory at /scripts: image.sh TAG
set -euo pipefail
tag=${1:?"usage: image.sh TAG"}
cd "$(dirname "$0")/../../.."

# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh
require_tools cassandra database-clients java redis-server

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
java=$(dirname "$(readlink -f "$(command -v java)")")
python=$(readlink -f "$tools/database-clients/bin/python")
python_library=$("$python" -c 'import sysconfig; print(sysconfig.get_path("stdlib"))')

files=(/bin/sh /usr/bin/{bash,cat,dirname,env,getent,grep,redis-cli,redis-server,sleep} "$python")
files+=("$python_library" "${java%/*}"/{bin,conf,lib} "$tools"/{,bin/}{cassandra,database-clients})
mapfile -t binaries < <(find -L "${files[@]}" -type f \( -name '*.so' -o -executable \) 2>/dev/null)
# ldd fails for scripts, which need no libraries.
mapfile -t libraries < <({ ldd "${binaries[@]}" 2>/dev/null || true; } | grep -o '/[^ ]* (' | tr -d ' (' | xargs realpath -s | sort -u)

# Some links of the Java runtime lead to packages that are not installed.
find -L "${files[@]}" "${libraries[@]}" -type f -not -path '*/__pycache__/*' -not -path "$python_library/site-packages/*" |
  sort -u | tar --create --dereference --hard-dereference --files-from - 2>/dev/null | tar --extract --directory "$root"
cp --recursive multicluster-tests/scripts/clustered "$root/scripts"
mkdir -p "$root/etc"
# The loader finds libraries outside its own directories only through its cache.
cp /etc/ld.so.cache "$root/etc"
mkdir -m 1777 "$root/tmp"
echo 'root:x:0:0::/tmp:/bin/sh' >"$root/etc/passwd"

tar --create --directory "$root" . | docker import --change "ENV PATH=$tools/bin:$java:/usr/bin:/bin" - "$tag"
