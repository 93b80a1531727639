# shellcheck shell=bash
# Settings and helpers for the steps of .ci/run.

# One target directory for all steps, so that a dependency is built once per profile.
CARGO_TARGET_DIR=$(realpath --canonicalize-missing "${CARGO_TARGET_DIR:-target}")
export CARGO_TARGET_DIR
export CARGO_TERM_COLOR=never
# A cold build gains nothing from incremental compilation, which doubles the directory's size.
export CARGO_INCREMENTAL=0
export RUST_BACKTRACE=1
export PIP_DISABLE_PIP_VERSION_CHECK=1
export CLIPPY_ARGS=-Dwarnings

readonly OUT="$CARGO_TARGET_DIR/ci"
# The environment of the end-to-end tests, unless a step needs further packages.
readonly TESTS_PYTHON="$OUT/python-tests"
# Debug builds compile our crates with clippy, so the tests run what was linted. `cargo clippy`
# would check all dependencies a second time.
# shellcheck disable=SC2034  # used by the steps
readonly CLIPPY=(--config 'build.rustc-workspace-wrapper="clippy-driver"')

timings=()
skipped=()
current=""
began=0
background=""
lanes=()
scratch=""
binary=""
environment=""
apt_updated=""

# Prints a command and runs it.
run() {
    printf '+ %s\n' "$*"
    "$@"
}

fail() {
    echo "error: $*" >&2
    exit 1
}

# skip WHAT HOW_TO_GET_IT: notes a check that cannot run here. `finish` lists each one once.
skip() {
    local note="$1: $2" known
    echo "skipped $note"
    for known in "${skipped[@]}"; do
        [[ $known != "$note" ]] || return 0
    done
    skipped+=("$note")
}

timing() {
    printf '%4d:%02d  %s' $(($1 / 60)) $(($1 % 60)) "$2"
}

step() {
    current=$1
    began=$SECONDS
    printf '\n== %s\n' "$current"
    "step_$current"
    timings+=("$(timing $((SECONDS - began)) "$current")")
    current=""
}

# lane FILE STEPS: runs steps in a subshell, and leaves their times and skipped checks beside FILE.
lane() {
    lane_file=$1
    timings=() skipped=() lanes=() background="" scratch=""
    trap 'clean_up
        printf "%s\n" "${timings[@]}" >"$lane_file.timings"
        printf "%s\n" "${skipped[@]}" >"$lane_file.skipped"' EXIT
    stage "$2"
}

