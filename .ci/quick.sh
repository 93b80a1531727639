# shellcheck shell=bash disable=SC2154,SC2119,SC2120  # shares variables and functions with the other files
# Steps that need no release build: the quick tier, and one test of each feature that users see.

readonly TOOLS="$OUT/python-tools"

# Fails if Cargo.lock does not match the manifests, and keeps download time out of the build steps.
step_fetch() {
    run cargo fetch --locked
}

step_format() {
    run cargo fmt --all --check -- --color never
}

# Licences, banned crates and sources of all dependencies: deny.toml.
step_deny() {
    local PATH=$PATH
    if ! can_have cargo-deny; then
        skip "licences, bans and sources of dependencies" "install cargo-deny (cargo install cargo-deny) or micromamba"
        return
    fi
    command -v cargo-deny >/dev/null || from_conda cargo-deny cargo-deny=0.19
    run cargo-deny --locked check --hide-inclusion-graph licenses bans sources
}

step_workflow() {
    local PATH=$PATH
    if ! can_have actionlint; then
        skip "the check of the GitHub workflow" "install actionlint (https://github.com/rhysd/actionlint) or micromamba"
        return
    fi
    command -v actionlint >/dev/null || from_conda actionlint actionlint=1.7
    run actionlint .github/workflows/*.yml
}

step_ruff() {
    venv "$TOOLS"
    run sdk/python/check.sh "$TOOLS" lint
}

# Type-checks all Python source that ruff lints, except untyped tests and the files of the step "bittensor".
# The package `tests` is checked as one program, and each other directory as a separate one.
step_mypy() {
    venv "$TOOLS"
    run sdk/python/check.sh "$TOOLS" types
    run "$TOOLS/bin/pip" install --quiet -r examples/retrieval/requirements-train.txt \
        -r examples/chat/requirements.txt ./sdk/python pillow
    local sources dir files mypy=("$TOOLS/bin/mypy" --strict --config-file .ci/mypy.ini --cache-dir "$OUT/mypy")
    sources=$("$TOOLS/bin/ruff" check --show-files . | xargs -d '\n' realpath --relative-to=. |
        grep '\.py$' | grep -Ev '^(sdk/python|node/template|tests/(bittensor|gateway))/|/tests/|^tests/deploy/test_service')
    mapfile -t files < <(grep ^tests/ <<<"$sources")
    run "${mypy[@]}" "${files[@]}"
    for dir in $(grep -v ^tests/ <<<"$sources" | xargs dirname | sort -u); do
        mapfile -t files < <(grep "^$dir/[^/]*$" <<<"$sources")
        run "${mypy[@]}" "${files[@]}"
    done
}

# Runs clippy on all targets. Arguments are passed to cargo.
lint() {
    run cargo build --workspace --all-targets "${CLIPPY[@]}" "$@"
    # `--all-targets` leaves out targets with `test = false`.
    run cargo build --workspace --test live --test slow "${CLIPPY[@]}" "$@"
}

# Runs rustdoc, including private items. `cargo doc` would check all dependencies a second time.
document() {
    run env RUSTDOC="$PWD/.ci/rustdoc" cargo test --workspace --doc "${CLIPPY[@]}" "$@"
}

step_lints() {
    lint
}

step_docs() {
    document
}

# The tests that compare the Python verifier with the Rust one.
step_verifiers() {
    if ! python3 -c 'import cryptography' 2>/dev/null; then
        venv "$OUT/python"
        run "$OUT/python/bin/pip" install --quiet cryptography
        export PATH="$OUT/python/bin:$PATH"
    fi
    run cargo test --workspace --test it "${CLIPPY[@]}" -- --ignored both_verifiers python_verifier
}

# timed ARGUMENT...: runs `cargo test`, and lists the slowest tests. $OUT/STEP.times has all.
timed() {
    local -x GANGLION_TEST_TIMES="$OUT/$current.times"
    : >"$GANGLION_TEST_TIMES"
    run cargo test "${CLIPPY[@]}" --config "target.'cfg(all())'.runner=['$PWD/.ci/timed']" "$@"
    printf '\n seconds  slowest tests\n'
    LC_ALL=C sort --numeric-sort --reverse "$GANGLION_TEST_TIMES" | sed -n 1,20p
}

# The tests that mostly wait for real epochs and timers, or need Python. Arguments are passed to cargo.
step_live() {
    need promtool prometheus
    timed --workspace --test live "$@" -- --test-threads 8
}

# Four validators and three miners agree, miss no epoch, and pay the best model most.
step_smoke() {
    need_binary
    testnet smoke deploy/testnet/honest.toml --epochs 8
}

# The example of docs/guides/embed.md certifies epochs and exits.
step_embed() {
    run cargo build --workspace --example embed "${CLIPPY[@]}"
    limited 600 "$CARGO_TARGET_DIR/debug/examples/embed"
}

step_sandbox() {
    need bwrap bubblewrap
    need cc gcc
    # An ordinary user may be unable to read the Python on root's PATH.
    [[ -x /usr/bin/python3 ]] || apt_install python3
    end_to_end 1800 tests/sandbox/test_submissions.py
    end_to_end 1800 tests/sandbox/test_gpu.py
}

wheels_built=""

step_wheels() {
    need_binary
    venv "$TOOLS"
    run env GANGLION_BINARY="$binary" PYTHON="$TOOLS/bin/python" scripts/wheels.sh "$OUT/wheels"
    wheels_built=yes
}

# Prints PATH without the directories that contain Rust or another ganglion.
path_without_rust() {
    local dirs dir kept=""
    IFS=: read -ra dirs <<<"$PATH"
    for dir in "${dirs[@]}"; do
        [[ -e $dir/cargo || -e $dir/rustc || -e $dir/ganglion ]] || kept+=":$dir"
    done
    echo "${kept#:}"
}

# `dev` and `worker check` fail a worker that is slow, which on a busy machine is any worker.
without_deadlines() {
    sed -Ei 's/^(answer_time|scoring_time|time_limit) = "[^"]*"/\1 = "10m"/' "$scratch/empty/$1/testnet.toml"
}

# A new user's first commands: in an empty directory and a new environment, without Rust.
step_quickstart() {
    [[ -n $wheels_built ]] || step_wheels
    new_scratch
    venv "$scratch/venv"
    mkdir "$scratch/empty"
    local user=(env --chdir "$scratch/empty" -u PYTHONPATH GANGLION_HOME="$scratch/ganglion"
        PATH="$scratch/venv/bin:$(path_without_rust)")
    limited 600 "${user[@]}" pip install --quiet "$OUT"/wheels/*.whl
    need_pytest
    limited 1800 "${user[@]}" GANGLION_BINARY="$scratch/venv/bin/ganglion" "$TESTS_PYTHON/bin/python" -m pytest -sv \
        "$PWD"/tests/manual/{test_transcript.py,"test_pages.py::test_page["{readme,quickstart}"]"}
    limited 600 "${user[@]}" ganglion create plain
    # The scenario needs more epochs, and the step "authoring" runs it.
    sed -i '/^# A scenario/,$d' "$scratch/empty/plain/testnet.toml"
    limited 600 "${user[@]}" ganglion testnet up plain/testnet.toml --epochs 3 ||
        testnet_failed "$scratch/empty/testnet"
    need bwrap bubblewrap
    limited 600 "${user[@]}" ganglion create --competition contest
    without_deadlines contest
    limited 600 "${user[@]}" ganglion worker check --testnet contest/testnet.toml \
        --validator 'python3 contest/validator.py' --submission contest/better.py -- python3 contest/runner.py
}

# sdk_tests STEP: runs a step of check.sh.
sdk_tests() {
    need_binary
    # Without it, the tests of competitions are skipped.
    need bwrap bubblewrap
    venv "$TOOLS"
    noting_skips limited 1800 env GANGLION="$binary" GANGLION_TEST_BINARY=required sdk/python/check.sh "$TOOLS" "$1"
}

step_sdk() { sdk_tests quick; }
step_sdk_all() { sdk_tests test; }

# A client that is generated from a node's OpenAPI document can call that node.
step_openapi() {
    local environment="$OUT/python-openapi"
    need_pytest "$environment" tests/openapi/requirements.txt
    end_to_end 900 tests/openapi
}
