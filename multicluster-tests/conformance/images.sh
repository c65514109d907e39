#!/usr/bin/env bash
# Builds images under the two names that the suite's pods have, with the programs that it calls: images.sh BASE
#
# The programs are those of this machine, with their libraries, so that nothing is pulled. BASE needs a shell and this
# machine's C library.
set -euo pipefail
base=${1:?"usage: images.sh BASE"}

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
mkdir "$context/bin" "$context/lib"
for program in socat:socat nc.openbsd:nc nslookup:nslookup; do
  cp -L "$(command -v "${program%:*}")" "$context/bin/${program#*:}"
done
ldd "$context"/bin/* | awk '$2 == "=>" && $1 !~ /^lib(c|m)\.so/ {print $3}' | sort -u | xargs cp -L -t "$context/lib"

docker build --quiet --tag alpine/socat:1.7.4.4 --tag nicolaka/netshoot:v0.15 --file - "$context" <<END
FROM $base
COPY bin/ /opt/tools/bin/
COPY lib/ /opt/tools/lib/
ENV PATH=/opt/tools/bin:/usr/sbin:/usr/bin:/sbin:/bin LD_LIBRARY_PATH=/opt/tools/lib
END
