# Runs .ci/run. See docs/development/release.md#hosted-workflows.
name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - name: Free disk space and raise limits for the build and two kind clusters
        run: |
          sudo rm -rf /usr/local/lib/android /usr/share/dotnet
          sudo sysctl fs.inotify.max_user_instances=512 fs.inotify.max_user_watches=524288
      - run: rustup toolchain install
      # The tests create network namespaces, so they need root.
      - run: sudo env "PATH=$PATH" "RUSTUP_HOME=$(rustup show home)" .ci/run
