# Tests every pull request and every push to main. The weekly run only looks for new security advisories.
name: CI

on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "17 5 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

env:
  # A rust-toolchain.toml would make rustup download this version on every machine that has only `stable`.
  RUSTUP_TOOLCHAIN: 1.95.0

jobs:
  test:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        shard: [1/6, 2/6, 3/6, 4/6, 5/6, 6/6]
    env:
      HEADWATER_TEST_SHARD: ${{ matrix.shard }}
    container:
      # The suites install Debian 12's packages. They create user, mount and network namespaces, and leave it to init to reap killed servers.
      image: rust:1.95.0-bookworm
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@v5
        # Compatibility checks read the commits of earlier releases.
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: actions/setup-go@v6
        with: { go-version: "1.26.8", cache: false }
      - uses: actions/setup-node@v5
        with: { node-version: 22 }
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none, micromamba-binary-path: /usr/local/bin/micromamba }
      - name: Prepare the container
        run: |
          # The checkout belongs to the runner's user, and the container runs as root.
          git config --system safe.directory '*'
          rustup component add clippy rustfmt
          apt-get update
          apt-get install -y --no-install-recommends iproute2 python3-pip python3-venv
          unshare --user --map-root-user --net true
      - run: .ci/run

  # `.ci/run` builds the whole workspace with all connectors, whereas `cargo install` and `./test` use the default features.
  default-features:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: cargo check --locked --no-default-features
      - run: ./test

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: conformance/lib/install deny
      - run: ~/.cache/headwater/cargo-tools/bin/cargo-deny --workspace --locked check advisories
