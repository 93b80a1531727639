"""A prize for the image classifiers of examples/fashion."""

import os
import shutil
from pathlib import Path

from tests.authoring.people import eventually, figure
from tests.harness.checks import expect, expect_equal, require
from tests.prizes.subnet import DEPOSIT, Neighbour, Subnet, await_reports, subnet_in
from tests.projects.fashion import TRIAL_SECONDS, give, prepare, private

SLICE = 20


def launch(net: Subnet) -> None:
    source, root = os.environ.get("GANGLION_DOWNLOADS", ""), net.world.root
    require(source, "this needs GANGLION_DOWNLOADS")
    downloads = Path(shutil.copytree(source, root / "downloads"))
    (root / "pip.conf").write_text(f"[global]\nno-index = true\nfind-links = {downloads}\n")
    for one in net.founders:
        give(one, root / "pip.conf", ".config/pip/pip.conf")

    author, *others = net.founders
    prepare(author, downloads, passes=2)
    author.set("testnet.toml", rules=5, time_limit="2s")
    author.edit("testnet.toml", r"^least_score = .*$", "")
    author.edit("testnet.toml", r"\Z", '[testnet]\nanswer_time = "4s"\nscoring_time = "1s"\n')
    author.set("launch.toml", hold=1, submission_work=10_000, fetch_epochs=1)
    for one in others:
        give(one, author.home / "private", "private")
    net.launch(private)


def submit(net: Subnet, one: Neighbour, entry: str) -> tuple[str, str]:
    """Submits and goes offline. Returns the hotkey and the coldkey."""
    give(one, net.founders[0].cwd / "entries" / entry, entry)
    one.type("submit", entry, "--payee", net.chain.account(one.name), "--yes").finish()
    row = one.row()
    one.node.stop()
    return row["hotkey"], row["coldkey"]


def competition(root: Path, binary: Path) -> None:
    """The tokens follow the lead between offline authors, and the rest is refunded."""
    with subnet_in(root, binary) as net:
        chain, sponsor = net.chain, net.sponsor
        authors = pioneer, stranger = [Neighbour(net.world, it) for it in ("pioneer", "stranger")]
        first, second = (chain.account(one.name) for one in authors)
        launch(net)
        for one in authors:
            one.type("keys", "new", "--role", "coldkey", "--name", "default").finish()
            one.start("join", net.invitation)
        net.appoint()
        net.create(SLICE)
        prize = net.prize
        expect("it needed no override, and counts from submission", prize.shown["from_submission"])
        prize.deposit(DEPOSIT)
        await_reports(pioneer)

        def leader() -> str:
            return str((sponsor.get("competition")["leader"] or {}).get("hotkey"))

        linear, early = submit(net, pioneer, "linear.onnx")
        eventually("the linear model leads", lambda: leader() == linear, TRIAL_SECONDS)
        convolutional, late = submit(net, stranger, "convolutional.onnx")

        # The parent must finish a slice that the waiting entry can claim.
        end = prize.slice_end(chain.time()) * 1000
        eventually("a slice ends", lambda: sponsor.get(f"earnings?to_ms={end}"))
        eventually("the leader's offline author is paid", lambda: prize.balance(first))
        net.halt()
        net.relaunch()
        expect_equal("the better entry waited at the relaunch", leader(), linear)
        expect_equal("and has nothing yet", prize.balance(second), 0)
        before = prize.balance(first)

        eventually("it takes the lead", lambda: leader() == convolutional, TRIAL_SECONDS)
        net.stop_prize()
        eventually("its offline author is paid", lambda: prize.balance(second))
        dues = net.dues(heir=late)
        expect("its claim includes epochs of the parent", net.claimed > 0)
        net.settle(dues, {early: [first], late: [second]})
        expect_equal("the old leader got nothing during that trial", prize.balance(first), before)

        expect_equal("nothing is refunded before the grace ends", prize.balance(net.treasury), 0)
        chain.call("evm_setTime", prize.number("closesAt"))
        eventually("then a referee returns the rest", lambda: prize.balance(net.treasury))
        amounts = [prize.balance(account) for account in (first, second, net.treasury)]
        figure(f"the authors and the sponsor have {list(map(prize.tokens, amounts))}")
        expect_equal("deposit = payments + refund", sum(amounts), DEPOSIT)
