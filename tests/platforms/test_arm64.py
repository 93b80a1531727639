"""Runs an ARM64 executable under qemu-user: Yuma's vectors, and a validator among x86-64 nodes.

The executable is $GANGLION_ARM64.
"""

import shlex
from pathlib import Path

import pytest

from tests.harness import REPOSITORY
from tests.harness.checks import expect, expect_equal, progress
from tests.harness.processes import path_in, run
from tests.workloads.mixed import require_equal_roots, require_even_weights
from tests.workloads.scenario import Context
from tests.workloads.spec import Spec
from tests.workloads.testnet import running

EPOCHS = 8
# Where Debian's libc6-arm64-cross puts the loader and the libraries.
SYSROOT = "/usr/aarch64-linux-gnu"

# With 40 % of the stake, the ARM64 validator must sign every certificate.
SPEC = Spec(
    {"epoch_length": "10s"},
    [
        {"name": "validator", "role": "validator", "stake": "100", "count": 3},
        {"name": "miner", "role": "miner", "worker": "digits-centroid", "count": 2},
    ],
    manual=[{"name": "arm64", "role": "validator", "stake": "200"}],
    genesis_in=20,
    rules=4,
)


@pytest.mark.needs("qemu-aarch64")
def test_arm64_computes_the_same_bits(binary: Path, root: Path) -> None:
    arm64 = path_in("GANGLION_ARM64")
    emulated = root / "ganglion-arm64"
    command = shlex.join(["qemu-aarch64", "-L", SYSROOT, str(arm64)])
    emulated.write_text(f'#!/bin/sh\nexec {command} "$@"\n')
    emulated.chmod(0o755)

    vectors = sorted((REPOSITORY / "consensus/vectors").glob("*.gz"))
    verdict = run(emulated, "yuma", "check", *vectors, timeout=300)
    expected = run(binary, "yuma", "check", *vectors, timeout=300)
    expect_equal(f"Yuma on ARM64: {verdict.strip()}", verdict, expected)

    with running(Context(binary, root), SPEC) as net:
        node = net.nodes["arm64"]
        node.binary = emulated
        # Without binfmt_misc, the node cannot start its own executable as the worker.
        worker = shlex.join([str(emulated), "worker", "digits-scorer"])
        net.start_manually(node, "--worker-command", worker)
        last = net.first_round() + EPOCHS - 1
        require_equal_roots(net, last)
        progress(f"{len(net.nodes)} nodes have equal cuts and roots in {last} epochs")
        require_even_weights(net, last)
        rows = node.get(f"/v1/epochs/{last}")["rows"]
        own = next(row for row in rows if row["hotkey"] == node.hotkey)
        expect("the ARM64 validator earns dividends", own["dividends"] > 0, own)
