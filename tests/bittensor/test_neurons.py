"""Runs the project of `ganglion create --bittensor` on a testnet, as a new user would.

The better miner must earn more, validators must read the miners' commitments, and the axons must
serve a validator and refuse a wallet outside the metagraph. Everything stays on loopback.

Run it with the Python that has ganglion-bittensor installed.
"""

import json
import os
import sys
from pathlib import Path

from tests.harness.api import Json
from tests.harness.checks import WATCHDOG_SECONDS, expect, expect_equal, require
from tests.harness.processes import Cli, environment, run
from tests.harness.testnet import Testnet, faults

EPOCHS = 4
MINERS = {"better": "2-opt", "worse": "nearest"}
VALIDATORS = ("validator-1", "validator-2")
# The caller expects the same tour from every axon, so the template is cut before its useless miner.
THIRD_MINER = "# Visits the cities in the order given"
# The testnet's note that its nodes respond and its wallets exist.
READY = "linking the wallets"
# The run ends EPOCHS after the first weights. Holding the validators back until the caller has
# reached both miners keeps it from ending before a slow miner or the caller is ready.
ADDITIONS = {
    "[testnet]\n": 'worker_startup_timeout = "10m"\n',
    'neuron = "validator.py"\n': """[[node.process]]
name = "wait"
command = "sh -c 'until test -e ../../calls.json; do sleep 0.2; done'"
kind = "setup"
""",
}


def call_axons(net: Testnet) -> Json:
    output = net.directory / "calls.json"
    run(
        *("ganglion-bittensor", "run", "--loopback", "--home", net.home, "--node", "observer"),
        Path(__file__).resolve().with_name("caller.py"),
        *(net.home / "wallets", VALIDATORS[0], str(len(MINERS)), output),
        cwd=net.directory,
        env=net.options["env"] | {"GANGLION_BINARY": str(net.binary), "READ_ONLY": "1"},
        timeout=WATCHDOG_SECONDS,
    )
    return dict(json.loads(output.read_text()))


def test_the_template_pays_the_better_miner(binary: Path, root: Path) -> None:
    empty, home = root / "empty", root / "home"
    empty.mkdir()
    home.mkdir()
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    user = Cli(binary, cwd=empty, env=environment(HOME=home, PATH=path))
    user.call("create", "--bittensor", "demo")
    file = empty / "demo/testnet.toml"
    kept, found, _ = file.read_text().partition(THIRD_MINER)
    require(found, f"the template lacks {THIRD_MINER}")
    file.write_text(kept)
    for line, addition in ADDITIONS.items():
        require(line in file.read_text(), f"the template lacks {line}")
        file.write_text(file.read_text().replace(line, line + addition))

    net = Testnet(binary, root, "empty/testnet", **user.options)
    with net.running(file.relative_to(empty), None, f"--epochs={EPOCHS}", "--json"):
        net.wait_for("the wallets", lambda: READY in net.output.read_text())
        calls = call_axons(net)
        code, report = net.verdict()

    expect_equal("the verdict finds no fault", faults(report), [])
    expect_equal("the exit code follows it", code, 1 if report["failures"] else 0)
    expect_equal("its assertion holds", [one["held"] for one in report["assertions"]], [True])
    rows = {row["name"]: row for row in report["metagraph"]}
    better, worse = (rows[name]["incentive"] for name in MINERS)
    expect(f"the better miner earns more: {better} > {worse} > 0", better > worse > 0, rows)
    for validator in VALIDATORS:
        log = user.call("testnet", "logs", validator, "--neuron", "--lines", "1000")
        read = (
            f"uid {rows[name]['uid']} committed 'route/1 {how}'" for name, how in MINERS.items()
        )
        expect(f"{validator} read both commitments", all(one in log for one in read), log)
    served = [{"status": 200, "order": [0, 2, 1]}] * len(MINERS)
    expect("the axons serve a validator", calls["validator"] == served, calls)
    refused = [{"status": 403, "order": None}] * len(MINERS)
    expect("the axons refuse a wallet outside the metagraph", calls["outsider"] == refused, calls)
    written = list(home.iterdir())
    expect("nothing was written to the home directory", not written, written)
