#!/usr/bin/env python3
"""Record the features that the subnet of record.py does not have, in four short subnets.

Usage: record_small.py BINARY OUT_DIR (see node/tests/fixtures/release/README.md).

Each gives NAME.tar.gz, and NAME.json with commands for the stopped nodes and with other facts.
"""

import json
import shutil
import sys
import tempfile
import time
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

import extensions
from commands import PASSWORD, SIGN, fields, values
from home import Home, pack, record_steps, save

from tests.harness.api import Api, free_port
from tests.harness.checks import RequestError, require, wait_for

RUN = "run --node v --exit-with-stdin --quiet"
RULES = {"revision_delay": 2, "min_difficulty": 1000}
# No test runs the subnet for so long.
DISTANT_EPOCH = 900
# By this epoch the first segment of the certificate log, epochs 1 to 64, has lost its items.
COMPACTED_AT = 84
# Long enough for a validator to start and to send its list.
TURN_SECONDS = 15
CHANGING = {"epoch", "epochs", "cut", "counted", "stake_rao", "burned_pay_rao", "score_to_beat"}


def create(
    home: Home, options: str, rules: dict[str, Any], settings: str = "", validators: str = "v"
) -> None:
    """Creates a subnet with equal validators and the miner `idle`. Only `v` gets a node."""
    home.write("password", "public test password\n")
    home.run(f"keys new --role coldkey --name c {PASSWORD}")
    entries = f'[[account]]\ncoldkey = "{home.address("c")}"\nbalance = 1000\n'
    roles = dict.fromkeys(validators.split(), "validator --stake 100") | {"idle": "miner"}
    for name, role in roles.items():
        home.run(f"keys new --name {name} --no-password")
        entries += home.run(f"subnet entry --hotkey {name} --coldkey c --role {role}")
    home.write("entries.toml", entries)
    options += f" --task number --genesis-in 3s --participants entries.toml {extensions.OPTIONS}"
    home.write_manifest(options, RULES | rules)
    settings += " --listen /ip4/127.0.0.1/tcp/0 --snapshot-every 8"
    home.run(f"init --node v --hotkey v --manifest subnet.toml {settings}")


def write_project(home: Home, name: str) -> str:
    """Returns the digest of the project's package."""
    home.write(f"{name}/worker.sh", Path(__file__).with_name("worker.sh").read_text())
    programs = 'validator = "sh worker.sh"\nrunner = "sh worker.sh"\n'
    home.write(f"{name}/ganglion.toml", f'description = "{name}"\n{programs}')
    return str(home.json(f"package pack {name}")["digest"])


def competition(home: Home) -> dict[str, Any]:
    """An invited miner leads with a private submission. An upgrade is pending, without consent."""
    first, _ = write_project(home, "first"), write_project(home, "second")
    options = "--competition --package first --batch-size 1 --hold 2 --time-limit 500ms"
    options += " --rules 3"
    rules = {"epoch_length": '"3s"', "trials": 1, "fetch_epochs": 1, "work": 1000}
    rules["competition.private_epochs"] = DISTANT_EPOCH
    create(home, options, rules, "--package-worker validator --sandbox-command env")
    home.run(f"package allow {first} --node v")
    home.write("submission", "0.75")
    with home.start(f"{RUN} --listen {home.listen}"):
        home.wait_for_epoch(1)
        invitation = home.get("/v1/invitation")["line"]
        line = f"join {invitation} --node m --submit submission --name entrant --coldkey c --yes"
        line += " --quiet --no-password --listen /ip4/127.0.0.1/tcp/0"
        with home.start(f"{line} --api 127.0.0.1:{free_port()}") as miner:
            try:
                extensions.operate(home)
                home.run(f"subnet revise --package second --effective {DISTANT_EPOCH} {SIGN}")
                wait_for("a leader", lambda: home.get("/v1/competition")["leader"], 180)
                home.wait_for_epoch(home.epoch() + 3)
            finally:
                miner.terminate()
        require(home.get("/v1/competition")["leader"]["private"], "the submission is public")
        routes = ["/v1/package", "/v1/links", "/v1/gateways", "/v1/records", "/v1/competition"]
        facts = observe(home, routes)
    # A node must find its packages in its own data directory.
    shutil.rmtree(home.path / "home/packages")
    return facts | {"invitation": invitation}


def successor(home: Home) -> dict[str, Any]:
    """A subnet with external weights adopts rules 3, is relaunched, and is supplied a vector."""
    create(home, "--external-weights --epoch-length 2s --burn-uid 0", {})
    with home.start(RUN):
        home.wait_for_epoch(1)
        home.run(f"subnet revise rules=3 {SIGN}")
        effective = home.epoch() + RULES["revision_delay"]
        extensions.operate(home)
        home.wait_for_epoch(effective + 1)
    home.run("subnet relaunch --node v --force")
    home.run("subnet switch successor.toml --node v --force --no-run")
    with home.start(RUN):
        home.wait_for_epoch(1)
        home.run(f"set-weights {home.address('idle')}=3 {home.address('v')}=1 --node v")
        home.wait_for_epoch(9)
        return observe(home, ["/v1/weights", "/v1/links", "/v1/gateways", "/v1/records"])


