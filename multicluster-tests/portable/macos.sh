#!/usr/bin/env bash
# Runs Clippy on hubctl for macOS. It links nothing and compiles no C, so it needs no SDK.
set -euo pipefail
cd "$(dirname "$0")/../.."

target=aarch64-apple-darwin
# shellcheck source=multicluster-tests/tools.sh
. multicluster-tests/tools.sh
require_rust_target $target
# The build scripts of AWS-LC and ring still run, and select their bindings. Their C compiler writes empty files.
compiler=$PWD/multicluster-tests/portable/no-cc.sh
TARGET_CC=$compiler TARGET_AR=$compiler SDKROOT=/ cargo clippy --quiet --locked --package hubctl --target $target -- -D warnings
