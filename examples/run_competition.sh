#!/bin/sh
# run_competition.sh EXAMPLE [OPTION...]: the shared part of the competition examples' `run` scripts.
set -eu

name=${1:?usage: run_competition.sh EXAMPLE [OPTION...]}
shift
root=$(cd "$(dirname "$0")/.." && pwd)
example=$root/examples/$name
venv=$example/.venv

fail() {
    echo "error: $*" >&2
    exit 1
}

case ${1:-} in -h | --help)
    cat <<END
Usage: examples/$name/run [OPTION...]           run until Ctrl-C; options go to \`ganglion testnet up\`
       examples/$name/run --check [--dir DIR]   run until all trials are decided, and check the outcome

Needs Linux, bubblewrap and Python 3.11. The first run installs packages in examples/$name/.venv.

Environment:
  GANGLION_BINARY  the node (default: target/release/ganglion, then PATH, else built with cargo)
END
    exit
    ;;
esac

python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null ||
    fail "this needs Python 3.11 or later, as python3 on PATH"
command -v bwrap >/dev/null || fail "cannot find bubblewrap, the Linux sandbox for submissions. Install it with one of
  apt install bubblewrap
  conda install -c conda-forge bubblewrap"

built=$(cd "$root" && realpath -m "${CARGO_TARGET_DIR:-target}")/release/ganglion
if [ -n "${GANGLION_BINARY:-}" ]; then
    command -v "$GANGLION_BINARY" >/dev/null ||
        fail "GANGLION_BINARY is $GANGLION_BINARY, which is not an executable"
    binary=$(realpath "$(command -v "$GANGLION_BINARY")")
elif [ -x "$built" ]; then
    binary=$built
elif command -v ganglion >/dev/null; then
    binary=$(realpath "$(command -v ganglion)")
else
    command -v cargo >/dev/null ||
        fail "cannot find ganglion, or cargo to build it. Install Rust (https://rustup.rs), or set GANGLION_BINARY."
    echo "Setup: build ganglion" >&2
    (cd "$root" && cargo build --release --locked --bin ganglion)
    binary=$built
fi

# The SDK is installed as a copy, so a change to it needs a new installation too.
wanted=$(cat "$root"/examples/*/requirements.txt "$root"/sdk/python/ganglion_sdk/*.py | cksum)
if [ "$(cat "$venv/installed" 2>/dev/null)" != "$wanted $venv" ]; then
    echo "Setup: install packages in $venv" >&2
    python3 -m venv "$venv" >&2
    (cd "$root" && "$venv/bin/python" -m pip install --quiet --disable-pip-version-check \
        -r "$example/requirements.txt" >&2)
    echo "$wanted $venv" >"$venv/installed"
fi
export PATH="$venv/bin:$PATH"

if [ "${1:-}" = --check ]; then
    shift
    GANGLION=$binary exec python3 "$root/examples/check_competition.py" "$example" "$@"
fi
exec "$binary" testnet up "$example/testnet.toml" "$@"
