#!/usr/bin/env python3
"""Runs an ARM64 executable under qemu-user: Yuma's vectors, and a validator among x86-64 nodes.

Usage: arm64.py PATH-OF-ganglion PATH-OF-AN-ARM64-ganglion
"""

import shlex
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness import REPOSITORY
from tests.harness.checks import expect, expect_equal, progress
from tests.harness.processes import run
from tests.harness.script import binary_argument, workspace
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


def main(native: Path, arm64: Path) -> None:
    with workspace() as (root, _):
        emulated = root / "ganglion-arm64"
        command = shlex.join(["qemu-aarch64", "-L", SYSROOT, str(arm64)])
        emulated.write_text(f'#!/bin/sh\nexec {command} "$@"\n')
        emulated.chmod(0o755)

        vectors = sorted((REPOSITORY / "consensus/vectors").glob("*.gz"))
        verdict = run(emulated, "yuma", "check", *vectors, timeout=300)
        expected = run(native, "yuma", "check", *vectors, timeout=300)
        expect_equal(f"Yuma on ARM64: {verdict.strip()}", verdict, expected)

        with running(Context(native, root), SPEC) as net:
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


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(binary_argument(__doc__), Path(sys.argv[2]).resolve())
