# Builds and tests the release files of every platform, and the manual. For a tag, it attaches them to that tag's release.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

env:
  RUSTUP_TOOLCHAIN: 1.95.0

jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        include:
          # The oldest runners, because a binary needs the glibc that it was built with.
          - { runner: ubuntu-22.04, script: release }
          - { runner: ubuntu-22.04-arm, script: release }
          - { runner: macos-15, script: release-macos }
          - { runner: macos-15-intel, script: release-macos }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - name: Compare the tag with the version
        if: github.ref_type == 'tag'
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - uses: actions/setup-python@v6
        with: { python-version: "3.12" }
      - uses: actions/setup-node@v5
        with: { node-version: 22 }
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - name: Test the system calls, and the storage and broker on them
        run: cargo test --locked -p headwater-runtime -p headwater-storage -p headwater-test-broker
      - run: packaging/${{ matrix.script }} files
      - name: Install and test the wheel
        run: conformance/scenarios/packages/languages wheel files
      - name: Install and test the npm packages
        run: conformance/scenarios/packages/languages npm files
      - name: Run the demo from the archive
        run: |
          tar -xzf files/*.tar.gz -C "$RUNNER_TEMP" --strip-components 1
          PATH="$RUNNER_TEMP/bin:$PATH" conformance/scenarios/packages/demo
      - uses: actions/upload-artifact@v4
        with:
          name: files-${{ matrix.runner }}
          path: files/headwater*
          if-no-files-found: error

  collect:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/download-artifact@v5
        with: { pattern: files-*, path: platforms }
      - name: Build the manual
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
          cargo install --locked mdbook --version 0.5.2
          HEADWATER_SOURCE_URL="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_SHA" packaging/manual_site.py site
      - name: Write the checksums
        run: |
          mkdir release && cd release
          # Every platform has a copy of the main npm package.
          for platform in ../platforms/*; do cp "$platform"/* .; done
          tar -czf headwater-manual.tar.gz -C ../site html
          sha256sum headwater* >SHA256SUMS
      - uses: actions/upload-artifact@v4
        with: { name: release, path: release }

  # Only this job can write to the repository, and it runs none of the project's code.
  publish:
    if: github.ref_type == 'tag'
    needs: collect
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v5
        with: { name: release, path: release }
      - name: Attach the files to the release
        run: |
          if gh release view "$GITHUB_REF_NAME" >/dev/null; then
            gh release upload "$GITHUB_REF_NAME" release/* --clobber
          else
            gh release create "$GITHUB_REF_NAME" release/* --verify-tag --title "Headwater ${GITHUB_REF_NAME#v}" \
              --notes "See the [changes]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/docs/reference/changes.md)."
          fi
