# shellcheck shell=bash disable=SC2154  # variables of common.sh
# Steps for Bittensor's own code, and for weights from a subnet's own code. All stay on loopback.

readonly BITTENSOR_PYTHON="$OUT/python-bittensor"

# The launcher and the publisher with the official SDK, then unmodified neurons on a testnet.
step_bittensor() {
    [[ -n $wheels_built ]] || step_wheels
    venv "$BITTENSOR_PYTHON"
    local dir bin="$BITTENSOR_PYTHON/bin" ours=("$OUT"/wheels/ganglion_sdk-*.whl "$OUT"/wheels/bittensor/*.whl)
    limited 900 "$bin/pip" install --quiet bittensor==10.5.0 pytest "$OUT"/wheels/*.whl "${ours[@]}"
    # The version number is the same in every build.
    run "$bin/pip" install --quiet --force-reinstall --no-deps "${ours[@]}"
    # Installs mypy, and checks the packages themselves.
    [[ -x $TOOLS/bin/mypy ]] || run sdk/python/check.sh "$TOOLS" types
    for dir in node/template/neurons scripts/bittensor; do
        run "$TOOLS/bin/mypy" --strict --implicit-reexport --untyped-calls-exclude bittensor \
            --python-executable "$bin/python" --cache-dir "$OUT/mypy-bittensor" "$dir"
    done
    limited 600 "$bin/pytest" -q sdk/python/ganglion-bittensor
    limited 600 "$bin/python" scripts/bittensor/check.py "$binary"
}

# The better forecaster earns more, and a validator that is killed loses no pending answer.
step_forecast() {
    need_binary
    rm -rf "${OUT:?}/forecast"
    limited 900 env GANGLION_BINARY="$binary" examples/forecast/run --check --dir "$OUT/forecast" ||
        testnet_failed "$OUT/forecast"
}

# The wheels as they are released: they install together, and their node can read a chain.
step_wheels_chains() {
    venv "$TOOLS"
    new_scratch
    venv "$scratch/venv"
    local bin="$scratch/venv/bin" said
    # In a target directory of its own, so that the other steps keep their binary.
    run env -u GANGLION_BINARY CARGO_TARGET_DIR="$OUT/target-chains" PYTHON="$TOOLS/bin/python" \
        scripts/wheels.sh "$scratch/wheels"
    limited 900 "$bin/pip" install --quiet "$scratch"/wheels/*.whl "$scratch"/wheels/bittensor/*.whl
    run "$bin/ganglion-bittensor" --version
    said=$("$bin/ganglion" registry show --json --rpc ws://127.0.0.1:1 --netuid 1 \
        --genesis "0x$(printf '%064d' 0)" 2>&1 || true)
    [[ $said == *chain-unreachable* ]] || fail "the wheel has no chain support: $said"
}
