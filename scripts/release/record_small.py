#!/usr/bin/env python3
"""Record the features that the subnet of record.py does not have, in short subnets.

Usage: record_small.py BINARY OUT_DIR [NAME...] (see node/tests/fixtures/release/README.md).

Each gives NAME.tar.gz, and NAME.json with commands for the stopped nodes and with other facts.
"""

import json
import re
import shutil
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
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
# Of the 16 comparisons that the challenger of the launched subnet needs to win.
COMPARISONS = 12
# The recorded bars must outlast the recording by this many epochs.
BARRED_EPOCHS = 4
CRASHER = "sh first/worker.sh -1"
# The scorer records of the default track and of the second one, by their keys in tracks.json.
RECORDS = {"default_records": "scorer-records.json", "records": "scorer-records/1.json"}
CHANGING = {"epoch", "epochs", "cut", "counted", "stake_rao", "burned_pay_rao", "score_to_beat"}
CHANGING |= {"paid_rao", "lacks_majority", "support_rao", "needed_rao", "committee_rao", "ranking"}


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


def write_project(home: Home, name: str, other: str = 'runner = "sh worker.sh"') -> str:
    """Returns the digest of the project's package."""
    home.write(f"{name}/worker.sh", Path(__file__).with_name("worker.sh").read_text())
    programs = f'validator = "sh worker.sh"\n{other}\n'
    home.write(f"{name}/ganglion.toml", f'description = "{name}"\n{programs}')
    return str(home.json(f"package pack {name}")["digest"])


@contextmanager
def joined(home: Home, name: str, options: str, coldkey: str = "c") -> Iterator[None]:
    """Runs a miner that joins by the invitation of `v`."""
    line = f"join {home.get('/v1/invitation')['line']} --node {name} {options} --coldkey {coldkey}"
    line += " --yes --quiet --no-password --listen /ip4/127.0.0.1/tcp/0"
    line += f" --api 127.0.0.1:{free_port()}"
    with home.start(line) as miner:
        try:
            yield
        finally:
            miner.terminate()


def competition(home: Home) -> dict[str, Any]:
    """An invited miner leads with a private submission. An upgrade is pending, without consent."""
    first, _ = write_project(home, "first"), write_project(home, "second")
    options = "--competition --package first --batch-size 1 --hold 2 --time-limit 500ms"
    options += " --rules 5"
    rules = {"epoch_length": '"3s"', "trials": 1, "fetch_epochs": 1, "work": 1000}
    rules["competition.private_epochs"] = DISTANT_EPOCH
    create(home, options, rules, "--package-worker validator --sandbox-command env")
    home.run(f"package allow {first} --node v")
    home.write("submission", "0.75")
    with home.start(f"{RUN} --listen {home.listen}"):
        home.wait_for_epoch(1)
        invitation = home.get("/v1/invitation")["line"]
        with joined(home, "m", "--submit submission --name entrant"):
            extensions.operate(home)
            home.run(f"subnet revise --package second --effective {DISTANT_EPOCH} {SIGN}")
            wait_for("a leader", lambda: home.get("/v1/competition")["leader"], 180)
            home.wait_for_epoch(home.epoch() + 3)
        require(home.get("/v1/competition")["leader"]["private"], "the submission is public")
        routes = ["/v1/package", "/v1/links", "/v1/gateways", "/v1/records", "/v1/competition"]
        facts = observe(home, routes)
    # A node must find its packages in its own data directory.
    shutil.rmtree(home.path / "home/packages")
    return facts | {"invitation": invitation}


def successor(home: Home) -> dict[str, Any]:
    """A subnet with external weights adopts rules 5, is relaunched, and is supplied a vector."""
    create(home, "--rules 1 --external-weights --epoch-length 2s --burn-uid 0", {})
    with home.start(RUN):
        home.wait_for_epoch(1)
        home.run(f"subnet revise rules=5 {SIGN}")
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
    options = "--rules 5 --external-weights --epoch-length 2s --owner c"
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


def stop_during_takeover(home: Home) -> None:
    """Leaves a second node of `x` that waits to take over that key. Its peer is a copy of `v`."""
    nodes, api = home.path / "home/nodes", Api(free_port())
    shutil.copytree(nodes / "v", nodes / "copy")
    home.run("init --node takeover --hotkey x --manifest subnet.toml --listen /ip4/127.0.0.1/tcp/0")
    with home.start(f"run --node copy --exit-with-stdin --quiet --listen {home.listen}"):
        home.wait_for_epoch(1)
        with follow(home, "takeover", api):
            wait_until_synced(home, api)
    shutil.rmtree(nodes / "copy")

    key = bytes.fromhex(home.json("keys show x")["keys"][0]["public"].removeprefix("0x"))
    stored = (nodes / "takeover/local-takeover").read_bytes()
    require(key in stored, "the wait has ended: record again")


