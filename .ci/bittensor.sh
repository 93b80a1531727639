# shellcheck shell=bash disable=SC2154  # variables of common.sh
# Steps for Bittensor's own code, and for weights from a subnet's own code. All stay on loopback.

readonly BITTENSOR_TESTS=sdk/python/ganglion-bittensor/tests
offline=()

# Sets `offline` to a command prefix that cuts off every network except loopback.
need_offline() {
    local options
    for options in --net "--net --map-root-user"; do
        # shellcheck disable=SC2206  # one or two words
        offline=(unshare $options sh -c 'ip link set lo up && exec "$@"' sh)
        ! "${offline[@]}" true 2>/dev/null || return 0
    done
    offline=()
    skip "network isolation of Bittensor's SDK" "install iproute2, and allow network namespaces"
}

# bittensor_env NAME PACKAGE...: creates $OUT/python-NAME with the packages and our Python wheels.
bittensor_env() {
    local dir="$OUT/python-$1"
    shift
    venv "$dir"
    limited 900 "$dir/bin/pip" install --quiet pytest "$OUT"/wheels/ganglion_sdk-*.whl "$@"
    # Every build has the same version number, so pip must be forced to reinstall.
    run "$dir/bin/pip" install --quiet --force-reinstall --no-deps \
        "$OUT"/wheels/ganglion_sdk-*.whl "$OUT"/wheels/bittensor/*.whl
}

# bittensor_tests NAME PATH...: runs tests in that environment.
bittensor_tests() {
    noting_skips limited 1800 "${offline[@]}" env GANGLION_BINARY="$binary" "$OUT/python-$1/bin/pytest" -q "${@:2}"
}

# The launcher, the publisher and the endpoint with the official SDK, then unmodified neurons on a
# testnet.
step_bittensor() {
    [[ -n $wheels_built ]] || step_wheels
    need_offline
    bittensor_env bittensor bittensor==10.5.0 "$OUT"/wheels/bittensor/*.whl
    local dir bin="$OUT/python-bittensor/bin"
    # Installs mypy, and checks the packages themselves.
    [[ -x $TOOLS/bin/mypy ]] || run sdk/python/check.sh "$TOOLS" types
    for dir in node/template/neurons tests/bittensor; do
        run "$TOOLS/bin/mypy" --strict --implicit-reexport --untyped-calls-exclude bittensor \
            --python-executable "$bin/python" --cache-dir "$OUT/mypy-bittensor" "$dir"
    done
    # The neurons and the package's tests mostly wait for epochs, so they run in parallel.
    timeout --kill-after=30 1800 "${offline[@]}" env GANGLION_BINARY="$binary" \
        "$bin/pytest" -sv tests/bittensor/test_neurons.py >"$OUT/bittensor-check.log" 2>&1 </dev/null &
    background=$!
    bittensor_tests bittensor "$BITTENSOR_TESTS"
    local code=0
    wait "$background" || code=$?
    background=""
    cat "$OUT/bittensor-check.log"
    ((code == 0)) || fail "tests/bittensor/test_neurons.py exited with $code"
    bittensor_tests bittensor -s -m "not extra" tests/bittensor/test_clients.py
}

# Tests the other clients, with and without the launcher. Each needs its own environment, because
# their dependencies conflict.
step_bittensor_clients() {
    [[ -n $wheels_built ]] || step_wheels
    need_offline
    bittensor_env bittensor-9 bittensor==9.9.0 async-substrate-interface==1.5.2
    bittensor_env bittensor-9.0 bittensor==9.0.0 bittensor-cli==9.0.0 async-substrate-interface==1.5.2
    # The publisher's mock chain encodes with the second package.
    bittensor_env bittensor-11 bittensor==11.3.11 async-substrate-interface==2.2.1
    bittensor_env btcli bittensor-cli==9.23.2
    bittensor_env substrate substrate-interface==1.8.1
    bittensor_tests bittensor-9 "$BITTENSOR_TESTS"
    bittensor_tests bittensor-9.0 "$BITTENSOR_TESTS/test_testnet.py"
    bittensor_tests bittensor-11 "$BITTENSOR_TESTS"/test_{clients,testnet,publisher*}.py
    bittensor_tests substrate "$BITTENSOR_TESTS/test_clients.py"
    local pythons
    printf -v pythons %s: "$OUT"/python-{bittensor-9,bittensor-11,btcli,substrate}/bin/python
    limited 900 "${offline[@]}" env GANGLION_BINARY="$binary" GANGLION_CLIENT_PYTHONS="${pythons%:}" \
        "$OUT/python-substrate/bin/pytest" -sv -m "not extra" tests/bittensor/test_clients.py
}

# CPU time per answer beside Bittensor's axon and dendrite: bench/peers/README.md.
step_peers() {
    need_binary
    need_offline
    local dir="$OUT/python-peers"
    venv "$dir"
    limited 900 "$dir/bin/pip" install --quiet bittensor==10.5.0 blake3 pynacl
    limited 900 "${offline[@]}" env GANGLION_BINARY="$binary" "$dir/bin/python" bench/peers/run.py
}

# The better forecaster earns more, and a validator that is killed loses no pending answer.
step_forecast() {
    need_binary
    rm -rf "${OUT:?}/forecast"
    limited 900 env GANGLION_BINARY="$binary" examples/forecast/run --check --dir "$OUT/forecast" ||
        testnet_failed "$OUT/forecast"
}

# The wheels as they are released: they are fit to publish, they install together, and their node can read a chain.
step_wheels_chains() {
    venv "$TOOLS"
    new_scratch
    venv "$scratch/venv"
    local bin="$scratch/venv/bin" output
    # In a target directory of its own, so that the other steps keep their binary.
    run env -u GANGLION_BINARY CARGO_TARGET_DIR="$OUT/target-chains" PYTHON="$TOOLS/bin/python" \
        scripts/package.sh "$scratch/wheels"
    run scripts/publish/check.sh "$scratch/wheels"
    limited 900 "$bin/pip" install --quiet "$scratch"/wheels/*.whl "$scratch"/wheels/bittensor/*.whl
    run "$bin/ganglion-bittensor" --version
    output=$("$bin/ganglion" registry show --json --rpc ws://127.0.0.1:1 --netuid 1 \
        --genesis "0x$(printf '%064d' 0)" 2>&1 || true)
    [[ $output == *chain-unreachable* ]] || fail "the wheel has no chain support: $output"
}
