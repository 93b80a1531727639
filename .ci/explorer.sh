# shellcheck shell=bash disable=SC2154  # variables of common.sh
# Steps for the web explorer.

readonly EXPLORER=node/explorer
# Good and tampered proofs. A Rust test writes them, and the browser must give the same verdicts.
readonly PROOFS=${GANGLION_TEST_PROOFS:-$OUT/proofs}

explorer_installed=""

need_explorer_packages() {
    need_node
    [[ -n $explorer_installed ]] || limited 600 npm --prefix "$EXPLORER" ci --no-audit --no-fund
    explorer_installed=yes
}

# Makes the Rust tests write the proofs.
export_proofs() {
    GANGLION_TEST_PROOFS=$(realpath --canonicalize-missing "$PROOFS")
    export GANGLION_TEST_PROOFS
}

# `check` fails if the committed bundle is stale or too large.
step_explorer_lint() {
    need_explorer_packages
    local script
    for script in lint types test check; do
        limited 600 npm --prefix "$EXPLORER" run "$script"
    done
}

# browser_tests SCRIPT
browser_tests() {
    need_binary
    need_explorer_packages
    [[ -n ${CHROMIUM:-} ]] || need chromium chromium
    export_proofs
    [[ -e $GANGLION_TEST_PROOFS/index.json && -e $GANGLION_TEST_PROOFS/leader/index.json &&
        -e $GANGLION_TEST_PROOFS/backward/index.json && -e $GANGLION_TEST_PROOFS/tracks/index.json ]] ||
        run cargo test --workspace "${CLIPPY[@]}" --test it the_verifier_takes_good_files
    limited 1800 env GANGLION="$binary" npm --prefix "$EXPLORER" run "$1"
}

step_explorer() { browser_tests test:browser:quick; }
step_explorer_all() { browser_tests test:browser; }

step_explorer_escrow() {
    need_anvil
    need_evm_binary
    need_explorer_packages
    [[ -n ${CHROMIUM:-} ]] || need chromium chromium
    limited 1800 env PATH="${GANGLION_ANVIL%/*}:$PATH" GANGLION="$evm_binary" \
        npm --prefix "$EXPLORER" run test:browser:escrow
}