def move(home: Home) -> dict[str, Any]:
    """`v` exports its signing history after it has voted in an epoch that needs all validators."""
    create(home, "--rules 5 --external-weights --epoch-length 2s", {}, validators="v w x")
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

    stop_during_takeover(home)
    history = home.run("keys history export --node v")
    require(json.loads(history)["step"] > 0, "the validator has not voted: record again")
    home.write("v.history", history)
    home.run("backup --node v --out v.backup")
    home.run("restore v.backup --node restored --wait-for-peer")
    return facts


def revise(home: Home, change: str) -> int:
    """Returns the number of the new revision."""
    return int(re.findall(r"Revision (\d+)", home.run(f"subnet revise {change} {SIGN}"))[0])


def wait_for_upgrade(home: Home) -> None:
    wait_for("the upgrade", lambda: home.get("/v1/revisions").get("last_upgrade"), 240)


def tracks(home: Home) -> dict[str, Any]:
    """Tracks are revised and get leaders, revisions are revoked, and each bars a miner."""
    digest = write_project(home, "first", 'miner = "sh worker.sh 0.5"')
    options = "--rules 5 --package first --batch-size 1 --epoch-length 3s --param level=1"
    options += " --track a=0.5 --track b=0.3 --track old=0.2"
    options += " --track-least-score b=0.01 --track-param b:level=2"
    create(home, options, {"revision_delay": 4}, "--package-worker validator")
    home.run(f"package allow {digest} --node v")

    def records(name: str) -> Any:
        return json.loads((home.path / "home/nodes/v" / name).read_text())

    def has_leaders() -> bool:
        return all(one["leader_uid"] for one in home.get("/v1/tracks")["tracks"][:2])

    def has_bar(name: str) -> bool:
        bars = [one["bar"] for one in records(name)["miners"].values() if one["bar"]]
        return any(bar["until"] > home.epoch() + BARRED_EPOCHS for bar in bars)

    def crasher(track: str) -> AbstractContextManager[None]:
        options = f"--hotkey crasher-{track} --track {track}"
        return joined(home, f"crasher-{track}", f"{options} --worker-command '{CRASHER}'")

    with home.start(f"{RUN} --listen {home.listen}"):
        home.wait_for_epoch(1)
        mine = f"--mine --once --allow-code {digest}"
        with joined(home, "a", f"{mine} --hotkey a"):
            home.run("set-track old --hotkey idle --node v")
            with joined(home, "b", f"{mine} --hotkey b --track b"):
                revise(home, "--track a=0.7 --track old=0")
                returned = revise(home, "--param level=3")
                wait_for_upgrade(home)
                home.run(f"review --undo {returned} {SIGN}")
                cancelled = revise(home, f"immunity_period=20 --effective {DISTANT_EPOCH}")
                home.run(f"review --undo {cancelled} {SIGN}")
                shared = observe(home, [])["routes"]
                revise(home, "payout.leader=true payout.hold=2")
                revise(home, f"--track a=0.6 --track b=0.4 --effective {DISTANT_EPOCH}")
                wait_for("the leaders", has_leaders, 120)
                with crasher("a"), crasher("b"):
                    wait_for("the bars", lambda: all(map(has_bar, RECORDS.values())), 240)
                    facts = observe(home, ["/v1/tracks", "/v1/revisions"])
    facts["routes"] |= shared
    # After a restart, this is null at first, and then depends on the miners that are online.
    for track in facts["routes"]["/v1/tracks"]["tracks"]:
        track["scoring"] = fields(None)

    for name in ("packages", "nodes/a", "nodes/crasher-a", "nodes/crasher-b"):
        shutil.rmtree(home.path / "home" / name)
    home.run("backup --node v --out v.backup")
    return facts | {key: records(name) for key, name in RECORDS.items()}


def damage(home: Home, name: str, cut: str) -> None:
    """Flips a bit in the log record of the cut that follows `cut`."""
    segment = home.path / "home/nodes" / name / "certificates-00000000.log"
    data = bytearray(segment.read_bytes())
    data[data.rindex(bytes.fromhex(cut))] ^= 1
    segment.write_bytes(data)


