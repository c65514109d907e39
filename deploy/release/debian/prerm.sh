#!/bin/sh
# During an upgrade the old programs go on until postinst restarts them.
set -e
units="@UNITS@"

if [ "$1" = remove ] && [ -d /run/systemd/system ]; then
  # shellcheck disable=SC2086 # a list of words
  deb-systemd-invoke stop $units || true
fi
