#!/bin/sh
# Data, configuration and users stay even after a purge: the data has keys that nothing can replace.
set -e
units="@UNITS@"

if [ "$1" = purge ]; then
  for unit in $units; do
    rm -f "/etc/systemd/system/multi-user.target.wants/$unit"
  done
fi
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
fi
