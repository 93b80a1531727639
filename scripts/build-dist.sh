#!/usr/bin/env bash
# Builds the executable that is published.
set -euo pipefail

# RHEL 8 and Debian 10 have this version, and wheels call it manylinux_2_28.
readonly GLIBC=2.28

usage() {
    cat <<END
Usage: scripts/build-dist.sh [x86_64|aarch64] [CARGO-OPTION...]

Builds ganglion for Linux with glibc $GLIBC or later, and prints the executable's path. The default
architecture is this machine's; the other needs \`rustup target add ARCH-unknown-linux-gnu\`.
Installs cargo-zigbuild and Zig from PyPI into the target directory.

Environment:
  GANGLION_FEATURES cargo features (default: chains); empty for a build without chain support
  GANGLION_PROFILE  cargo profile: dist (the default, stripped) or release
  CARGO_TARGET_DIR  cargo's target directory
  PYTHON            the interpreter (default: python3)
END
}

architecture=${1:-$(uname -m)}
case $architecture in
    x86_64 | aarch64) ;;
    -h | --help) usage && exit ;;
    *) usage >&2 && exit 2 ;;
esac

cd "$(dirname "$0")/.."
target=$architecture-unknown-linux-gnu
profile=${GANGLION_PROFILE:-dist}
out=$(realpath --canonicalize-missing "${CARGO_TARGET_DIR:-target}")

[[ -x $out/zigbuild/bin/pip ]] || "${PYTHON:-python3}" -m venv "$out/zigbuild" >&2
"$out/zigbuild/bin/pip" install --quiet --disable-pip-version-check cargo-zigbuild==0.24.1 ziglang==0.15.2 >&2
PATH=$out/zigbuild/bin:$PATH cargo-zigbuild zigbuild --locked --bin ganglion --target "$target.$GLIBC" \
    --target-dir "$out" --profile "$profile" --features "${GANGLION_FEATURES-chains}" "${@:2}" >&2
echo "$out/$target/$profile/ganglion"
