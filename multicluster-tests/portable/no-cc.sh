#!/bin/sh
# Stands in for a C compiler and an archiver in macos.sh, which never reads their output.
for argument; do
  case $argument in "$OUT_DIR"/*.o | "$OUT_DIR"/*.a) : >>"$argument" ;; esac
done
