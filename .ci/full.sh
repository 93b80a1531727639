# shellcheck shell=bash disable=SC2154  # variables of common.sh
# Further steps of the full tier. Those that start nodes run a release build.

# The newest release, 0.7.0, which some steps run together with this build.
readonly RELEASE=0f056c8d
# Both chain stacks and QUIC, for the whole workspace.
readonly FEATURES=(--features ganglion-fuzz/full)
# Modules of slow tests that need a node of a chain.
readonly CHAIN_TESTS=(anchors:: anvil:: chopsticks:: substrate)
# The injected bugs are compiled in but off by default, so one build serves `sim` and `planted`.
# The choice of packages gives the dependencies the same features as the release build.
readonly SIM=(--release --bin ganglion-sim --features ganglion-sim/planted-bugs)
readonly SIM_TEST=(--release --package ganglion-sim --package ganglion-soak --features ganglion-sim/planted-bugs)

step_release() {
    need_binary
    run "$binary" --version
}

# Starts the other optimised builds in the background: the slow tests spend half their time waiting.
# The step that needs a build repeats its command, and so reports any error.
step_ahead() {
    # In its own process group, so that `finish` can end it.
    set -m
    {
        nice -n 19 cargo build "${SIM[@]}"
        nice -n 19 cargo test "${SIM_TEST[@]}" --test it --test slow --no-run
        nice -n 19 cargo build --release --bin ganglion --bin ganglion-soak
    } >"$OUT/ahead.log" 2>&1 </dev/null &
    # shellcheck disable=SC2034  # read by `finish`
    background=$!
    set +m
}

# Clippy, rustdoc and the tests again, with the code behind features.
step_chains() {
    lint "${FEATURES[@]}"
    document "${FEATURES[@]}"
    run cargo test --workspace "${FEATURES[@]}" "${CLIPPY[@]}"
    step_live "${FEATURES[@]}"
}

# Runs the slow tests that match the arguments. Fails if a filter has stopped matching.
slow() {
    local command=(cargo test --workspace --test slow "${FEATURES[@]}" "${CLIPPY[@]}") listed count
    listed=$("${command[@]}" -- --list "$@")
    count=$(grep -c ': test$' <<<"$listed" || true)
    ((count >= 20)) || fail "only $count slow tests match: $*"
    run "${command[@]}" -- "$@"
}

# The contracts against their compiler and slither, and the prize's tests against planted bugs.
step_contracts() {
    local tools="$OUT/contracts"
    need_node
    run npm install --prefix "$tools" --no-save --ignore-scripts --no-audit --no-fund \
        @foundry-rs/forge-linux-amd64@1.7.1 @openzeppelin/contracts@5.7.0 solc@0.8.37
    venv "$tools/python"
    run "$tools/python/bin/pip" install --quiet slither-analyzer==0.11.6

    local -x NODE_PATH="$tools/node_modules"
    local -x PATH="$NODE_PATH/@foundry-rs/forge-linux-amd64/bin:$tools/python/bin:$PATH"
    local -x FOUNDRY_REMAPPINGS="@openzeppelin/=$NODE_PATH/@openzeppelin/"
    local -x FOUNDRY_OUT="$tools/out" FOUNDRY_CACHE_PATH="$tools/cache"
    local -x FOUNDRY_FUZZ_FAILURE_PERSIST_DIR="$tools/failures" FOUNDRY_INVARIANT_FAILURE_PERSIST_DIR="$tools/failures"
    rm -rf "$tools/failures"

    run node chain/contract/compile.cjs --check
    limited 600 node chain/contract/test/slither.cjs
    limited 600 env --chdir chain/contract forge test
    limited 1200 node chain/contract/test/planted.cjs
}

need_anvil() {
    need_node
    run npm install --prefix "$OUT/chains" --no-save --ignore-scripts --no-audit --no-fund \
        @foundry-rs/anvil-linux-amd64@1.7.1
    export GANGLION_ANVIL="$OUT/chains/node_modules/@foundry-rs/anvil-linux-amd64/bin/anvil"
}

