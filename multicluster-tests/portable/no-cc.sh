#!/bin/sh
# Stands in for a C compiler and an archiver in cross-check.sh, which never reads their output.
for argument; do
  case $argument in
    -Fo*) : >>"${argument#-Fo}" ;;
    -out:*) : >>"${argument#-out:}" ;;
    "$OUT_DIR"/*.o | "$OUT_DIR"/*.a) : >>"$argument" ;;
  esac
done
