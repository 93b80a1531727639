name: Release files

# Builds and tests the files of a release, and attaches them to the run. It publishes nothing.
on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  package:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { arch: x86_64, runner: ubuntu-24.04 }
          - { arch: aarch64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    # An executable needs the glibc that it was built with, so that must not follow the runners.
    container: rust:1.95-bookworm
    timeout-minutes: 90
    env:
      RUSTUP_TOOLCHAIN: "1.95"
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Install Python, and trust the checkout
        run: |
          apt-get update && apt-get install --yes python3-venv
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - name: Build with chain support
        run: cargo build --profile dist --locked --bin ganglion --features chains
      - name: Check that Yuma Consensus gives the expected bits on this processor
        run: cargo test --locked --package ganglion-consensus yuma
      - name: Package, and run a subnet from the wheel and from the tarball
        run: GANGLION_BINARY=target/dist/ganglion .ci/run package
      - uses: actions/upload-artifact@v4
        with:
          name: ganglion-linux-${{ matrix.arch }}
          path: target/ci/package
          if-no-files-found: error
