#!/usr/bin/env python3
"""Record what a release stores and offers, for the tests in node/tests/it/release.

Usage: record.py BINARY SOURCE_DIR OUT_DIR (see node/tests/fixtures/release/README.md).

Runs a subnet of two validators and one miner on loopback, for 13 minutes: a node prunes nothing
before it has 256 epochs. Needs libfaketime: the subnet lives in 2024, so that its data is never in
the future of a machine that runs the tests.
"""

import json
import shutil
import sys
import tempfile
import time
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

import extensions
import interfaces
from commands import (
    BACKWARD_PROOFS,
    EPOCHS,
    ERA_EPOCHS,
    GROUPS,
    PASSWORD,
    PROVE,
    PRUNED_AT,
    SIGN,
    SNAPSHOT_EPOCH,
    fields,
    values,
)
from home import RECEIVER, WORKERS, Home, pack, record_steps, save

from tests.harness.checks import RequestError, require

# The second validator exchanges marks with `v`, which is a quorum alone. Its data is not kept.
MARKER = "w"
RULES = {"revision_delay": 2, "min_difficulty": 1000, "unbonding_epochs": 16}
MARKING = {"warm_up": 4, "enforce": "true"}
ERAS = {"rewards.era_epochs": ERA_EPOCHS}


def init(home: Home, name: str) -> None:
    options = "--manifest subnet.toml --listen /ip4/127.0.0.1/tcp/0 --snapshot-every 64"
    home.run(f"init --node {name} --hotkey {name} {options} --history-epochs 256")
    if name != "v":  # One witness log is enough, and each is large.
        with (home.path / "home/nodes" / name / "node.toml").open("a") as settings:
            settings.write('\nanchor = "none"\n')


def create_subnet(home: Home) -> None:
    home.write("password", "public test password\n")
    for name in ("v", MARKER, "m", "late"):
        home.run(f"keys new --name {name} --no-password")
    home.run(f"keys new --role coldkey --name c {PASSWORD}")
    owner = home.address("c")
    entries = home.run("subnet entry --role validator --hotkey v --coldkey c --stake 100")
    entries += home.run(f"subnet entry --role validator --hotkey {MARKER} --coldkey c --stake 10")
    entries += home.run("subnet entry --role miner --hotkey m --coldkey c")
    entries += f'[[account]]\ncoldkey = "{owner}"\nbalance = 1000\n'
    home.write("entries.toml", entries)
    options = f"--epoch-length 2s --genesis-in 5s --participants entries.toml --owner {owner}"
    options += " --rules 5 --marking --batch-size 4 --max-output-bytes 4096 --param model=first"
    home.write_manifest(f"{options} {extensions.OPTIONS}", RULES | MARKING | ERAS)
    for name in ("v", MARKER, "m"):
        init(home, name)


def age(home: Home) -> None:
    """Runs the subnet until the nodes have pruned results, items and the witness log."""
    with home.running("v", MARKER, "m"):
        home.wait_for_epoch(1)
        extensions.operate(home)
        home.wait_for_epoch(PRUNED_AT)


def use_api_keys(home: Home) -> dict[str, str]:
    """Creates a key that has made one request, and a revoked one."""
    keys = {
        name: home.json(f"api-key create {name} --rate 600 --concurrency 2 --node v")["key"]
        for name in ("used", "revoked")
    }
    home.run("api-key revoke revoked --node v")
    home.get("/v1/models", keys["used"])
    return keys


def interrupt(home: Home, line: str) -> None:
    """Kills a signing command once its operation is in the journal and at the node."""
    with home.start(line) as command:
        while command.poll() is None:
            for path in home.path.glob("home/operations/*/*.open"):
                with suppress(RequestError):
                    if home.get(f"/v1/ops/{path.stem.partition('-')[2]}")["state"] == "pending":
                        command.kill()
                        return
            time.sleep(0.02)
    sys.exit(f"ganglion {line} ended before it could be interrupted")


def operate(home: Home) -> None:
    """Sends operations and revisions. The last two transfers stay in the journal."""
    # From here on no items are pruned, so the tests can look up every operation.
    home.run(f"subnet revise unbonding_epochs=200 {SIGN}")
    home.run(f"subnet revise immunity_period=20 {SIGN}")
    home.run(f"subnet revise --param model=second {SIGN}")
    home.run(f"stake 5 --hotkey v {SIGN}")
    home.run(f"unstake 1 --hotkey v {SIGN}")
    home.run(f"register --burn --hotkey late {SIGN}")
    home.run(f"transfer 3 --to {RECEIVER} {SIGN} --no-wait")
    interrupt(home, f"transfer 4 --to {RECEIVER} {SIGN}")
    if home.epoch() > EPOCHS - 2:
        sys.exit(f"the operations ended after epoch {EPOCHS - 2}: the machine is too busy")


