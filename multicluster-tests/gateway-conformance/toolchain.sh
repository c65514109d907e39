# shellcheck shell=bash
# The suite needs a newer Go than the other tests. The go command downloads it.
export GOTOOLCHAIN=go1.27.3
