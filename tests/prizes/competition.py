"""A prize for the image classifiers of examples/fashion."""

import shutil
from pathlib import Path

from tests.authoring.people import eventually, figure
from tests.harness.checks import expect, expect_equal
from tests.harness.processes import path_in
from tests.prizes.accidents import refuses
from tests.prizes.subnet import DEPOSIT, Neighbour, Subnet, await_reports, says, subnet_in
from tests.projects.fashion import TRIAL_SECONDS, give, prepare, private

SLICE = 20


def launch(net: Subnet, *, has_back_pay: bool) -> None:
    source, root = path_in("GANGLION_DOWNLOADS"), net.world.root
    downloads = Path(shutil.copytree(source, root / "downloads"))
    (root / "pip.conf").write_text(f"[global]\nno-index = true\nfind-links = {downloads}\n")
    for one in net.founders:
        give(one, root / "pip.conf", ".config/pip/pip.conf")

    author, *others = net.founders
    prepare(author, downloads, passes=2)
    author.set("testnet.toml", time_limit="2s")
    if has_back_pay:
        author.keep_rules_5()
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


def create(net: Subnet, *, has_back_pay: bool) -> None:
    if has_back_pay:
        net.create(SLICE)
    else:
        creation = (*net.creation(SLICE), "-y")
        refuses("an hour is too short for two heats", net.sponsor, "longest_heat", *creation)
        text = net.create(SLICE, "--accept-risks")
        says("the sponsor sees who is paid", text, rf"^pays +the leader 40 every {SLICE}s")
        expect("and nothing of unsettled pay", "unsettled" not in text, text)
    counts = net.prize.shown["from_submission"]
    expect_equal("only rules 5 count from submission", counts, has_back_pay)


def play(root: Path, binary: Path, *, has_back_pay: bool) -> None:
    with subnet_in(root, binary) as net:
        chain, sponsor = net.chain, net.sponsor
        authors = pioneer, stranger = [Neighbour(net.world, it) for it in ("pioneer", "stranger")]
        first, second = (chain.account(one.name) for one in authors)
        launch(net, has_back_pay=has_back_pay)
        for one in authors:
            one.type("keys", "new", "--role", "coldkey", "--name", "default").finish()
            one.start("join", net.invitation)
        net.appoint()
        create(net, has_back_pay=has_back_pay)
        prize = net.prize
        prize.deposit(DEPOSIT)
        await_reports(pioneer)

        def leader() -> str:
            return str((sponsor.get("competition")["leader"] or {}).get("hotkey"))

        linear, early = submit(net, pioneer, "linear.onnx")
        eventually("the linear model leads", lambda: leader() == linear, TRIAL_SECONDS)
        convolutional, late = submit(net, stranger, "convolutional.onnx")

        # The parent must finish a slice in which the entry waits.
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
        expect_equal("only back pay claims epochs of the parent", net.claimed > 0, has_back_pay)
        net.settle(dues, {early: [first], late: [second]})
        was_paid = prize.balance(first) > before
        expect_equal("without it, the old leader was paid in the trial", was_paid, not has_back_pay)

        expect_equal("nothing is refunded before the grace ends", prize.balance(net.treasury), 0)
        chain.call("evm_setTime", prize.number("closesAt"))
        eventually("then a referee returns the rest", lambda: prize.balance(net.treasury))
        amounts = [prize.balance(account) for account in (first, second, net.treasury)]
        figure(f"the authors and the sponsor have {list(map(prize.tokens, amounts))}")
        expect_equal("deposit = payments + refund", sum(amounts), DEPOSIT)


def competition(root: Path, binary: Path) -> None:
    """The tokens follow the lead between offline authors, and the rest is refunded."""
    play(root, binary, has_back_pay=False)


def back_pay(root: Path, binary: Path) -> None:
    """Under rules 5, the winner is also paid for its wait, across a relaunch."""
    play(root, binary, has_back_pay=True)
