"""Four founders launch a competition with the newest release, and a sponsor funds a prize on anvil.
They upgrade one node at a time, and one founder then goes back. Both procedures are those of
docs/operating/upgrade-a-node.md.

Both executables need the feature `evm`.
"""

import filecmp
import shutil
from collections import Counter
from collections.abc import Sequence
from itertools import accumulate
from pathlib import Path

import pytest

from tests.authoring.people import WAIT_SECONDS, eventually, figure
from tests.harness.api import Json
from tests.harness.checks import RequestError, expect, expect_equal, require, wait_for
from tests.harness.processes import Cli, run
from tests.harness.script import time_limit
from tests.prizes.chain import CHAIN_ID, pool_shares
from tests.prizes.subnet import DEPOSIT, Neighbour, Subnet, await_reports, says, subnet_in

SECONDS = 1500
# A slice without an epoch pays nothing. This one spans three of 16 s, so only a missed
# epoch can empty it.
SLICE = 48
# Shell commands from the manual.
KEEP = 'cp "$(command -v ganglion)" ganglion-previous'
INSTALL = 'install -m 755 "$1" "$(command -v ganglion)"'


def shell(one: Neighbour, line: str, *arguments: str | Path) -> None:
    run(*one.shell(), "sh", "-c", line, "sh", *arguments)


def history(one: Neighbour, last: int) -> list[Json]:
    """Returns a node's summaries of the epochs from 1 to `last`."""
    wait_for(f"epoch {last} at {one.name}", lambda: one.epoch() >= last, WAIT_SECONDS)
    pages = (one.get(f"epochs?from={first}&limit=100") for first in range(1, last + 1, 100))
    return [row for page in pages for row in page][:last]


def await_epoch(claim: str, one: Neighbour) -> None:
    epoch = one.epoch()
    eventually(claim, lambda: one.epoch() > epoch)


def prize_notices(one: Neighbour) -> list[str]:
    return [code for code in one.notices() if code.startswith("prize_")]


def expect_installed(people: Sequence[Neighbour], executable: Path) -> None:
    """Also compares the files, because both have one version number until the next release."""
    version = run(executable, "--version").split()[1]
    for one in people:
        is_installed = filecmp.cmp(one.bin / "ganglion", executable, shallow=False)
        found = (is_installed, one.get("status")["version"])
        expect_equal(f"{one.name} runs {executable.name}", found, (True, version))


class Competition:
    """A launched competition with one entry, and the prize that its author must get in full."""

    def __init__(self, net: Subnet) -> None:
        self.net = net
        self.miner = Neighbour(net.world, "miner")
        self.account = net.chain.account("miner")
        # The order of the upgrade, with the validators last.
        self.everyone = [self.miner, net.sponsor, *net.founders]
        self.running = list(self.everyone)
        # Each person replaces an executable of their own.
        for one in self.everyone:
            shared, one.bin = one.bin, one.home / "bin"
            run(*one.shell(), "cp", "-r", shared, one.bin)

    def launch(self) -> None:
        net, miner, author = self.net, self.miner, self.net.founders[0]
        author.create("--competition")
        author.set("testnet.toml", batch_size=4, trials=1)
        author.set("launch.toml", hold=1, submission_work=10_000, fetch_epochs=1)
        net.launch()
        shutil.copyfile(author.cwd / "better.py", miner.home / "entry.py")
        payee = f"{CHAIN_ID}:{self.account}"
        miner.start("join", net.invitation, "--submit", "entry.py", "--payee", payee)
        net.appoint()
        eventually("the entry leads, and earns", lambda: miner.row().get("incentive"))
        self.leader = miner.row()
        self.first_epoch = miner.epoch()

        net.create(SLICE)
        net.prize.deposit(DEPOSIT)
        await_reports(miner)

    def stop(self, one: Neighbour) -> None:
        self.expect_none_missed(one)
        one.node.stop()
        self.running.remove(one)

    def start(self, one: Neighbour) -> None:
        one.start("run")
        eventually(
            f"{one.name} is ready", lambda: not one.cli.attempt("status", "--ready").returncode
        )
        self.running.append(one)

    def expect_none_missed(self, one: Neighbour) -> None:
        """A node counts only since its start, so this is asked before every stop."""
        # Epoch 1 waits for the founders to start, so it may be late.
        missed = [row["epoch"] for row in history(one, one.epoch())[1:] if row["missed"]]
        expect_equal(f"{one.name} has missed no epoch", missed, [])

    def check_ledger(self) -> None:
        """Checks every epoch so far, on every running node."""
        last = max(one.epoch() for one in self.running)
        fields = ("epoch", "cut", "result_root", "state_root")
        roots = {
            one.name: [[row[field] for field in fields] for row in history(one, last)]
            for one in self.running
        }
        first, *others = roots.values()
        require([row[0] for row in first] == list(range(1, last + 1)), f"a gap in {first}")
        is_equal = all(other == first for other in others)
        expect(f"{len(roots)} nodes have equal roots in all {last} epochs", is_equal, roots)

        def is_paid(epoch: int) -> bool:
            rows = self.running[0].get(f"epochs/{epoch}")["rows"]
            return any(it["hotkey"] == self.leader["hotkey"] and int(it["paid_rao"]) for it in rows)

        unpaid = [epoch for epoch in range(self.first_epoch, last + 1) if not is_paid(epoch)]
        expect_equal(
            f"the leader was paid in each of epochs {self.first_epoch} to {last}", unpaid, []
        )

    def dues(self, one: Neighbour, end: int) -> list[int]:
        """Returns the leader's total after each slice up to `end`, by a node's statements."""
        prize = self.net.prize
        period = f"earnings?to_ms={end * 1000}"
        wait_for("the slice's end", lambda: one.get(period), WAIT_SECONDS, retry=(RequestError,))

        def statement(from_ms: int, to_ms: int, pool: int) -> Counter[str]:
            query = f"from_ms={from_ms}&to_ms={to_ms}&pool_rao={pool}&from_submission=true"
            return pool_shares(one.get(f"earnings?{query}"))

        ends = [*range(prize.shown["start"] + SLICE, end, SLICE), end]
        return [prize.dues(statement, until)[self.leader["coldkey"]] for until in ends]

    def check_prize(self, when: str, end: int) -> None:
        """Waits until the chain has paid the slices up to `end`, and checks every payment."""
        prize, start = self.net.prize, self.net.prize.shown["start"]
        dues = self.dues(self.running[-1], end)
        due = dues[-1]
        # The terms alone say what whole slices are worth. Rounding down can cost one unit in all.
        count = (end - start) // SLICE
        worth = prize.amount * count * SLICE // (prize.shown["end"] - start)
        expect(
            f"the leader has earned in full up to slice {count}",
            0 <= worth - dues[count - 1] <= 1,
            dues,
        )
        eventually(f"the prize is paid {when}", lambda: prize.balance(self.account) >= due)

        # Totals are cumulative, so a slow referee may pay two slices at once.
        totals = list(accumulate(int(log["data"], 16) for log in prize.payments(self.account)))
        latest = self.slice_end() - SLICE
        dues = self.dues(self.running[-1], max(end, min(latest, prize.number("endsAt"))))
        expect("each payment is exact to the last unit", set(totals) <= set(dues), (totals, dues))
        slices = dues.index(totals[-1]) + 1
        figure(f"slices: {slices}; payments: {len(totals)}; tokens: {prize.tokens(totals[-1])}")

    def slice_end(self) -> int:
        return self.net.prize.slice_end(self.net.chain.time())


