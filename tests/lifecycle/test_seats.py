"""Uses the seat rules on real nodes: absence and return, admission, the entry limit, restaking."""

from contextlib import ExitStack
from pathlib import Path
from typing import Any

from tests.harness.checks import expect, expect_equal, until
from tests.lifecycle.operators import UNIT, Operator, homes

FOUNDERS = ("v1", "v2", "v3", "v4")


def seat(node: Operator, of: Operator) -> Any:
    return next(row for row in node.get("seats")["seats"] if row["hotkey"] == of.hotkey)


def launch(operators: dict[str, Operator]) -> None:
    v1 = operators["v1"]
    tables = "".join(operators[name].entry(is_validator=True) for name in FOUNDERS)
    for name in ("new", "late"):
        tables += f'[[account]]\ncoldkey = "{operators[name].coldkey}"\nbalance = 9000\n'
    times = ["--epoch-length", "2s", "--genesis-in", "5s", "--absence-epochs", "8"]
    manifest = v1.found(tables, "--name", "seats", "--rules", "1", "--approval", *times)
    started = [operators[name] for name in (*FOUNDERS, "new")]
    for one in started:
        one.init(manifest, v1)
        one.start("run")
    until("the subnet runs", lambda: all(one.get("status")["epoch"] for one in started))


def absence(v1: Operator, v4: Operator) -> None:
    v4.stop()
    until("an absent validator loses its seat", lambda: seat(v1, v4)["absent"])
    print(v1.call("seats"))
    expect_equal("it is not slashed", seat(v1, v4)["stake_rao"], 1000 * UNIT)
    v4.start("run")
    until("it regains the seat by itself", lambda: seat(v1, v4)["seated"])
    until(
        "its log says why it earned nothing",
        lambda: "lost its seat" in (v4.home / "log").read_text(),
    )


def admission(founders: list[Operator], new: Operator) -> None:
    keys = ("--hotkey", "h", "--coldkey", "c")
    new.call("register", "--role", "validator", "--burn", "--max-price", "1", *keys)
    until(
        "a new validator is told that it needs admission", lambda: "not_admitted" in new.notices()
    )
    expect("it cannot stake", "rule-not-admitted" in new.attempt("stake", "1", *keys).stderr)
    for one in founders[:3]:
        print(one.call("admit", new.hotkey, "--coldkey", "c"))
    staked = new.attempt("stake", "8000", *keys)
    expect("too much stake is warned of", "return to the balance" in staked.stderr)
    until("the rest enters", lambda: seat(new, new)["stake_rao"] == 2000 * UNIT - 1)
    until(
        "it has a seat, and only the notice about its share",
        lambda: seat(new, new)["seated"] and set(new.notices()) == {"stake_concentrated"},
    )
    expect("nothing is lost", new.get(f"accounts/{new.coldkey}")["total_rao"] > 8999 * UNIT)


def joining(members: list[Operator], late: Operator) -> None:
    def has_logged(text: str) -> bool:
        return text in (late.home / "log").read_text()

    line = members[0].call("subnet", "invite").strip()
    command = ("join", line, "--validate", "--hotkey", "h", "--burn", "--max-price", "9", "--yes")
    late.start(*command, "--stake", "1000000")
    until("it applies before it has the stake", lambda: has_logged(f"admit {late.hotkey}"))
    late.stop()
    (late.home / "log").unlink()

    late.start(*command, "--stake", "50")
    until("join names the command that admits", lambda: has_logged(f"admit {late.hotkey}"))
    expect(
        "it has neither joined nor failed", not has_logged("Joined.") and not has_logged("error[")
    )

    uid = str(seat(late, late)["uid"])
    expect("an unknown uid is refused", "uid 99" in members[0].attempt("admit", "99").stderr)
    for one in members:
        print(one.call("admit", uid))
    until("once admitted by its uid, it joins", lambda: has_logged("Joined."))
    until("it has staked", lambda: seat(late, late)["stake_rao"] == 50 * UNIT)

    # Without a terminal, an encrypted coldkey cannot stake.
    late.stop()
    (late.home / "log").unlink()
    secret = late.call("keys", "export", "c", "--role", "coldkey")
    for name, text in (("secret", secret), ("password", "correct horse")):
        (late.home / name).touch(0o600)
        (late.home / name).write_text(text)
    files = ("--mnemonic-file", "secret", "--password-file", "password")
    late.call("keys", "import", "--role", "coldkey", "--name", "c", "--force", *files)
    late.start(*command, "--stake", "60")
    until("a failed step is reported", lambda: has_logged("Joining is incomplete"))
    expect("and not as a success", not has_logged("Joined."))
    late.stop()


def test_the_seat_rules(binary: Path, root: Path, stack: ExitStack) -> None:
    operators = homes(binary, root, stack, *FOUNDERS, "new", "late")
    *founders, new, late = operators.values()
    v1 = founders[0]
    launch(operators)
    absence(v1, founders[3])
    admission(founders, new)
    print(v1.call("restake", "on", "--hotkey", "h", "--coldkey", "c"))
    until("dividends are restaked", lambda: seat(v1, v1)["stake_rao"] > 1000 * UNIT)
    joining([*founders[:3], new], late)
    print(v1.call("seats"))
