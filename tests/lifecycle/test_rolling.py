"""Upgrades subnets of release 0.7.0 one node at a time, and changes no setting.

All operators have consented to all packages. The first subnet's package is unconfined. The second
one's is confined, and its scorer needs a key: two validators have it in their shell, and two from
`service install --env`. Those two run without systemd, with the variables of the unit that 0.7.0
prints. The subnet's next package gets the key only where `package_env` names it.

It needs Landlock, and the newest release must be 0.7.0.
"""

import re
import time
from contextlib import ExitStack
from datetime import datetime
from pathlib import Path

import pytest

from tests.harness.checks import expect, expect_equal, until
from tests.harness.processes import environment, run
from tests.lifecycle.operators import Operator, homes

SHELLS, SERVICES = ("shell-1", "shell-2"), ("service-1", "service-2")
VALIDATORS = (*SHELLS, *SERVICES)
EPOCH_SECONDS = 6
# A restart may cost the round that it interrupts, and one that begins while the node starts.
RESTART_ROUNDS = 2
NOTICE_EPOCHS = 12
VARIABLE, KEY = "JUDGE_API_KEY", "the-operators-own-key"
WORKER = f"""
import os
import ganglion_sdk as g

@g.setup
def load(ctx):
    key = os.environ.get("{VARIABLE}")
    with (ctx.dir / "keys").open("a") as log:
        print(VERSION, key, file=log)
    assert key or ctx.role == "miner", "the judge refuses"

@g.make_task
def make_task(rng):
    number = rng.randrange(10**6)
    return number, 2 * number

@g.score
def score(answer, secret):
    return float(answer == secret)

@g.miner
def double(number: int):
    return 2 * number

g.serve()
"""


