#!/usr/bin/env bash
# The Debian packages, for deploy/release.sh: debs.sh VERSION PROGRAMS COMPRESSION WORK OUTPUT
#
# PROGRAMS has the stripped programs, LICENSE and THIRD-PARTY-NOTICES. WORK is a directory that does not exist yet.
set -euo pipefail
umask 022
here=$(cd "$(dirname "$0")" && pwd)
# For dpkg 1.0.0~rc.1 is before 1.0.0, and 1.0.0-rc.1 after it.
version=${1/-/\~} programs=$2 compression=$3 work=$4 output=$5
architecture=$(dpkg --print-architecture)

# dpkg-shlibdeps runs only beside this file.
mkdir -p "$work/debian"
: >"$work/debian/control"
cd "$work"

# service PACKAGE NAME: a program with its unit.
service() {
  install -D -t "$1/usr/bin" "$programs/$2"
  unit "$1" "$2"
}

# unit PACKAGE NAME: a unit, its user, and what all units share.
unit() {
  install -D -m 644 -t "$1/usr/lib/systemd/system" "$here/systemd/$2.service"
  install -D -m 644 -t "$1/usr/lib/systemd/system/$2.service.d" "$here/systemd/10-sandbox.conf"
  mkdir -p "$1/usr/lib/sysusers.d"
  echo "u $2 - \"Isthmus ${2#isthmus-}\"" >>"$1/usr/lib/sysusers.d/$1.conf"
}

# build PACKAGE: adds licences, control files and scripts to the directory of that name, and packs it.
build() {
  local package=$1 binaries libraries size units script
  install -D -m 644 "$programs/LICENSE" "$package/usr/share/doc/$package/copyright"
  gzip -9 --no-name <"$programs/THIRD-PARTY-NOTICES" >"$package/usr/share/doc/$package/THIRD-PARTY-NOTICES.gz"
  mkdir "$package/DEBIAN"
  mapfile -t binaries < <(find "$package/usr/bin" -type f | sort)
  libraries=$(dpkg-shlibdeps -O "${binaries[@]}")
  size=$(find "$package" -type f -printf '%s\n' | awk '{ sum += int(($1 + 1023) / 1024) } END { print sum }')

  (cd "$package" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$package/DEBIAN/md5sums"
  {
    printf '%s\n' "Package: $package" "Version: $version" "Architecture: $architecture" "Maintainer: The Isthmus project" \
      "Installed-Size: $size" "Section: net" "Priority: optional"
    sed "s/@LIBRARIES@/${libraries#shlibs:Depends=}/" "$here/debian/$package.control"
  } >"$package/DEBIAN/control"
  if [ -d "$package/usr/lib/systemd/system" ]; then
    units=$(cd "$package/usr/lib/systemd/system" && echo *.service)
    for script in postinst prerm postrm; do
      sed "s/@PACKAGE@/$package/; s/@UNITS@/$units/" "$here/debian/$script.sh" >"$package/DEBIAN/$script"
      chmod 755 "$package/DEBIAN/$script"
    done
  fi
  find "$package" -type d -exec chmod u=rwx,go=rx,a-s {} +
  find "$package" -exec touch --date="@$SOURCE_DATE_EPOCH" {} +
  dpkg-deb --root-owner-group "-Z$compression" --build "$package" "$output/${package}_${version}_$architecture.deb" >/dev/null
}

install -D -t hubctl/usr/bin "$programs/hubctl"
mkdir -p hubctl/usr/share/bash-completion/completions
"$programs/hubctl" completions bash >hubctl/usr/share/bash-completion/completions/hubctl
build hubctl

service isthmus-hub isthmus-hub
build isthmus-hub

for role in agent gateway dns sidecar; do
  service isthmus "isthmus-$role"
done
unit isthmus isthmus-machine
install -m 644 -t isthmus/usr/lib/systemd/system "$here/systemd/isthmus-capture.service"
install -D -m 644 "$here/systemd/tmpfiles.conf" isthmus/usr/lib/tmpfiles.d/isthmus.conf
mkdir -p isthmus/etc/isthmus/manifests
build isthmus
