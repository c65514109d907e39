# Publishes a tag, for the repository in which it runs. See docs/development/release.md#hosted-workflows.
name: Release

on:
  push:
    tags: ["v[0-9]*"]
  # A dry run, which builds everything and publishes nothing.
  workflow_dispatch:

permissions:
  contents: read

concurrency: release-${{ github.ref }}

jobs:
  test:
    uses: ./.github/workflows/test.yaml

  advisories:
    uses: ./.github/workflows/advisories.yaml

  hubctl:
    uses: ./.github/workflows/hubctl.yaml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check the tag
        if: github.ref_type == 'tag'
        run: |
          version=${GITHUB_REF_NAME#v}
          if ! grep -qFx "version = \"$version\"" Cargo.toml || ! grep -qx "## $version ([0-9-]*)" CHANGELOG.md; then
            echo "error: $version is not the version in Cargo.toml, or has no date in CHANGELOG.md" >&2
            echo "hint: follow the checklist in docs/development/release.md" >&2
            exit 1
          fi
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - name: Free disk space and install the cross tools
        run: |
          sudo rm -rf /usr/local/lib/android /usr/share/dotnet
          sudo apt-get update
          sudo apt-get install -y crossbuild-essential-arm64 qemu-user-static
          rustup toolchain install
          rustup target add aarch64-unknown-linux-gnu
      # The binaries need the builder's glibc or newer. Image names must be lower-case.
      - run: deploy/release.sh --builder debian:12 --repository "ghcr.io/${GITHUB_REPOSITORY,,}"
      - run: deploy/release/start-image.sh target/dist
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: target/dist

  # A separate job, so that the build scripts of dependencies have no credentials to push or sign.
  publish:
    if: github.event_name == 'push'
    needs: [test, advisories, hubctl, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/download-artifact@v5
        with:
          pattern: dist*
          merge-multiple: true
          path: dist
      - run: cd dist && sha256sum hubctl-*.tar.gz >>SHA256SUMS
      - name: Push, sign and create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          multicluster-tests/install-tools.sh helm cosign
          . multicluster-tests/tools.sh
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          deploy/publish.sh --keyless dist >published
          {
            echo "Read the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md) before you upgrade."
            printf '\nSigned image and charts:\n\n'
            sed 's/^/    /' published
          } >notes.md
          options=(--verify-tag --notes-file notes.md)
          [[ $GITHUB_REF_NAME != *-* ]] || options+=(--prerelease)
          gh release create "$GITHUB_REF_NAME" "${options[@]}" dist/*
