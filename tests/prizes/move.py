"""A prize that is under way while its competition is raised from rules 5 to rules 6."""

import shutil
from collections import Counter
from pathlib import Path

from tests.authoring.people import eventually
from tests.authoring.upgrades import approve
from tests.harness.api import Json
from tests.harness.checks import expect, expect_equal
from tests.harness.processes import run
from tests.harness.release import find_release
from tests.prizes.chain import CHAIN_ID, pool_shares
from tests.prizes.subnet import DEPOSIT, Neighbour, Subnet, at_once, await_reports, subnet_in

# Three epochs.
SLICE = 48
HEAT_SECONDS = 900


def launch(net: Subnet) -> None:
    author = net.founders[0]
    author.create("--competition")
    author.set("testnet.toml", trials=1)
    author.set("launch.toml", hold=1, submission_work=10_000, fetch_epochs=1, notice=f"{SLICE}s")
    net.launch()


def entry(net: Subnet, one: Neighbour) -> Json:
    return dict(net.sponsor.get(f"submissions/{one.row()['uid']}"))


def enter(net: Subnet, name: str, model: str) -> Neighbour:
    one = Neighbour(net.world, name)
    shutil.copyfile(net.founders[0].cwd / model, one.home / "entry.py")
    payee = f"{CHAIN_ID}:{net.chain.account(name)}"
    one.start("join", net.invitation, "--submit", "entry.py", "--payee", payee).find("^Joined")
    eventually(f"the {name}'s entry is recorded", lambda: one.row() and entry(net, one))
    return one


def statement(net: Subnet, from_ms: int, to_ms: int, pool: int) -> Json:
    query = f"from_ms={from_ms}&to_ms={to_ms}&pool_rao={pool}&from_submission=true"
    return dict(net.sponsor.get(f"earnings?{query}"))


def finish_slice(net: Subnet) -> int:
    """Waits until the current slice is over in the ledger, and returns its end."""
    end = net.prize.slice_end(net.chain.time()) * 1000
    eventually("a slice ends", lambda: net.sponsor.get(f"earnings?to_ms={end}"))
    return end


def upgrade(net: Subnet, everyone: list[Neighbour], binary: Path) -> None:
    run("install", "-m", "755", binary, net.sponsor.bin / "ganglion")
    epoch = net.sponsor.epoch()
    at_once(lambda one: one.node.stop(), everyone)
    for one in everyone:
        one.start("run")
    eventually("all follow this build", lambda: all(one.epoch() > epoch for one in everyone))


def raise_rules(net: Subnet) -> None:
    author, second, third, _ = net.founders
    # A launched subnet already restricts its seats, as heats require.
    author.type("subnet", "revise", "rules=6").finish()
    (revision,) = author.get("revisions")["revisions"]
    number, epoch = str(revision["id"]), author.epoch()
    eventually("the voters have it", lambda: min(second.epoch(), third.epoch()) >= epoch)
    second.type("review", "--approve", number).finish()
    effective = approve(third, number)
    eventually("rules 6 are in force", lambda: net.sponsor.epoch() >= effective)
    expect("a new prize would follow the pay", net.sponsor.get("prizes")["fit"]["pays_heat_winner"])


def check_payments(net: Subnet, miners: list[Neighbour]) -> None:
    """Stops the prize, and compares the miners' balances with the statements of all slices."""
    net.stop_prize()
    end = net.prize.number("endsAt") * 1000
    eventually("the prize is over", lambda: net.sponsor.get(f"earnings?to_ms={end}"))
    pages: list[Json] = []

    def shares(from_ms: int, to_ms: int, pool: int) -> Counter[str]:
        pages.append(statement(net, from_ms, to_ms, pool))
        return pool_shares(pages[-1])

    dues = net.prize.dues(shares)
    expect("nothing is unsettled", not any(page.get("unsettled") for page in pages), pages)
    by_ledger = [page["totals"].get("epochs_without_back_pay", 0) for page in pages]
    expect("back pay ended during the prize", by_ledger[0] == 0 < sum(by_ledger), by_ledger)
    net.settle(dues, {one.row()["coldkey"]: [net.chain.account(one.name)] for one in miners})


def move(root: Path, binary: Path) -> None:
    """A competition of 0.7.0 with a queue and a prize is raised to rules 6, and pays exactly."""
    with subnet_in(root, find_release(binary)) as net:
        launch(net)
        leader = enter(net, "leader", "baseline.py")
        net.appoint()
        eventually("the baseline leads", lambda: entry(net, leader)["status"] == "leading")
        net.create(SLICE)
        prize = net.prize
        expect("the prize counts from submission", prize.shown["from_submission"])
        prize.deposit(DEPOSIT)
        await_reports(leader)

        copier = enter(net, "copier", "baseline.py")
        winner = enter(net, "winner", "better.py")
        submitted = entry(net, winner)["submitted_at"]
        waited = (net.sponsor.get(f"epochs/{submitted}")["time"], finish_slice(net))
        expect("the wait is unsettled", statement(net, *waited, DEPOSIT).get("unsettled"))

        miners = [leader, copier, winner]
        upgrade(net, [*miners, *net.referees], binary)
        raise_rules(net)
        expect_equal("the entry is in the first heat", entry(net, winner)["status"], "on_trial")
        expect("its wait is still unsettled", statement(net, *waited, DEPOSIT).get("unsettled"))
        expect_equal("and unpaid", prize.balance(net.chain.account(winner.name)), 0)
        accepted = net.founders[0].cli.json("prize", "show", prize.address)["prizes"][0]
        is_fit = not any("not a competition" in text for text in accepted["warnings"])
        expect("referees do not doubt the moved prize", is_fit, accepted)

        eventually("it wins", lambda: entry(net, winner)["status"] == "leading", HEAT_SECONDS)
        owners = set(+pool_shares(statement(net, *waited, DEPOSIT)))
        expect_equal("and gets its wait under rules 5", owners, {winner.row()["coldkey"]})
        check_payments(net, miners)