# Anchors on a real EVM node and a real Substrate runtime.
step_anchors() {
    need_anvil
    run scripts/chopsticks.sh install "$OUT/chopsticks"
    export GANGLION_CHOPSTICKS="$OUT/chopsticks"
    slow "${CHAIN_TESTS[@]}"
}

# Sets `evm_binary` to a program with the feature `evm`, which GANGLION_BINARY must have if it is set.
need_evm_binary() {
    evm_binary=${GANGLION_BINARY:-}
    [[ -z $evm_binary ]] || return 0
    # Other steps share the build without this feature.
    run env CARGO_TARGET_DIR="$OUT/target-evm" cargo build --release --locked --bin ganglion --features evm
    evm_binary=$OUT/target-evm/release/ganglion
}

# on_anvil SECONDS ARGUMENT...: runs end-to-end tests with anvil, and a program with the feature `evm`.
on_anvil() {
    need_anvil
    need_evm_binary
    local binary=$evm_binary PATH="${GANGLION_ANVIL%/*}:$PATH"
    end_to_end "$@"
}

# Real nodes pay prizes on anvil: docs/TESTING.md.
step_prizes() {
    need_fashion
    need_release "$RELEASE" evm
    GANGLION_DOWNLOADS=$scratch/downloads GANGLION_RELEASE=$released on_anvil 4800 tests/prizes/test_prizes.py::test_prize
}

step_slow() {
    # Step `sim` runs these tests, optimised.
    local skip=(--skip seeds:: --skip competitions:: --skip _break_no_invariant) module
    for module in "${CHAIN_TESTS[@]}"; do
        skip+=(--skip "$module")
    done
    slow "${skip[@]}"
    GANGLION_TEST_SEEDS=400 run cargo test --workspace --lib "${FEATURES[@]}" "${CLIPPY[@]}" -- \
        outbox::tests::every_epoch outbox::tests::committee markers::tests::a_copier comparison::tests
}

# 50 random operations in each of 9 epochs, and 3 more epochs to decide the last ones.
step_load() {
    need_binary
    testnet load examples/load.toml --epochs 12
}

# Simulated subnets with faults and Byzantine nodes. A failing seed prints how to replay it.
step_sim() {
    run cargo run "${SIM[@]}" -- --seeds "0..${GANGLION_CI_SEEDS:-120}"
    # A linked participant rotates its key and is pruned in one epoch.
    run cargo run "${SIM[@]}" -- --seed 375
    # A subnet is relaunched while a vote to revoke is open.
    run cargo run "${SIM[@]}" -- --seed 441
    run cargo run "${SIM[@]}" -- --seeds 0..40 --mode equivocators
    run cargo run "${SIM[@]}" -- --seeds 0..40 --mode amnesia
    run cargo run "${SIM[@]}" -- --seeds 200..240 --long-absences
    run cargo run "${SIM[@]}" -- --seeds 0..60 --tracks --repeat-every 10
    run cargo run "${SIM[@]}" -- marking --warm-up 32 --epochs 16
    local duels=(leader --rules 5 --validators 4 --setting "default,cartel" --attempts 100)
    run cargo run "${SIM[@]}" -- "${duels[@]}" --duels --tasks 32
    run cargo run "${SIM[@]}" -- "${duels[@]}" --scenario level --tasks 2
    run cargo run "${SIM[@]}" -- heats --runs 100
    run cargo run "${SIM[@]}" -- tricks --seeds 0..500
    run cargo run "${SIM[@]}" -- seats
    run cargo run "${SIM[@]}" -- strangers
    run cargo test "${SIM_TEST[@]}" --test slow
    # A seed gives the same trace with and without optimisation and the injected bugs' code.
    local optimised plain crate unoptimised=()
    for crate in types consensus subnet; do
        unoptimised+=(--config "profile.dev.package.ganglion-$crate.opt-level=0")
    done
    optimised=$(cargo run --quiet "${SIM[@]}" -- --seed 3 --trace)
    run cargo build --features dev --bin ganglion-sim --quiet "${CLIPPY[@]}" "${unoptimised[@]}"
    plain=$("$CARGO_TARGET_DIR/debug/ganglion-sim" --seed 3 --trace)
    if [[ $optimised != "$plain" ]]; then
        diff <(echo "$optimised") <(echo "$plain") | head -n 20 >&2 || true
        fail "seed 3 gives different traces in the debug and the optimised build"
    fi
    echo "with and without optimisation: ${plain##*$'\n'}"
}

