#!/bin/sh
# Builds the wheels ganglion-sdk and ganglion-node.
set -eu

usage() {
  cat <<'END'
Usage: scripts/wheels.sh [OUT]

Builds the wheels ganglion-sdk and ganglion-node into OUT (default: dist).
Runs `cargo build --release --locked --bin ganglion`, which compiles nothing if that build is
up to date.

Environment:
  GANGLION_BINARY   pack this executable and do not run cargo
  CARGO_TARGET_DIR  cargo's target directory
  PYTHON            Python 3.10 or later, with pip (default: python3)
END
}

case ${1:-} in
  -h | --help) usage; exit 0 ;;
  -*) usage >&2; exit 2 ;;
esac
[ $# -le 1 ] || { usage >&2; exit 2; }

fail() { echo "error: $1" >&2; exit 1; }
absolute() { case $2 in /*) echo "$2" ;; *) echo "$1/$2" ;; esac; }

root=$(cd "$(dirname "$0")/.." && pwd)
out=${1:-dist}
python=${PYTHON:-python3}
"$python" -m pip --version >/dev/null || fail "$python with pip is required; set PYTHON to another interpreter"

if [ -n "${GANGLION_BINARY:-}" ]; then
  binary=$(absolute "$PWD" "$GANGLION_BINARY")
else
  command -v cargo >/dev/null || fail "cargo not found: install Rust, or set GANGLION_BINARY"
  (cd "$root" && cargo build --release --locked --bin ganglion)
  binary=$(absolute "$root" "${CARGO_TARGET_DIR:-target}")/release/ganglion
fi
if [ ! -f "$binary" ] || [ ! -x "$binary" ]; then
  fail "$binary is not an executable; set GANGLION_BINARY to one"
fi

built=$(mktemp -d)
trap 'rm -rf "$built"' EXIT
echo "packing $binary and the SDK" >&2
GANGLION_BINARY=$binary "$python" -m pip wheel --quiet --disable-pip-version-check --no-deps \
  --wheel-dir "$built" "$root/sdk/python" "$root/sdk/python/ganglion-node"

[ -d "$out" ] || { mkdir -p "$out" && echo '*' >"$out/.gitignore"; }
# Wheels of earlier builds would make `pip install OUT/*.whl` ambiguous.
rm -f "$out"/ganglion_sdk-*.whl "$out"/ganglion_node-*.whl
for wheel in "$built"/*.whl; do
  mv "$wheel" "$out/"
  echo "$out/${wheel##*/}"
done
