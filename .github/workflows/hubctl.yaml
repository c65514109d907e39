# Builds and checks hubctl for macOS and Windows. See docs/development/release.md#hosted-workflows.
name: hubctl

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {runner: macos-15, platform: darwin-arm64, program: hubctl}
          - {runner: macos-15-intel, platform: darwin-amd64, program: hubctl}
          - {runner: windows-2025, platform: windows-amd64, program: hubctl.exe}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - name: Default to the image of the release
        if: github.ref_type == 'tag'
        run: |
          repository=$(tr '[:upper:]' '[:lower:]' <<<"$GITHUB_REPOSITORY")
          version=${GITHUB_REF_NAME#v}
          echo "ISTHMUS_DEFAULT_IMAGE=ghcr.io/$repository:${version//+/_}" >>"$GITHUB_ENV"
      - run: rustup toolchain install
      - run: cargo build --locked --release --package hubctl
        env:
          # A laptop may lack the Visual C++ runtime.
          CARGO_TARGET_X86_64_PC_WINDOWS_MSVC_RUSTFLAGS: -Ctarget-feature=+crt-static
      - run: multicluster-tests/portable/smoke.sh target/release/${{ matrix.program }}
      - run: deploy/hubctl-archive.sh target/release/${{ matrix.program }} ${{ matrix.platform }} target/dist
      - uses: actions/upload-artifact@v4
        with:
          name: dist-${{ matrix.platform }}
          path: target/dist