# A checker must find each injected bug: docs/TESTING.md.
step_planted() {
    run cargo test "${SIM_TEST[@]}" --test it injected::
    run cargo run "${SIM[@]}" -- --planted all --known --seeds 0..200
}

# Short fault trials with real processes: docs/TESTING.md.
step_faults() {
    need nft nftables
    need ip iproute2
    need faketime faketime
    need_binary
    run cargo build --release --bin ganglion --bin ganglion-soak
    run "$CARGO_TARGET_DIR/release/ganglion-soak" all --jobs 2 --binary "$binary"
}

# Nodes on every common kind of host, over slow and lossy links: docs/TESTING.md.
step_internet() {
    need nft nftables
    need ip iproute2
    need vde_switch vde-switch
    need wirefilter vde-wirefilter
    need_binary
    run cargo build --release --bin ganglion --bin ganglion-soak
    limited 1500 "$CARGO_TARGET_DIR/release/ganglion-soak" internet --binary "$binary"
}

# Forty nodes with lean miners, and again with every second one on the newest release: docs/TESTING.md.
step_routing() {
    need nft nftables
    need ip iproute2
    need_binary
    need_release "$RELEASE"
    run cargo build --release --bin ganglion --bin ganglion-soak
    local trial=("$CARGO_TARGET_DIR/release/ganglion-soak" routing --binary "$binary")
    limited 600 "${trial[@]}"
    limited 600 "${trial[@]}" --release "$released"
}

# Twenty minutes of absences, newcomers and an upgrade. The nodes' logs stay in $OUT/endurance.
step_endurance() {
    need_binary
    run cargo build --release --bin ganglion --bin ganglion-soak
    rm -rf "$OUT/endurance"
    limited 2400 "$CARGO_TARGET_DIR/release/ganglion-soak" endurance --binary "$binary" --dir "$OUT"
}

# A random operator loses, damages, restores and moves real nodes: docs/TESTING.md.
step_operator() {
    need_binary
    run cargo build --release --bin ganglion --bin ganglion-soak
    limited 2400 "$CARGO_TARGET_DIR/release/ganglion-soak" operator --seed 1 --steps 12 --binary "$binary"
    need bwrap bubblewrap
    need nft nftables
    need ip iproute2
    local seed
    for seed in 1 2; do
        limited 1800 "$CARGO_TARGET_DIR/release/ganglion-soak" operator --launched --seed "$seed" --steps 12 --binary "$binary"
    done
}

# Each file with events passes, and fails an assertion without them.
step_scenarios() {
    end_to_end 4800 tests/scenarios -m "not chain" --numprocesses 2
}

