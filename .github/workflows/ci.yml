name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # The quick tier, and beside it the shards that need no release build.
  check:
    strategy:
      fail-fast: false
      matrix:
        shard: ["", live, python, explorer]
    name: ${{ matrix.shard || 'quick' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      RUSTUP_TOOLCHAIN: "1.100"
      # Ubuntu's own Chromium is a snap.
      CHROMIUM: /usr/bin/google-chrome
      SHARD: ${{ matrix.shard }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: .ci/run ${SHARD:+shard "$SHARD"}
