"""Halts a subnet of real processes, relaunches it, and compares the books.

Two of four validators stop for good. The other operators take a different way each: `relaunch`
and `switch` on a running node, `join` on a running node, and `switch` on a stopped one.
"""

from contextlib import ExitStack
from pathlib import Path

from tests.harness.checks import expect, expect_equal, until
from tests.lifecycle.operators import UNIT, Operator, homes

VALIDATORS = ("v1", "v2", "v3", "v4")
EPOCH_LENGTH = "4s"


def launch(operators: dict[str, Operator]) -> None:
    v1, tables = operators["v1"], ""
    for name, one in operators.items():
        tables += one.entry(is_validator=name in VALIDATORS)
        tables += f'[[account]]\ncoldkey = "{one.coldkey}"\nbalance = 100\n'
    times = ["--epoch-length", EPOCH_LENGTH, "--genesis-in", "5s"]
    manifest = v1.found(tables, "--name", "halts", "--rules", "1", "--batch-size", "8", *times)
    for one in operators.values():
        worker = ("--worker", "digits-knn") if one is operators["miner"] else ()
        one.init(manifest, v1, "--snapshot-every", "2", *worker)
        one.start("run")


def halt(operators: dict[str, Operator]) -> None:
    """Leaves delegations and unbonding stake in the books, and stops two validators."""
    v1, v2, v3, v4, miner = operators.values()
    until("the parent runs", lambda: all(one.get("status")["epoch"] for one in operators.values()))
    for to, amount in ((v1, "7"), (v3, "11")):
        miner.call("delegate", amount, "--hotkey", to.hotkey, "--coldkey", "c")
    v2.call("unstake", "5", "--hotkey", "h", "--coldkey", "c")
    until("stake unbonds", lambda: v1.get("ledger")["unbonding_rao"] == 5 * UNIT)
    until("the miner earns in the parent", lambda: is_paid(v1, miner))
    early = v1.attempt("subnet", "relaunch", "--without", "2", "3")
    expect("a running subnet is not relaunched", "error[not-halted]" in early.stderr)
    v3.stop()
    v4.stop()

    def suggests_both() -> bool:
        hint = v1.attempt("subnet", "relaunch").stderr
        return v3.hotkey in hint and v4.hotkey in hint and v2.hotkey not in hint

    until("`relaunch` suggests the missing validators", suggests_both)


def is_paid(node: Operator, miner: Operator) -> bool:
    rows = node.get("metagraph")["rows"]
    return any(row["hotkey"] == miner.hotkey and row["incentive"] > 0 for row in rows)


def test_a_relaunch_keeps_the_books(binary: Path, root: Path, stack: ExitStack) -> None:
    operators = homes(binary, root, stack, *VALIDATORS, "miner")
    v1, v2, v3, v4, miner = operators.values()
    launch(operators)
    halt(operators)
    books, supply = v1.books(operators), v1.get("ledger")["supply_rao"]
    expect_equal("the parent's accounts add up to its supply", sum(books.values()), supply)

    relaunch = ("subnet", "relaunch", "--without", v3.hotkey, v4.hotkey)
    successor = v1.json(*relaunch)["subnet"]
    miner.stop()
    expect_equal(
        "a stopped node writes the same successor", miner.json(*relaunch)["subnet"], successor
    )
    invitation = v1.json("subnet", "switch", "successor.toml")["invitation"]
    expect("the first node says what it waits for", "relaunched" in v1.notices())
    expect_equal(f"all {len(books)} accounts have their totals", v1.books(operators), books)
    expect_equal(f"the supply is {supply} rao", v1.get("ledger")["supply_rao"], supply)
    expect_equal("the named stake unbonds", v1.get("ledger")["unbonding_rao"], 2016 * UNIT)

    again = v1.json("subnet", "relaunch", "--without", v2.hotkey, "--out", "again.toml")["parent"]
    expect_equal("a successor that has not started can be relaunched", again["supply_rao"], supply)

    v2.call("join", invitation, "--yes")
    miner.start("subnet", "switch", str(miner.home / "successor.toml"))

    def is_running(one: Operator) -> bool:
        status = one.get("status")
        return bool(status["subnet"] == successor and status["epoch"] > 0)

    until("the successor certifies epochs", lambda: all(map(is_running, (v1, v2, miner))))
    until("the miner earns again", lambda: is_paid(v2, miner))
    miner.call("transfer", "3", "--to", v4.coldkey, "--coldkey", "c")
    miner.call("undelegate", "7", "--hotkey", v1.hotkey, "--coldkey", "c")
    now = v2.get("ledger")
    change = now["emitted_rao"] - now["burned_rao"] - now["slashed_rao"]
    expect_equal(
        "the supply is conserved", (now["genesis_rao"], now["supply_rao"] - change), (supply,) * 2
    )
    expect_equal("the first epoch replays", v2.json("epoch", "replay", "1")["holds"], True)
    (root / "proof.json").write_text(v2.call("epoch", "prove", str(now["epoch"]), miner.hotkey))
    v1.call("verify", str(root / "proof.json"), "--genesis", "successor.toml")

    kept = next((v2.home / "nodes/default").glob("parent-*"))
    old = v2.attempt("run", "--data-dir", str(kept), "--listen", v3.listen, "--api", "127.0.0.1:0")
    expect("the parent's directory does not start", "error[relaunched]" in old.stderr)

    # One of the missing operators returns late, and joins the successor without a seat.
    v3.start("join", invitation, "--yes", "--hotkey", "h")
    until("a late operator follows the successor", lambda: is_running(v3))
    miner.stop()
    expect_equal("the successor's store is intact", miner.json("db", "verify")["holds"], True)