def upgrade(game: Competition, one: Neighbour, binary: Path) -> None:
    shell(one, KEEP)
    one.cli.call("backup", "--out", "before-upgrade.backup")
    shell(one, INSTALL, binary)
    await_epoch("the node runs on while its executable is replaced", one)
    game.stop(one)
    await_epoch(f"the subnet continues without {one.name}", game.running[0])
    game.start(one)
    expect_installed([one], binary)
    eventually("it has no notice about the prize", lambda: not prize_notices(one))


def go_back(game: Competition, one: Neighbour, release: Path) -> None:
    previous = Cli(*one.shell(), "./ganglion-previous")
    game.stop(one)
    says("the release reads the data", previous.call("db", "verify"), "all checks passed")
    shell(one, INSTALL, "ganglion-previous")
    game.start(one)
    expect_installed([one], release)
    eventually("it signs", lambda: one.get("status")["signing"])
    one.cli.call("backup", "--out", "after-going-back.backup")


def depend_on(game: Competition, one: Neighbour) -> None:
    """Leaves three validators and three referees, so that no quorum is possible without `one`."""
    net, prize = game.net, game.net.prize
    net.stop_prize()
    absent = [net.sponsor, net.founders[1]]
    for other in absent:
        game.stop(other)
    first, end = one.epoch() + 2, prize.number("endsAt")

    game.check_prize("to its end, by referees of both releases", end)
    voted = prize.vote(net.accounts[one], game.account)
    expect_equal("the contract has its vote for the whole sum", voted, prize.balance(game.account))
    history(net.founders[0], first)
    members = net.founders[0].get(f"epochs/{first}/signers")["members"]
    signers = [member["hotkey"] for member in members if member["signed"]]
    expect("another node's certificate has its signature", one.row()["hotkey"] in signers, members)
    for other in absent:
        game.start(other)


def play(net: Subnet, release: Path, binary: Path) -> None:
    newer = Path(shutil.copy(binary, net.world.root / "ganglion-newer"))
    newer.chmod(0o755)

    game = Competition(net)
    game.launch()
    expect_installed(game.everyone, release)
    game.check_prize("before the upgrade", net.prize.shown["start"] + SLICE)
    game.check_ledger()

    for count, one in enumerate(game.everyone, 1):
        end = game.slice_end()
        upgrade(game, one, newer)
        game.check_prize(f"with {count} of {len(game.everyone)} nodes upgraded", end)
        game.check_ledger()

    returning = net.founders[-1]
    go_back(game, returning, release)
    depend_on(game, returning)
    eventually(
        "all validators score",
        lambda: len(net.sponsor.get("status")["scoring"]["scoring_uids"]) == len(net.founders),
    )
    game.check_ledger()
    for one in game.everyone:
        game.expect_none_missed(one)
    expect_installed([returning], release)
    expect_installed([one for one in game.everyone if one is not returning], newer)

    end = net.prize.number("endsAt")
    dues = game.dues(returning, end)
    expect_equal("both releases print the same statements", game.dues(net.sponsor, end), dues)
    coldkey = game.leader["coldkey"]
    net.settle(Counter({coldkey: dues[-1]}), {coldkey: [game.account]})


@pytest.mark.namespaces
@pytest.mark.chain
@pytest.mark.needs("setpriv", "bwrap")
def test_founders_upgrade_and_one_goes_back(binary: Path, release: Path, root: Path) -> None:
    with time_limit(SECONDS), subnet_in(root, release) as net:
        play(net, release, binary)