def follow(home: Home, name: str, api: Api) -> AbstractContextManager[object]:
    """Runs a node whose only peer is `v`."""
    line = f"run --node {name} --exit-with-stdin --quiet --api {api.address}"
    return home.start(f"{line} --bootnode {home.bootnode()}")


def wait_until_synced(home: Home, api: Api) -> None:
    epoch = home.epoch()

    def has_epoch() -> bool:
        return bool((api.get("/v1/status")["epoch"] or 0) >= epoch)

    wait_for(f"a follower to reach epoch {epoch}", has_epoch, 120, retry=(RequestError,))


def jump(home: Home) -> dict[str, Any]:
    """Two nodes return after their next epoch is pruned. `idle` jumps, and `waiting` may not."""
    options = "--rules 3 --external-weights --epoch-length 2s --owner c"
    create(home, options, {"unbonding_epochs": 16, "rewards.era_epochs": 8})
    home.run("keys new --name waiting --no-password")
    settings = "--manifest subnet.toml --listen /ip4/127.0.0.1/tcp/0"
    home.run(f"init --node idle --hotkey idle {settings}")
    home.run(f"init --node waiting --hotkey waiting {settings} --require-checkpoint")
    idle, waiting = Api(free_port()), Api(free_port())
    with home.start(f"{RUN} --listen {home.listen}"):
        with follow(home, "idle", idle), follow(home, "waiting", waiting):
            home.wait_for_epoch(3)
            home.run(f"set-weights {home.address('idle')}=1 --node v")
            wait_until_synced(home, idle)
            wait_until_synced(home, waiting)
        home.wait_for_epoch(COMPACTED_AT)
        with follow(home, "idle", idle), follow(home, "waiting", waiting):
            wait_until_synced(home, idle)
            wait_for("jump.json", (home.path / "home/nodes/waiting/jump.json").exists, 120)
            home.run(f"subnet revise immunity_period=20 --effective {DISTANT_EPOCH} {SIGN}")
            home.run(f"subnet withdraw 1 {SIGN}")
            facts = observe(home, [])
            wait_until_synced(home, idle)
    (skipped,) = home.json("db info --node idle")["epochs"]["skipped"]
    return facts | {"skipped": skipped}


def move(home: Home) -> dict[str, Any]:
    """`v` exports its signing history after it has voted in an epoch that needs all validators."""
    create(home, "--rules 3 --external-weights --epoch-length 2s", {}, validators="v w x")
    settings = "--manifest subnet.toml --listen /ip4/127.0.0.1/tcp/0"
    for name in ("w", "x"):
        home.run(f"init --node {name} --hotkey {name} {settings}")

    # `w` and `x` take turns, so `v` gets a quorum of lists but no quorum of votes.
    with home.start(f"{RUN} --listen {home.listen}"):
        with follow(home, "w", Api(free_port())):
            with follow(home, "x", Api(free_port())):
                home.wait_for_epoch(9)
            time.sleep(TURN_SECONDS)
        with follow(home, "x", Api(free_port())):
            time.sleep(TURN_SECONDS)
        facts = observe(home, [])

    history = home.run("keys history export --node v")
    require(json.loads(history)["step"] > 0, "the validator has not voted: record again")
    home.write("v.history", history)
    home.run("backup --node v --out v.backup")
    home.run("restore v.backup --node restored --wait-for-peer")
    return facts


def lasting(value: Any) -> Any:
    """The value, with only the types of the fields that change while the subnet runs."""
    if isinstance(value, dict):
        return {k: fields(v) if k in CHANGING else lasting(v) for k, v in value.items()}
    return [lasting(one) for one in value] if isinstance(value, list) else values(value)


def observe(home: Home, routes: list[str]) -> dict[str, Any]:
    """The last epoch, and the answers that a node must still give some epochs later."""
    epoch = home.epoch()
    answers = {route: lasting(home.get(route)) for route in routes}
    payouts = f"/v1/epochs/{epoch}/payouts"
    return {"epoch": epoch, "routes": answers | {payouts: values(home.get(payouts))}}


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    binary, out = (Path(argument).resolve() for argument in sys.argv[1:])
    for record, commands in (
        (competition, ["db verify --node m", "package pack first"]),
        (successor, ["subnet id subnet.toml"]),
        (jump, ["db verify --node idle", "db verify --node waiting", "snapshot list --node idle"]),
        (move, ["db verify --node w", "db verify --node restored"]),
    ):
        with tempfile.TemporaryDirectory() as directory:
            home = Home(binary, Path(directory), past=True)
            facts = record(home)
            pack(home.path, out / f"{record.__name__}.tar.gz")
            commands += ["subnet id home/nodes/v/subnet.toml", "db verify --node v"]
            commands += ["snapshot list --node v"]
            commands += [f"epoch replay {facts['epoch']} --dir home/nodes/v"]
            facts["stopped"] = record_steps(home, [("values", line) for line in commands])
            save(out / f"{record.__name__}.json", facts)


if __name__ == "__main__":
    main()