class Subnet:
    """Four equal validators and a miner, which all run the subnet's package."""

    def __init__(self, root: Path, nodes: dict[str, Operator], is_confined: bool) -> None:
        self.root, self.nodes, self.is_confined = root, nodes, is_confined
        self.owner = nodes[VALIDATORS[0]]
        self.genesis, self.first_round = 0.0, 0
        self.scored: dict[str, set[int]] = {name: set() for name in VALIDATORS}
        self.excused: dict[str, set[int]] = {name: set() for name in nodes}
        self.variables = {name: environment(**{VARIABLE: KEY}) for name in VALIDATORS}
        self.variables["miner"] = environment()

    def write_project(self, version: int) -> Path:
        path = self.root / f"project-{version}"
        path.mkdir()
        (path / "worker.py").write_text(f"VERSION = {version}{WORKER}")
        programs = 'validator = "python3 worker.py"\nminer = "python3 worker.py"\n'
        (path / "ganglion.toml").write_text(programs + "confined = true\n" * self.is_confined)
        return path

    def launch(self) -> None:
        nodes = self.nodes.items()
        manifest = self.owner.found(
            "".join(one.entry(is_validator=name in VALIDATORS) for name, one in nodes),
            *("--name=rolling", "--task=doubles", "--rules=5", "--batch-size=2"),
            *(f"--package={self.write_project(1)}", f"--owner={self.owner.coldkey}"),
            *(f"--epoch-length={EPOCH_SECONDS}s", "--genesis-in=15s"),
        )
        (genesis,) = re.findall(r"(?m)^genesis_time = (.*)", manifest.read_text())
        self.genesis = datetime.fromisoformat(genesis.replace("Z", "+00:00")).timestamp()
        for name, one in nodes:
            role = "validator" if name in VALIDATORS else "miner"
            one.init(manifest, self.owner, "--package-worker", role)
            one.call("package", "allow", "--all")
            if name in SERVICES:
                self.variables[name] = service_variables(one, self.variables[name])
            self.start(name)
        self.first_round = self.await_common_round("0.7.0 scores", 1)

    def start(self, name: str) -> None:
        self.nodes[name].start("run", env=self.variables[name])

    def round(self) -> int:
        """Returns the epoch whose round has begun last."""
        return int((time.time() - self.genesis) // EPOCH_SECONDS) + 1

    def collect(self) -> None:
        """Notes the rounds with a full score, which a node may forget when it restarts."""
        for name in VALIDATORS:
            for epoch, report in self.nodes[name].node.finished_rounds().items():
                rows = (report["validator"] or {}).get("miners", [])
                if [row["score"] for row in rows] == [1] and not report["validator"]["void"]:
                    self.scored[name].add(epoch)

    def await_common_round(self, claim: str, since: int) -> int:
        """Waits for a round that all validators have scored, and returns its epoch."""

        def common() -> list[int]:
            self.collect()
            return [epoch for epoch in set.intersection(*self.scored.values()) if epoch >= since]

        until(claim, common)
        return max(common())

    def expect_none_missed(self, name: str) -> None:
        """A node counts only since its start, so this is asked before every stop."""
        epochs = self.nodes[name].get(f"epochs?from={self.first_round}&limit=100")
        missed = [row["epoch"] for row in epochs if row["missed"]]
        expect_equal(f"{name} has missed no epoch", missed, [])

    def restart(self, name: str, binary: Path) -> None:
        one = self.nodes[name]
        self.expect_none_missed(name)
        interrupted = self.round()
        one.stop()
        one.node.binary, one.command = binary, (binary, *one.command[1:])
        self.start(name)
        self.excused[name] |= set(range(interrupted, interrupted + RESTART_ROUNDS))
        self.await_common_round(f"all score after {name} has restarted", interrupted + 1)

    def upgrade(self, binary: Path) -> None:
        for name in ("miner", *VALIDATORS):
            self.restart(name, binary)
        last = self.await_common_round("the upgraded subnet scores", self.round() + 2)
        rounds = set(range(self.first_round, last + 1))
        for name in VALIDATORS:
            lost = rounds - self.scored[name]
            claim = f"{name} lost {len(lost)} of {len(rounds)} rounds, all to restarts"
            expect_equal(claim, lost - self.excused[name] - self.excused["miner"], set())

        nodes = self.nodes.values()
        until(f"epoch {last} is certified", lambda: min(map(last_epoch, nodes)) >= last)
        roots = {one.get(f"epochs/{last}")["state_root"] for one in nodes}
        expect_equal(f"all nodes have one state in epoch {last}", len(roots), 1)
        for name in self.nodes:
            self.expect_none_missed(name)


def last_epoch(one: Operator) -> int:
    return int(one.get("status")["epoch"])


def service_variables(one: Operator, shell: dict[str, str]) -> dict[str, str]:
    """Returns the variables of the node's unit, and that of its private `EnvironmentFile`."""
    unit = run(*one.command, "service", "install", "--print", "--env", VARIABLE, env=shell)
    expect("the key is in the unit's private file", "\nEnvironmentFile=" in unit, unit)
    variables = dict(re.findall(r'(?m)^Environment="(\w+)=(.*)"$', unit))
    return variables | {"HOME": str(Path.home()), VARIABLE: shell[VARIABLE]}


def keys_seen(one: Operator, version: int) -> set[str]:
    """Returns the values of the variable with which a version of the scorer has started."""
    lines = (one.home / "nodes/default/worker/keys").read_text().splitlines()
    return {line.split()[1] for line in lines if line.startswith(f"{version} ")}


def check_next_package(net: Subnet, binary: Path) -> None:
    for name in VALIDATORS:
        log = net.nodes[name].node.log.read_text()
        is_named = re.search(rf"keeps the variables that it has already seen: .*{VARIABLE}", log)
        expect(f"{name} logs the variable's name, not its value", is_named and KEY not in log)

    # A second restart must not forget what the first one has kept.
    named = (SHELLS[0], SERVICES[0])
    for name in VALIDATORS[:3]:
        if name in named:
            net.variables[name]["GANGLION_PACKAGE_ENV"] = VARIABLE
        net.restart(name, binary)
    others = [net.nodes[name] for name in VALIDATORS if name not in named]

    switch = last_epoch(net.owner) + NOTICE_EPOCHS
    upgrade = (f"--package={net.write_project(2)}", f"--effective={switch}")
    net.owner.call("subnet", "revise", *upgrade, "--coldkey=c")
    until(
        "the others' test rounds fail, and name the variable",
        lambda: all(VARIABLE in one.notices().get("package_failed", "") for one in others),
    )
    expect("that is before the upgrade", last_epoch(net.owner) < switch - 1)

    def have_switched() -> bool:
        net.collect()
        have_scored = all(max(net.scored[name]) >= switch for name in named)
        return have_scored and all(keys_seen(one, 2) for one in others)

    until("those who named it score with the next package", have_switched)
    for name in VALIDATORS:
        found = (keys_seen(net.nodes[name], 1), keys_seen(net.nodes[name], 2))
        claim = f"on {name}, the next package {'gets' if name in named else 'lacks'} the key"
        expect_equal(claim, found, ({KEY}, {KEY if name in named else "None"}))


@pytest.mark.parametrize("is_confined", [False, True], ids=["unconfined", "confined"])
def test_a_rolling_upgrade(
    is_confined: bool, release: Path, binary: Path, root: Path, stack: ExitStack
) -> None:
    net = Subnet(root, homes(release, root, stack, *VALIDATORS, "miner"), is_confined)
    net.launch()
    net.upgrade(binary)
    if is_confined:
        check_next_package(net, binary)
    else:
        notices = {code for one in net.nodes.values() for code in one.notices()}
        expect("the unconfined package keeps its consent", "upgrade_needs_consent" not in notices)