# Checks deploy/ and runs it in containers.
step_operators() {
    need promtool prometheus
    need prometheus-alertmanager prometheus-alertmanager
    need kubectl kubernetes-client
    need systemd-analyze systemd
    need dockerd docker.io
    need docker-compose docker-compose
    need yamllint yamllint
    need caddy caddy
    need bwrap bubblewrap
    need shellcheck shellcheck
    run shellcheck .ci/run .ci/rustdoc .ci/timed .ci/*.sh examples/run_competition.sh examples/agent/run
    run shellcheck scripts/build-dist.sh scripts/publish/*.sh
    need_binary
    run scripts/operators.sh "$binary" "$OUT/deploy-tools"
}

# Exports the projects of `ganglion create` and runs them under Compose. A kube-apiserver must accept them too.
step_exports() {
    local PATH=$PATH
    need prometheus prometheus
    need kubectl kubernetes-client
    need dockerd docker.io
    need debootstrap debootstrap
    from_conda docker-compose docker-compose
    from_conda etcd etcd
    from_conda kube-apiserver kubernetes-server=1.34
    need_binary
    limited 1800 scripts/operators.sh "$binary" "$OUT/deploy-tools" tests/deploy/test_export_{compose,kubernetes}
}

# The exports and the overlays `join` and `testnet` on a real Kubernetes cluster: docs/TESTING.md.
step_cluster() {
    local PATH=$PATH obstacle
    obstacle=$(python3 tests/deploy/isolation.py --obstacle)
    if [[ -n $obstacle ]]; then
        skip "the Kubernetes cluster" "$obstacle"
        return
    fi
    need prometheus prometheus
    need dockerd docker.io
    need /usr/lib/cni/bridge containernetworking-plugins
    need debootstrap debootstrap
    need ip iproute2
    need tini tini
    from_conda etcd etcd
    from_conda coredns coredns
    # Later kubelets drop containerd 1, which Debian has.
    from_conda kube-apiserver kubernetes-server=1.34
    from_conda kubelet kubernetes-node=1.34
    from_conda kubectl kubernetes-client=1.34
    need_binary
    run scripts/deploy/debian.sh "$OUT/deploy-tools/debian"
    # Debian's client needs no plugin for BuildKit.
    DEBIAN_ROOT=$OUT/deploy-tools/debian DOCKER=/usr/bin/docker end_to_end 2400 tests/deploy/test_cluster.py
}

# `service install` and the shipped unit on Debian 13, and an upgrade of a service of release 0.2.0.
step_service() {
    need debootstrap debootstrap
    need systemd-nspawn systemd-container
    need_binary
    need_release aa083e49
    run scripts/deploy/debian.sh "$OUT/deploy-tools/debian"
    DEBIAN_ROOT=$OUT/deploy-tools/debian GANGLION_RELEASE_AA083E49=$released end_to_end 1800 tests/deploy/test_service.py
}

# A validator's service is upgraded from release 0.3.0, gets another key, and is restored from a backup.
step_maintenance() {
    need debootstrap debootstrap
    need systemd-nspawn systemd-container
    need_binary
    need_release 244c934f
    run scripts/deploy/debian.sh "$OUT/deploy-tools/debian"
    DEBIAN_ROOT=$OUT/deploy-tools/debian GANGLION_RELEASE_244C934F=$released end_to_end 1200 tests/deploy/test_maintenance.py
}

# Services score through a real SSH server, over a link that is cut, and a standby takes over.
step_remote() {
    need debootstrap debootstrap
    need systemd-nspawn systemd-container
    need sshd openssh-server
    need bwrap bubblewrap
    need ip iproute2
    need shellcheck shellcheck
    [[ -x /usr/bin/python3 ]] || apt_install python3
    need_binary
    run shellcheck deploy/sandbox/ssh.sh
    end_to_end 900 tests/remote/test_transport.py
    run scripts/deploy/debian.sh "$OUT/deploy-tools/debian"
    DEBIAN_ROOT=$OUT/deploy-tools/debian end_to_end 1800 tests/remote/test_services.py
}

# Alerts and dashboards are right on synthetic series, and in a real Prometheus that watches failing nodes.
step_alerts() {
    need promtool prometheus
    end_to_end 600 tests/deploy/test_synthetic_series.py
    end_to_end 900 tests/deploy/test_live_alerts.py
    end_to_end 600 tests/deploy/test_two_subnets.py
}

# Incidents on a launched subnet page the right operator, and routine pages nobody: docs/TESTING.md.
step_drill() {
    need ip iproute2
    need prometheus prometheus
    need prometheus-alertmanager prometheus-alertmanager
    [[ -x /usr/bin/python3 ]] || apt_install python3
    on_anvil 6000 tests/deploy/drill
}

# with_sdk SECONDS ARGUMENT...: runs end-to-end tests, whose `python3` has the SDK's wheel.
with_sdk() {
    local environment="$OUT/python-sdk"
    [[ -n $wheels_built ]] || step_wheels
    venv "$environment"
    run "$environment/bin/pip" install --quiet --force-reinstall "$OUT"/wheels/ganglion_sdk-*.whl
    PATH="$environment/bin:$PATH" end_to_end "$@"
}

# Real processes lose and regain seats, learn their scores, upgrade, and relaunch after a halt.
step_lifecycle() {
    local name
    for name in seats scores upgrade relaunch; do
        with_sdk 900 "tests/lifecycle/test_$name.py"
    done
}

# Hosts in network namespaces join with nothing but an invitation.
step_strangers() {
    need ip iproute2
    need bwrap bubblewrap
    with_sdk 900 tests/joining
}

# Ordinary users create, develop, launch and upgrade subnets: docs/TESTING.md.
step_authoring() {
    local PATH=$PATH
    need ip iproute2
    need bwrap bubblewrap
    /usr/bin/python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv
    need_binary
    need_models 135m
    GANGLION_MODELS=$MODELS end_to_end 5400 tests/authoring/test_authoring.py
}

# The guides print what their transcripts show. Step "quickstart" checks the README and the quickstart.
step_guides() {
    need bwrap bubblewrap
    end_to_end 3600 "tests/manual/test_pages.py::test_page["{create,mine,compete,app}"]"
}

# python_subnet PREFIX: creates and runs a subnet with PREFIX/bin/ganglion, outside the checkout and
# without Rust. Its workers need a library that only their own environment has.
python_subnet() {
    local user=(env --chdir "$1" -u PYTHONPATH GANGLION_HOME="$1/ganglion" PATH="$1/bin:$(path_without_rust)")
    limited 60 "${user[@]}" ganglion create demo
    echo inflection==0.5.1 >"$1/demo/requirements.txt"
    sed -i 's/^# requirements = /requirements = /' "$1/demo/ganglion.toml"
    sed -i 's/^import ganglion_sdk$/&\nimport inflection/' "$1"/demo/{miner,validator}.py
    grep --quiet '^import inflection' "$1/demo/miner.py" || fail "the template's miner has changed"
    limited 900 "${user[@]}" ganglion testnet up demo/testnet.toml --epochs 8 || testnet_failed "$1/testnet"
}

# Installs the committed tree with `cargo install`, and runs the result.
step_install() {
    local from=(--git "file://$PWD" --rev "$(git rev-parse HEAD)")
    new_scratch
    # A new target directory: cargo would take the crates of another commit in an old one for fresh.
    run env --chdir "$scratch" CARGO_TARGET_DIR="$scratch/target" \
        cargo install --locked "${from[@]}" --root "$scratch" ganglion
    python_subnet "$scratch"
}

# Builds the release in $OUT/package, verifies its checksums, and runs its wheel and its tarball.
step_package() {
    need_binary
    new_scratch
    venv "$scratch/wheel"
    local release="$OUT/package"
    run env GANGLION_BINARY="$binary" scripts/package.sh "$release"
    run env --chdir "$release" sha256sum --check --strict SHA256SUMS
    # The node's wheel needs no other.
    run "$scratch/wheel/bin/pip" install --quiet --no-index "$release"/ganglion_node-*.whl
    limited 600 "$scratch/wheel/bin/pip" install --quiet "$release"/*.whl
    mkdir "$scratch/tarball"
    run tar --extract --file "$release"/ganglion-*.tar.gz --strip-components 1 --directory "$scratch/tarball"
    run grep --quiet metagraph "$scratch/tarball/share/bash-completion/completions/ganglion"
    python_subnet "$scratch/wheel"
    python_subnet "$scratch/tarball"
}

# has_target TARGET: whether this Rust has the target's standard library, or rustup can install it.
# If not, the step is skipped, because an older Rust cannot compile our code.
has_target() {
    [[ -d $(rustc --print target-libdir --target "$1") ]] || rustup target add "$1" || {
        skip "the step $current" "install the standard library of $1 for $(rustc --version)"
        return 1
    }
}

# An ARM64 build computes the same bits as this machine's, under emulation.
step_arm64() {
    local arm64=${GANGLION_ARM64:-}
    [[ -n $arm64 ]] || has_target aarch64-unknown-linux-gnu || return 0
    need_binary
    need qemu-aarch64 qemu-user
    need /usr/aarch64-linux-gnu/lib/libc.so.6 libc6-arm64-cross
    if [[ -z $arm64 ]]; then
        arm64=$(CARGO_TARGET_DIR="$OUT/target-arm64" GANGLION_PROFILE=release GANGLION_FEATURES='' \
            scripts/build-dist.sh aarch64)
    fi
    GANGLION_ARM64=$arm64 end_to_end 900 tests/platforms
}

# Type-checks everything for Apple silicon. Linking would need Apple's SDK.
step_macos() {
    local PATH=$PATH target=aarch64-apple-darwin
    has_target "$target" || return 0
    # Zig compiles the dependencies' C code.
    venv "$OUT/zigbuild"
    run "$OUT/zigbuild/bin/pip" install --quiet cargo-zigbuild==0.24.1 ziglang==0.15.2
    PATH=$OUT/zigbuild/bin:$PATH

    local check=(cargo-zigbuild check --locked --workspace --keep-going --target "$target" --target-dir "$OUT/target-macos")
    run "${check[@]}" "${FEATURES[@]}" --all-targets
    run "${check[@]}" "${FEATURES[@]}" --test live --test slow
}

# Checks the dependencies against the RustSec database. It is in no tier, because it needs GitHub and
# its result can change without a commit.
step_advisories() {
    local PATH=$PATH
    command -v cargo-deny >/dev/null || from_conda cargo-deny cargo-deny=0.19
    run cargo-deny --locked check advisories
}

# With cross-marking, a copier is paid at most a quarter, and honest validators lose nothing.
step_marking() {
    need_binary
    testnet marking examples/marking.toml --epochs 12
}

# Each track earns its share, and a miner below `least_score` nothing.
step_tracks() {
    need_binary
    PYTHONPATH=$PWD/sdk/python testnet tracks examples/tracks/testnet.toml --epochs 10
}

# A model that is fine-tuned with only the package's files replaces the stock all-MiniLM-L6-v2.
step_retrieval() {
    need bwrap bubblewrap
    need_binary
    python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv
    new_scratch
    [[ -n $apt_updated ]] || run apt-get update
    run env --chdir "$scratch" apt-get download wordnet-base
    GANGLION_DOWNLOADS=$scratch end_to_end 3600 tests/projects/test_retrieval.py
}

# A better program replaces the leader, and copies of it earn nothing.
step_competition() {
    competition routing
}

# Puts the data set and the wheels of examples/fashion in $scratch/downloads.
need_fashion() {
    need ip iproute2
    need bwrap bubblewrap
    /usr/bin/python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv
    new_scratch
    # The wheels must fit the users' Python.
    run /usr/bin/python3 -m venv "$scratch/venv"
    run "$scratch/venv/bin/pip" download --quiet --dest "$scratch/downloads" -r examples/fashion/requirements.txt onnx
    [[ -n $apt_updated ]] || run apt-get update
    run env --chdir "$scratch/downloads" apt-get download dataset-fashion-mnist
}

# Ordinary users take a competition with libraries and a private test set from `dev` to an upgrade.
step_fashion() {
    need_fashion
    GANGLION_DOWNLOADS=$scratch/downloads end_to_end 5400 tests/projects/test_fashion.py
}

# The agent example runs with its scripted model.
step_episodes() {
    competition control
    LLM_URL='' competition agent
}

# Whisper joins late and overtakes PocketSphinx. A new observer shows that, and transcribes a file.
step_speech() {
    local dir="$OUT/python-speech"
    need_binary
    venv "$dir"
    run "$dir/bin/pip" install --quiet -r examples/speech/requirements.txt -r sdk/python/requirements-dev.txt
    noting_skips limited 900 "$dir/bin/python" -m pytest -q sdk/python/tests/test_speech_example.py
    end_to_end 2700 tests/projects/test_speech.py
}

# Runs a group of the scenarios in tests/workloads.
workloads() {
    end_to_end 3600 tests/workloads -m "group(name='$1')"
}

step_sizes() { workloads sizes; }
step_traffic() { workloads traffic; }
step_causes() { workloads causes; }
step_flood() { workloads flood; }
step_params() { workloads params; }
step_small() { workloads small; }
step_transfer() { workloads transfer; }

# Competitions, whose entries run in a sandbox. As one step, they would take over an hour.
contests() {
    need bwrap bubblewrap
    workloads "$1"
}

step_crowd() { contests crowd; }
step_agents() { contests agents; }
step_leaders() { contests leaders; }

# distilgpt2 and SmolLM2-135M-Instruct, submitted as downloaded, each load once per trial.
step_large_models() {
    local dir="$OUT/python-large-models"
    need bwrap bubblewrap
    if ! command -v micromamba >/dev/null; then
        venv "$dir"
    elif [[ ! -x $dir/bin/pip ]]; then
        run micromamba create --yes --quiet --prefix "$dir" --channel conda-forge \
            python=3.12 pip pytorch-cpu transformers
    fi
    run "$dir/bin/pip" install --quiet torch transformers ./sdk/python
    PATH="$dir/bin:$PATH" environment=$dir workloads models
}

# The `sandbox_command` for GPUs, in a real engine but without a GPU.
step_container() {
    need dockerd docker.io
    need shellcheck shellcheck
    need_binary
    run shellcheck deploy/sandbox/gpu-container.sh
    end_to_end 1800 tests/sandbox/test_container.py
}

# The template for GPUs on a real NVIDIA card. It is in no tier, because CI has no card.
step_gpu() {
    need bwrap bubblewrap
    need_binary
    /usr/bin/python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv
    limited 5400 python3 tests/gpu/run.py "$binary"
}

# need_release COMMIT [FEATURE]: sets `released` to the binary of that commit. It is built once,
# unless the variable GANGLION_RELEASE_COMMIT names one.
need_release() {
    local commit=$1 feature=${2:-} variable=GANGLION_RELEASE_${1^^} source="$OUT/source-$1"
    released=${!variable:-$OUT/ganglion-$commit${feature:+-$feature}}
    [[ -z ${!variable:-} && ! -x $released ]] || return 0
    git cat-file -e "$commit^{commit}" ||
        fail "commit $commit is missing: run 'git fetch --unshallow' or set $variable"
    mkdir -p "$source"
    git archive "$commit" | tar -xC "$source"
    run env --chdir "$source" CARGO_TARGET_DIR="$source/target" GANGLION_COMMIT="$commit" \
        cargo build --release --locked --bin ganglion ${feature:+--features "$feature"}
    cp "$source/target/release/ganglion" "$released"
    # Each build takes gigabytes.
    rm -rf "$source"
}

# Testnets in which nodes of the newest release and of this build run together.
step_mixed() {
    need_release "$RELEASE"
    GANGLION_RELEASE=$released workloads mixed
}

# A competition with a prize that the newest release launched is upgraded one node at a time, and one node goes back.
# Packages that 0.7.0 ran keep their consent and their variables.
step_upgrade() {
    need ip iproute2
    need bwrap bubblewrap
    /usr/bin/python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv
    need_release "$RELEASE" evm
    GANGLION_RELEASE=$released on_anvil 1800 tests/authoring/test_release.py
    GANGLION_RELEASE=$released on_anvil 2500 tests/prizes/test_prizes.py::test_move
    need_release 0f056c8d evm
    GANGLION_RELEASE=$released on_anvil 1800 tests/lifecycle/test_rolling.py
}

# Runs Yuma's benchmark at its smallest size, which is enough to compare both implementations.
step_bench() {
    run cargo test --release --package ganglion-consensus --bench yuma
}
