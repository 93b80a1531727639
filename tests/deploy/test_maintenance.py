"""Follows docs/OPERATING.md under systemd, as a sole validator with a package and one miner.

Its service is upgraded from 0.3.0, gets a key with another password, is broken in ways that
`doctor` must name, and is restored with and without a peer. It must score after each step.
"""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.deploy.machine import Machine, booted, has_work, shipped
from tests.harness.checks import expect, expect_equal, until

DATA = ".ganglion/nodes/v1"
PROGRAM = "/usr/local/bin/ganglion"
INSTALL = "sudo cp -r --remove-destination /opt/{0}/bin /opt/{0}/share /usr/local"
# Quick restarts would reach systemd's limit on starts.
RESTART = "sudo systemctl reset-failed; sudo systemctl restart ganglion-v1"
FOUND = """
ganglion new demo
(umask 077; echo first >v1.password; echo second >v2.password)
ganglion keys new --name v1 --password-file v1.password
ganglion keys new --role coldkey --name default --no-password
ganglion subnet entry --role validator --hotkey v1 --coldkey default --stake 1000 \\
    --password-file v1.password >v1.toml
ganglion subnet new --rules 2 --name demo --task demo --package demo --batch-size 8 \\
    --answer-time 2s --scoring-time 1s --participants v1.toml --genesis-in 5s --out subnet.toml
ganglion init --node v1 --manifest subnet.toml --hotkey v1 --password-file v1.password \\
    --package-worker validator
ganglion package allow --all --node v1
ganglion service install --node v1
"""
ROTATE = """
ganglion keys new --name v2 --password-file v2.password
ganglion rotate --node v1 --from v1 --to v2 --hotkey-password-file v2.password
ganglion keys use v2 --node v1 --password-file v2.password
"""
LOSE_DISK = """
mv .ganglion/keys offline
sudo systemctl kill --signal KILL ganglion-v1
ganglion service uninstall --node v1
rm -rf .ganglion .cache demo subnet.toml
mkdir .ganglion; mv offline .ganglion/keys
"""


class Founder:
    """The validator's operator, an ordinary user with sudo."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine

    def sh(self, script: str) -> str:
        return self.machine.sh(script, "founder")

    def ask(self, command: str) -> Any:
        return self.machine.ask(f"{command} --node v1", "founder")

    def epoch(self) -> int:
        return int(self.ask("status")["epoch"])

    def scores(self, when: str) -> None:
        until(f"it signs {when}", lambda: self.ask("status").get("signing"), pause=2)
        began = self.epoch()

        def has_scored() -> bool:
            rounds = self.ask("rounds")["rounds"]
            return any(one["epoch"] > began + 1 and has_work(one) for one in rounds)

        until(f"it scores {when}", has_scored, pause=2)

    def problems(self, program: str = PROGRAM) -> dict[str, str]:
        """Returns the warnings and errors of `doctor`, each sentence with its code."""
        report = json.loads(self.sh(f"{program} doctor --node v1 --json || true"))
        bad = [one for one in report["findings"] if one["level"] in ("warning", "error")]
        # The machine has no time server.
        return {one["sentence"]: one["code"] for one in bad if one["code"] != "clock-free"}

    def is_told(self, cause: str, program: str = PROGRAM) -> None:
        until(f"doctor says: {cause}", lambda: cause in " ".join(self.problems(program)), 60)
        found = self.problems(program)
        expect("it blames no other node", "other-node" not in found.values(), found)

    def is_well(self) -> None:
        # A busy machine can spoil a round, which is reported as `not-well`.
        found = self.problems()
        expect("doctor finds no fault", set(found.values()) <= {"not-well"}, found)


def launch(founder: Founder) -> None:
    founder.sh(INSTALL.format("old") + FOUND)
    line = founder.sh("ganglion subnet invite --node v1")
    founder.machine.join("miner", line, "--mine --no-password")
    founder.machine.sh("ganglion service install", "miner")
    founder.scores("on 0.3.0")


def upgrade(founder: Founder) -> None:
    founder.sh(INSTALL.format("new"))
    founder.sh("ganglion backup --node v1 --out old.backup")
    founder.sh("ganglion restore old.backup --data-dir copy; ganglion db verify --data-dir copy")
    founder.sh(f"sudo chown -R founder {DATA}")
    founder.is_told("still runs the old one")
    founder.sh(RESTART)
    founder.scores("after the upgrade")
    founder.sh(f"sudo chmod 755 {PROGRAM}")
    founder.is_well()


def rotate(founder: Founder) -> None:
    founder.sh(ROTATE)
    founder.is_told("its settings name another")
    founder.sh(RESTART)
    founder.scores("with the new key")
    founder.is_well()


def restore(founder: Founder) -> None:
    machine = founder.machine
    founder.sh("ganglion backup --node v1 --out v1.backup")
    saved = founder.epoch()
    until("five epochs pass", lambda: machine.ask("status", "miner")["epoch"] >= saved + 5, pause=2)
    founder.sh(LOSE_DISK)
    last = machine.ask("status", "miner")
    founder.sh("ganglion restore v1.backup --node v1; ganglion service install --node v1")
    founder.scores("after the restore")
    expect_history(founder, last)
    founder.is_well()
    pid = machine.sh("touch /dev/shm/host; systemctl show --value -p MainPID ganglion-v1")
    shared = machine.sh(f"nsenter --mount --target {pid} ls /dev/shm")
    expect("it has its own /dev/shm", "host" not in shared)


def expect_history(founder: Founder, last: dict[str, Any]) -> None:
    """Compares the restored validator with the miner's status at the time of the loss."""
    epoch = last["epoch"]
    expect_equal(f"it has cut {epoch}", founder.ask(f"epoch show {epoch}")["cut"], last["cut"])
    log = founder.sh("sudo journalctl --invocation 0 -u ganglion-v1")
    before, signs, _ = log.partition("signing active=true")
    expect("it fetched that before it signed", signs and f"caught up epoch={epoch} " in before, log)
    later = range(epoch + 1, founder.epoch() + 1)
    expect("it is not accused", not any(founder.ask(f"epoch show {n}")["evidence"] for n in later))
    miner = founder.machine.ask("status", "miner")
    expect("the miner follows", miner["epoch"] > epoch and not miner["forks"], miner)