def repair(home: Home) -> dict[str, Any]:
    """`archive` fills the gap before its snapshot, and `idle` fetches an epoch lost to damage."""
    create(home, "--rules 5 --external-weights --epoch-length 2s", {"rewards.era_epochs": 8})
    home.run("keys new --name archive --no-password")
    settings = "--manifest subnet.toml --listen /ip4/127.0.0.1/tcp/0 --snapshot-every 8"
    home.run(f"init --node idle --hotkey idle {settings}")
    home.run(f"init --node archive --hotkey archive {settings} --archive true")
    nodes, damaged = home.path / "home/nodes", 5
    idle, archive = Api(free_port()), Api(free_port())
    with home.start(f"{RUN} --listen {home.listen}"), follow(home, "idle", idle):
        home.wait_for_epoch(1)
        home.run(f"set-weights {home.address('idle')}=1 --node v")
        home.wait_for_epoch(11)
        wait_until_synced(home, idle)
        before = home.get(f"/v1/epochs/{damaged}/cut")["prev"]

    checkpoint = home.json("snapshot list --node v")[-1]["checkpoint"]
    home.run("snapshot export --node v --epoch 8 --out state.snapshot")
    home.run(f"snapshot import --node archive state.snapshot --checkpoint {checkpoint}")
    damage(home, "idle", before)
    backup = home.attempt("backup --node idle --out damaged.backup --json")
    require(json.loads(backup.stdout)["damage"], "no damage is found")
    home.run("recover --node idle")
    shutil.copytree(nodes / "idle", nodes / "unfilled")

    routes = [f"/v1/epochs/{at}/{part}" for at in (1, damaged) for part in ("cut", "payouts")]

    def is_filled() -> bool:
        files = ("idle/backfill/*.items", "archive/backfill/*.cuts", "archive/backfill/*.rows")
        return all(any(nodes.glob(one)) for one in files) and all(map(archive.get, routes))

    validator = home.start(f"{RUN} --listen {home.listen}")
    with validator, follow(home, "idle", idle), follow(home, "archive", archive):
        wait_for("the gaps to be filled", is_filled, 120, retry=(RequestError,))
        facts = observe(home, [])
        facts["routes"] |= {route: values(archive.get(route)) for route in routes}
        wait_until_synced(home, idle)
        wait_until_synced(home, archive)
    home.run("backup --node archive --out archive.backup")
    return facts | {"damaged": damaged}


def edit(home: Home, name: str, changes: dict[str, object]) -> None:
    """Gives other values to fields of a TOML file."""
    text = (home.path / name).read_text()
    for key, value in changes.items():
        text, count = re.subn(rf"(?m)^{key} = .*", f"{key} = {json.dumps(value)}", text)
        require(count, f"{name} has no field {key}")
    home.write(name, text)


def create_project(home: Home) -> None:
    """Writes the project `number`, which needs no Python. `created` is the unchanged template."""
    home.run("create --competition number")
    shutil.copytree(home.path / "number", home.path / "created")
    for file in home.path.glob("number/*.py"):
        file.unlink()
    write_project(home, "number")
    for name, score in {"baseline": 0.25, "better": 0.75, "useless": 0}.items():
        home.write(f"number/{name}.txt", str(score))
    testnet = home.path / "number/testnet.toml"
    text = testnet.read_text().replace('.py"', '.txt"')
    testnet.write_text(f'{text}\n[testnet]\nepoch_length = "4s"\n')
    worker = ["sh", "worker.sh"]
    changes = {"runner": worker, "command": worker, "batch_size": 1, "trials": 1}
    edit(home, "number/testnet.toml", changes | {"time_limit": "700ms"})
    changes = {"notice": "72s", "hold": 2, "submission_work": 1000, "fetch_epochs": 1}
    edit(home, "number/launch.toml", changes)


def found(home: Home) -> dict[str, Any]:
    """Launches the project with the founders `v` and `w`, and copies their unstarted nodes."""
    home.write("password", "public test password\n")
    for name in ("c", "d"):
        home.run(f"keys new --role coldkey --name {name} {PASSWORD}")
    line = home.json("founder --hotkey w --coldkey d")["line"]
    options = "--yes --no-run --sandbox-command env --snapshot-every 8"
    launcher = f"launch {line} --project number --address {home.listen} --coldkey c"
    invitation = home.json(f"{launcher} --node v --hotkey v {options}")["invitation"]
    shutil.copytree(home.path / "home/nodes/v", home.path / "home/nodes/unstarted-v")
    options += f" --allow-code {home.json('package pack number')['digest']}"
    with home.start(RUN):
        wait_for("the launcher", lambda: home.get("/v1/status"), 60, retry=(RequestError,))
        options += " --listen /ip4/127.0.0.1/tcp/0"
        home.run(f"founder {invitation} --node w --hotkey w {options}")
    shutil.copytree(home.path / "home/nodes/w", home.path / "home/nodes/unstarted-w")
    return {"founder": line, "invitation": invitation}