def live(home: Home) -> None:
    """Runs the last epochs."""
    with home.running("v", MARKER):
        with home.running("m"):
            home.wait_for_epoch(PRUNED_AT + 1)
            keys = use_api_keys(home)
            operate(home)
            home.wait_for_epoch(EPOCHS)
        # Rounds without the miner fill the trailer of the stored scores.
        home.wait_for_epoch(EPOCHS + 3)
        parameters = home.run("subnet parameters --changed --node v")
        if not all(word in parameters for word in ("immunity_period", "unbonding", "second")):
            sys.exit(f"a revision did not take effect: {parameters}")
        facts = {"api_keys": keys, "receiver": RECEIVER}
        home.write("facts.json", json.dumps(facts))
    shutil.rmtree(home.path / "home/nodes" / MARKER)


def export(home: Home) -> None:
    """Writes what the stopped validator can export, except a backup, which would be large."""
    require(home.json("db info --node v")["epochs"]["first"] > 1, "the log is not pruned")
    home.run("db export --node v --out v.archive")
    home.run(f"snapshot export --node v --epoch {SNAPSHOT_EPOCH} --out state.snapshot")
    home.write("proof.json", home.run(PROVE))
    for name, line in BACKWARD_PROOFS.items():
        home.write(name, home.run(f"{line} --dir home/nodes/v"))
    home.write("epoch.json", home.run(f"epoch export {EPOCHS} --dir home/nodes/v"))
    # Exporting the history stops a node from signing, so it is taken from a copy.
    shutil.copytree(home.path / "home/nodes/v", home.path / "home/nodes/copy")
    home.write("v.history", home.run("keys history export --node copy"))
    shutil.rmtree(home.path / "home/nodes/copy")


def transcripts(directory: Path) -> dict[str, Any]:
    """For each worker, the last call of every method with its reply; `hello` comes first."""
    found = {}
    for node, worker in WORKERS.items():
        calls, replies = (
            [json.loads(line) for line in (directory / f"{node}.{end}").read_text().splitlines()]
            for end in ("in", "out")
        )
        by_id = {reply.get("id"): reply for reply in replies}
        last = {call["method"]: call for call in calls if call["id"] in by_id}
        last["hello"]["params"]["dir"] = "."
        found[worker] = [
            {"call": call, "call_fields": fields(call), "reply": values(by_id[call["id"]])}
            for call in last.values()
        ]
    return found


def save_files(home: Home, out: Path) -> str:
    """Saves the stopped subnet's files, and returns the checkpoint of its snapshot."""
    save(out / "workers.json", transcripts(home.path))
    checkpoint = str(home.json("snapshot list --node v")[-1]["checkpoint"])
    # The miner starts again from the snapshot, which halves the size of the files.
    shutil.rmtree(home.path / "home/nodes/m")
    init(home, "m")
    home.run(f"snapshot import --node m state.snapshot --checkpoint {checkpoint}")
    pack(home.path, out / "files.tar.gz")
    save(out / "flags.json", interfaces.flags(home.run("reference cli"), home.run))
    save(out / "settings.json", interfaces.settings(home.run("reference settings")))
    return checkpoint


def save_commands(binary: Path, out: Path, checkpoint: str) -> None:
    groups = {}
    for group, commands in GROUPS.items():
        with tempfile.TemporaryDirectory() as directory, ExitStack() as nodes:
            shutil.unpack_archive(out / "files.tar.gz", directory)
            home = Home(binary, Path(directory))
            if group == "running":
                nodes.enter_context(home.running("v", "m"))
                home.wait_for_epoch(EPOCHS + 9)
                save(out / "openapi.json", interfaces.openapi(home.get("/v1/openapi.json")))
            groups[group] = record_steps(home, commands, checkpoint)
    save(out / "commands.json", groups)


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    binary, source, out = (Path(argument).resolve() for argument in sys.argv[1:])
    with tempfile.TemporaryDirectory() as directory:
        home = Home(binary, Path(directory), past=True)
        create_subnet(home)
        age(home)
        live(home)
        export(home)
        checkpoint = save_files(home, out)
    save(out / "metrics.json", interfaces.metrics((source / "docs/METRICS.md").read_text()))
    save_commands(binary, out, checkpoint)


if __name__ == "__main__":
    main()
