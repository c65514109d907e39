#!/bin/sh
# Enables and starts nothing. What runs gets the new program.
set -e
[ "$1" = configure ] || exit 0
units="@UNITS@"

systemd-sysusers @PACKAGE@.conf
if [ -e /usr/lib/tmpfiles.d/@PACKAGE@.conf ]; then
  systemd-tmpfiles --create @PACKAGE@.conf
fi

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload || true
[ -n "${2:-}" ] || exit 0
for unit in $units; do
  # Capture is reloaded, in one transaction: during a restart connections would pass the sidecar by.
  deb-systemd-invoke try-reload-or-restart "$unit" || true
done