def has_trial(home: Home) -> bool:
    """Whether a challenger's trial is well under way."""
    trials = home.get("/v1/competition")["challengers"]
    return any(one["epochs"] >= COMPARISONS for one in trials)


def observe_trial(home: Home, routes: list[str]) -> dict[str, Any]:
    """Runs `v` alone. It is no quorum, so its answers stay exactly the same until `w` starts."""
    with home.start(RUN):
        home.wait_for_epoch(1)
        facts = observe(home, [])
        require(has_trial(home), "the trial has ended: record again")
        for route in ("/v1/competition", *routes):
            facts["routes"][route] = values(home.get(route))

    # The ranking is computed from the validators' reports, and a later release may correct it.
    board = facts["routes"]["/v1/competition"]
    board["ranking"] = fields(board["ranking"])
    return facts


def launch(home: Home) -> dict[str, Any]:
    """A launched competition stops during a trial, after one vote to undo its upgrade."""
    create_project(home)
    facts = found(home)
    second = Api(free_port())

    with home.start(RUN), follow(home, "w", second):
        home.wait_for_epoch(1)
        edit(home, "number/ganglion.toml", {"description": "upgraded"})
        home.run(f"propose number --yes {SIGN}")
        wait_until_synced(home, second)
        home.run(f"review --approve 1 --node w --api {second.address} --coldkey d {PASSWORD}")
        home.run(f"package allow {home.json('package pack number')['digest']} --node w")
        for name in ("leader", "challenger"):  # A public subnet's proof of work takes too long.
            home.run(f"keys new --name {name} --no-password")
            home.run(f"register --burn --hotkey {name} {SIGN}")
        with joined(home, "leader", "--hotkey leader --submit number/baseline.txt"):
            wait_for("a leader", lambda: home.get("/v1/competition")["leader"], 240)
        wait_for_upgrade(home)
        with joined(home, "challenger", "--hotkey challenger --submit number/better.txt"):
            home.run(f"review --undo 1 {SIGN}")
            wait_for("the trial", lambda: has_trial(home), 240)
        wait_until_synced(home, second)
    for name in ("packages", "projects", "nodes/leader", "nodes/challenger"):
        shutil.rmtree(home.path / "home" / name)
    return facts | observe_trial(home, ["/v1/revisions"])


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


def remove_bulk(home: Home) -> None:
    """Removes the large files that a node writes again when it starts."""
    for ballast in home.path.glob("home/nodes/*/ballast"):
        ballast.unlink()
    for sdk in home.path.glob("home/nodes/*/packages/sdk"):
        shutil.rmtree(sdk)


# Each subnet, and its own commands for the stopped nodes.
SUBNETS: dict[Callable[[Home], dict[str, Any]], list[str]] = {
    competition: ["db verify --node m", "package pack first"],
    successor: ["subnet id subnet.toml"],
    jump: ["db verify --node idle", "db verify --node waiting", "snapshot list --node idle"],
    move: ["db verify --node w", "db verify --node restored"],
    tracks: ["db verify --node b", "subnet show subnet.toml"],
    repair: [f"db verify --node {name}" for name in ("idle", "unfilled", "archive")],
    launch: [
        "db verify --node w",
        "subnet show number/subnet.toml",
        "package pack number",
        "package pack created",
    ],
}


def record(
    binary: Path, out: Path, subnet: Callable[[Home], dict[str, Any]], own_commands: list[str]
) -> None:
    """Runs a subnet, and saves its files and facts under the function's name."""
    with tempfile.TemporaryDirectory() as directory:
        home = Home(binary, Path(directory), past=True)
        facts = subnet(home)
        if subnet is not competition:
            remove_bulk(home)
        pack(home.path, out / f"{subnet.__name__}.tar.gz")

        commands = [*own_commands, "subnet id home/nodes/v/subnet.toml"]
        commands += ["db verify --node v", "snapshot list --node v"]
        commands += [f"epoch replay {facts['epoch']} --dir home/nodes/v"]
        facts["stopped"] = record_steps(home, [("values", line) for line in commands])
        save(out / f"{subnet.__name__}.json", facts)


def main() -> None:
    known = {subnet.__name__: subnet for subnet in SUBNETS}
    names = sys.argv[3:] or list(known)
    if len(sys.argv) < 3 or not known.keys() >= set(names):
        sys.exit(__doc__)
    binary, out = (Path(argument).resolve() for argument in sys.argv[1:3])
    for name in names:
        record(binary, out, known[name], SUBNETS[known[name]])


if __name__ == "__main__":
    main()