def restore_without_peer(founder: Founder) -> None:
    """The miner returns later, and does not know the validator's new address."""
    founder.sh(LOSE_DISK)
    last = founder.machine.ask("status", "miner")
    founder.sh("sudo systemctl stop ganglion-default")
    command = "ganglion restore v1.backup --node v1"
    asked = founder.sh(f"! echo n | script -qec '{command}' /dev/null")
    expect("it states the risk, and asks", "forks the subnet" in asked and "[y/N]" in asked, asked)
    founder.sh(f"{command} --wait-for-peer")
    founder.sh("GANGLION_LISTEN=/ip4/127.0.0.1/tcp/7900 ganglion service install --node v1")
    founder.sh(f"sleep {3 * last['epoch_ms'] // 1000}")
    expect("it waits for a peer", not founder.ask("status")["signing"])
    founder.sh("sudo systemctl start ganglion-default")
    founder.scores("once the miner is back")
    expect_history(founder, last)


def break_service(founder: Founder) -> None:
    founder.sh(f"sudo chown root {DATA}/watermark; sudo chmod 600 {DATA}/watermark")
    founder.is_told("watermark (owner 0")
    founder.sh(f"sudo chown founder {DATA}/watermark; sudo ln -sf /opt/new/bin/ganglion {PROGRAM}")
    founder.is_told("still runs the old one")
    founder.sh(f"sudo cp v1.password /etc/credstore/ganglion-v1.password; {RESTART}")
    founder.is_told("wrong password")
    founder.sh(f"ganglion keys use v2 --node v1; sudo rm {PROGRAM}; {RESTART}")
    founder.is_told("missing or not executable", "/opt/new/bin/ganglion")
    founder.sh(f"{INSTALL.format('new')}; {RESTART}")
    founder.scores("after the repairs")
    founder.is_well()
    log = founder.sh("sudo journalctl -p warning -u ganglion-v1")
    shown = [word for word in ("error[wrong-password]", " WARN ", " INFO ") if word in log]
    expect_equal("the journal has priorities", shown, ["error[wrong-password]", " WARN "])


@pytest.mark.root
@pytest.mark.needs("systemd-nspawn")
def test_a_service_scores_after_each_procedure(
    binary: Path, release_of: Callable[[str], Path]
) -> None:
    with booted() as machine:
        machine.unpack(shipped(binary), "/opt/new")
        machine.unpack(release_of("244c934f"), "/opt/old")
        machine.add_users("founder", "miner")
        for step in (launch, upgrade, rotate, restore, restore_without_peer, break_service):
            step(Founder(machine))