# stage "STEP... | STEP...": runs each lane's steps in order, and the lanes at the same time.
stage() {
    local parts name at note failed=()
    if [[ $1 != *"|"* ]]; then
        for name in $1; do
            step "$name"
        done
        return
    fi

    printf '\n== %s (output in %s)\n' "$1" "$OUT/lane-*.log"
    IFS="|" read -ra parts <<<"$1"
    rm -f "$OUT"/lane-*
    # Each in its own process group, so that it can be ended and does not ignore SIGINT.
    set -m
    for at in "${!parts[@]}"; do
        (lane "$OUT/lane-$at" "${parts[at]}") >"$OUT/lane-$at.log" 2>&1 </dev/null &
        lanes[at]=$!
    done
    set +m

    for at in "${!parts[@]}"; do
        if wait "${lanes[at]}"; then
            cat "$OUT/lane-$at.log"
        else
            failed+=("$OUT/lane-$at.log")
        fi
        unset "lanes[at]"
        mapfile -t -O "${#timings[@]}" timings <"$OUT/lane-$at.timings"
        while read -r note; do
            [[ -z $note ]] || skipped+=("$note")
        done <"$OUT/lane-$at.skipped"
    done
    # Failures come last, where a reader looks first.
    if ((${#failed[@]} > 0)); then
        cat "${failed[@]}"
        exit 1
    fi
}

clean_up() {
    local group
    for group in $background "${lanes[@]}"; do
        # A lane's `timeout` has a group of its own, and passes the signal on to it.
        pkill --parent "$group" 2>/dev/null || true
        kill -- "-$group" 2>/dev/null || true
    done
    [[ -z $scratch ]] || rm -rf "$scratch"
    [[ -z $current ]] || timings+=("$(timing $((SECONDS - began)) "$current (failed)")")
}

# Runs at exit: cleans up and prints the time of each step and the skipped checks.
finish() {
    local code=$?
    clean_up
    printf '%s\n' '' 'minutes  step' "${timings[@]}" "$(timing "$SECONDS" total)"
    printf '%7s  in the target directory\n' "$(du -sh "$CARGO_TARGET_DIR" 2>/dev/null | cut -f1)"
    if ((${#skipped[@]} > 0)); then
        printf '\nskipped:\n'
        printf '  %s\n' "${skipped[@]}"
    fi
    ((code == 0)) || printf 'FAILED%s\n' "${current:+ in step \"$current\"}"
    exit "$code"
}

apt_install() {
    # Apt fails instead of waiting for another lane.
    local apt=(flock "$OUT/apt.lock" apt-get -o Acquire::Retries=3)
    [[ -n $apt_updated ]] || run "${apt[@]}" update
    apt_updated=yes
    run env DEBIAN_FRONTEND=noninteractive "${apt[@]}" install --yes --no-install-recommends "$@"
}

# need PROGRAM PACKAGE: installs a Debian package if the program is missing.
need() {
    command -v "$1" >/dev/null || [[ -x /usr/sbin/$1 ]] || apt_install "$2"
}

# from_conda PROGRAM PACKAGE...: installs packages from conda-forge, once, and adds them to PATH.
from_conda() {
    local dir="$OUT/conda-$1"
    if [[ ! -e $dir/installed ]]; then
        command -v micromamba >/dev/null ||
            fail "cannot install $2: install micromamba, or put $1 on PATH"
        rm -rf "$dir"
        run micromamba create --yes --quiet --prefix "$dir" --channel conda-forge "${@:2}"
        touch "$dir/installed"
    fi
    PATH="$dir/bin:$PATH"
}

# can_have PROGRAM: whether the program is on PATH, or from_conda can install it.
can_have() {
    command -v "$1" >/dev/null || command -v micromamba >/dev/null
}

# Creates a virtual environment, unless it exists.
venv() {
    [[ ! -x $1/bin/pip ]] || return 0
    python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv
    run python3 -m venv "$1"
}

# Sets `binary` to the one build that all steps share.
need_binary() {
    [[ -z $binary ]] || return 0
    if [[ -n ${GANGLION_BINARY:-} ]]; then
        binary=$(realpath "$GANGLION_BINARY")
        [[ -x $binary ]] || fail "GANGLION_BINARY is not an executable: $GANGLION_BINARY"
    elif [[ ${profile:-} == debug ]]; then
        run cargo build --features dev --bin ganglion "${CLIPPY[@]}"
        binary=$CARGO_TARGET_DIR/debug/ganglion
    else
        run cargo build --release --locked --bin ganglion
        binary=$CARGO_TARGET_DIR/release/ganglion
    fi
}

# Sets `scratch` to an empty directory outside the checkout.
new_scratch() {
    [[ -z $scratch ]] || rm -rf "$scratch"
    scratch=$(mktemp -d)
}

# Runs a command with a time limit in seconds, so that a hang fails its step.
limited() {
    local seconds=$1
    shift
    printf '+ %s\n' "$*" >&2
    timeout --kill-after=30 "$seconds" "$@" </dev/null
}

# noting_skips COMMAND...: runs a command that runs pytest, and notes each test that it skipped.
noting_skips() {
    local report="$OUT/$current.xml" notes what why
    rm -f "$report"
    PYTEST_ADDOPTS="--junitxml=$(printf %q "$report")" "$@" || return
    notes=$(python3 .ci/skipped.py "$report") || return
    while IFS=$'\t' read -r what why; do
        [[ -z $what ]] || skip "$what" "$why"
    done <<<"$notes"
}

# need_pytest [ENVIRONMENT [REQUIREMENTS]]: installs what the end-to-end tests need.
need_pytest() {
    local dir=${1:-$TESTS_PYTHON}
    venv "$dir"
    run "$dir/bin/pip" install --quiet -r "${2:-tests/requirements.txt}"
}

# end_to_end SECONDS ARGUMENT...: runs tests in tests/ with `binary`, and shows their progress.
# A step may set `environment` to its own virtual environment, or `binary` to another executable.
end_to_end() {
    local dir=${environment:-$TESTS_PYTHON}
    need_binary
    need_pytest "$dir"
    noting_skips limited "$1" env GANGLION_BINARY="$binary" "$dir/bin/python" -m pytest -sv -m "not extra" "${@:2}"
}

# Prints the end of each node's log in a testnet directory, and fails.
testnet_failed() {
    python3 -m tests.harness logs "$1" >&2
    fail "the testnet in $1 failed"
}

# require_verdict DIR EXIT_CODE: fails unless the code and the report DIR.json say that the testnet passed.
require_verdict() {
    if (($2 != 0)) || ! python3 -c 'import json, sys; sys.exit(not json.load(sys.stdin)["held"])' <"$1.json"; then
        cat "$1.json"
        testnet_failed "$1"
    fi
    echo "passed; the report is $1.json"
}

# testnet NAME ARGUMENT...: runs a testnet to its end and checks its verdict.
testnet() {
    rm -rf "${OUT:?}/$1"
    run env GANGLION_BINARY="$binary" python3 -m tests.harness check "$OUT/$1" "${@:2}"
}

# competition EXAMPLE: runs an example competition with its own script, and checks the outcome.
competition() {
    need_binary
    need bwrap bubblewrap
    python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv
    rm -rf "${OUT:?}/$1"
    limited 1800 env GANGLION_BINARY="$binary" "examples/$1/run" --check --dir "$OUT/$1" ||
        testnet_failed "$OUT/$1"
}
