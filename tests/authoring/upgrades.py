"""Scenarios of `propose`, `subnet revise` and `review`, on a subnet of two founders."""

import json
from collections.abc import Sequence
from typing import Any

from tests.authoring.founding import found, require_pay, require_ready
from tests.authoring.people import SHARED, WAIT_SECONDS, Person, World, eventually, figure
from tests.harness.checks import expect, expect_equal, require

# The length of the template's epochs.
EPOCH_SECONDS = 12
BROKEN = SHARED / "broken"
FAULT = "the data set is gone"
NEW_LENGTH = 12
# Code of an upgrade that leaves a file for each user who runs it.
TRACE = f"""
import os
open(f"{SHARED}/ran-{{os.getuid()}}", "w").close()
"""
# Code of a miner that notes whether it can read its owner's keys.
PROBE = """
try:
    outcome = "read" if open({key!r}).read() else "empty"
except PermissionError:
    outcome = "denied"
with open({result!r}, "w") as result:
    result.write(outcome)
"""


def start(
    world: World, notice_epochs: int, *, has_venv: bool = False
) -> tuple[Person, Person, str]:
    author, second = world.person("author"), world.person("second")
    author.create()
    author.set("testnet.toml", batch_size=4)
    author.set("launch.toml", notice=f"{notice_epochs * EPOCH_SECONDS}s")
    if has_venv:
        author.edit("ganglion.toml", "^# python = .*$", 'python = ">=3.10"')
    invitation = found(author, second)
    delay = author.get("revisions")["revision_delay"]
    expect_equal("launch.toml sets the notice", delay, notice_epochs)
    return author, second, invitation


def package(one: Person) -> str:
    return str(one.get("package")["current"]["digest"])


def proposal(author: Person, *others: Person) -> dict[str, Any]:
    """Returns the only revision as `review` lists it, once the others can read its code."""
    (revision,) = author.cli.json("review")["revisions"]

    def has_fetched(one: Person) -> bool:
        packages = one.get("package")
        named = [*packages["proposed"], packages["upcoming"]]
        return any(it and it["state"] != "fetching" for it in named)

    eventually("the others fetch the proposal", lambda: all(map(has_fetched, others)))
    return dict(revision)


def approve(one: Person, number: str) -> int:
    """Casts the deciding vote, and returns the upgrade's first epoch."""
    one.type("review", "--approve", number).finish()
    (row,) = one.get("revisions")["revisions"]
    expect("the revision is decided", row["decided_at"] is not None, row)
    return int(row["effective"])


def vote_together(voters: Sequence[Person], *words: str) -> str:
    terminals = [one.type("review", *words) for one in voters]
    return "".join(terminal.finish() for terminal in terminals)


def scores_from(miner: Person, epoch: int) -> bool:
    """Returns whether both validators gave the miner a score in one round from `epoch` on."""
    reports = [it for it in miner.get("rounds?limit=32")["rounds"] if it["epoch"] >= epoch]
    return any(sum(bool(row["mean"]) for row in it.get("scores") or []) == 2 for it in reports)


def has_run(one: Person) -> bool:
    return (SHARED / f"ran-{one.uid}").exists()


def upgrade(world: World) -> None:
    """An upgrade is stopped, corrected, read, tried and approved. A miner then develops for it."""
    author, second, invitation = start(world, notice_epochs=3)
    miner = world.person("miner")
    joining = miner.type("join", invitation, "--mine")
    first = package(author)

    author.edit("validator.py", r"^import random$", r"\g<0>" + TRACE)
    author.edit("validator.py", r"^    noise = ", r'    LENGTH = ctx.params["length"]\n\g<0>')
    stopped = author.type("propose")
    expect("`propose` fails if nothing sets a param", stopped.wait() != 0, stopped.text)
    expect("it names the param", "KeyError: 'length'" in stopped.text, stopped.text)
    expect_equal("it asks for neither a confirmation nor the password", stopped.asked, [])
    epoch = author.epoch()
    eventually("two epochs pass", lambda: author.epoch() >= epoch + 2)
    expect_equal("nothing was proposed", author.get("revisions")["revisions"], [])

    author.edit("testnet.toml", r"^noise = 10$", rf"\g<0>\nlength = {NEW_LENGTH}")
    proposed = author.type("propose").finish()
    expect("with the param it is proposed", f"length = {NEW_LENGTH}" in proposed, proposed)
    joining.find("^Joined")
    revision = proposal(author, second, miner)
    number = str(revision["id"])

    shown = second.type("review", answers={"[S]kip:": ""}).finish()
    added = [line.strip() for line in shown.splitlines() if line.strip().startswith("+")]
    expect("`review` shows the diff", any('ctx.params["length"]' in it for it in added), shown)
    expect("and the new param", f"length = {NEW_LENGTH}" in shown, shown)
    second.cli.call("review", "--diff", number)
    expect("only the author has run the code", has_run(author) and not has_run(second))
    tried = second.type("review", "--try", number).finish()
    expect("`--try` runs it", has_run(second) and "works on this machine" in tried, tried)
    (after,) = second.cli.json("review")["revisions"]
    expect_equal(
        "without a vote or consent", (after["has_voted"], after["allowed"]), (False, False)
    )

    miner.cli.call("review", "--allow", number)
    effective = approve(second, number)
    everyone = (author, second, miner)
    eventually("it takes effect", lambda: all(package(one) != first for one in everyone))
    eventually("the miner scores with it", lambda: scores_from(miner, effective))
    develop_as_miner(miner)


def develop_as_miner(miner: Person) -> None:
    miner.cli.call("package", "download", "--output", "wine")
    miner.cwd = miner.home / "wine"
    key, result = next(miner.home.glob(".ganglion/keys/hot*/*")), SHARED / "probe"
    probe = PROBE.format(key=str(key), result=str(result))
    miner.edit("miner.py", r"^import statistics$", r"\g<0>" + probe)

    (track,) = miner.cli.json("dev", "--once")["tracks"]
    rows = {row["name"]: row for row in track["miners"]}
    figure(f"a miner's `dev` scores { ({name: row['score'] for name, row in rows.items()}) }")
    expect_equal("it compares the package's miner with this one", set(rows), {"package", "yours"})
    series = json.loads(rows["yours"]["worst_task"]["input"])
    expect_equal("it uses the revised params", len(series), NEW_LENGTH)
    expect_equal("the downloaded code cannot read the hotkey", result.read_text(), "denied")
    noted = miner.cli.attempt("dev", "--once").stderr
    expect("it says which validator scores", "Edits to the validator have no effect" in noted)
    miner.cli.call("dev", "--once", "--", "python3", "miner.py")
    expect_equal("named as the miner's own command, it can", result.read_text(), "read")


def admit(world: World) -> None:
    """The founders admit a validator: one at the question, the other with the flag."""
    author, second, invitation = start(world, notice_epochs=3)
    newcomer = world.person("newcomer")
    newcomer.type("join", invitation, "--validate").find("^Joined")
    uid = newcomer.row()["uid"]

    def is_admitted() -> bool:
        return any(it["uid"] == uid and it["admitted"] for it in second.get("seats")["seats"])

    founders = (author, second)
    eventually("both are asked", lambda: all("admission_wanted" in it.notices() for it in founders))
    shown = second.type("review", answers={"Admit it? [y/N]": "y"}).finish()
    expect("`review` names the newcomer", newcomer.row()["hotkey"] in shown, shown)
    expect("half of the stake does not admit it", not is_admitted())
    author.type("review", "--admit", str(uid)).finish()
    eventually("`review --admit` does", is_admitted)
    expect("then nothing is left", "Nothing awaits a decision" in second.cli.call("review"))


def propose_fragile(author: Person, *others: Person) -> str:
    """Proposes code that makes no tasks while the file `BROKEN` exists. Returns its number."""
    check = f'    assert not os.path.exists("{BROKEN}"), "{FAULT}"\n'
    author.edit("validator.py", r"^import random$", r"import os\n\g<0>")
    author.edit("validator.py", r"^    noise = ", check + r"\g<0>")
    author.type("propose").finish()
    return str(proposal(author, *others)["id"])


def cancel(world: World) -> None:
    """An upgrade fails the validators' test rounds, and is cancelled before it takes effect."""
    author, second, _ = start(world, notice_epochs=8)
    founders, first = (author, second), package(author)
    number = propose_fragile(author, second)
    BROKEN.touch()
    effective = approve(second, number)

    def failures() -> list[str]:
        return [one.notices().get("package_failed", "") for one in founders]

    eventually("both validators raise `package_failed`", lambda: all(failures()))
    expect("it has the cause", all(FAULT in text for text in failures()), failures())
    expect("`review` repeats it", FAULT in second.cli.call("review").partition("Revision")[2])
    said = vote_together(founders, "--undo", number)
    figure(f"cancelled {effective - author.epoch()} epochs before it would take effect")
    expect("`review --undo` cancels it", f"Revision {number} is cancelled" in said, said)
    eventually("the warnings end", lambda: not any(failures()))
    eventually("its epoch passes", lambda: all(one.epoch() > effective for one in founders))
    expect_equal("the first package stays", [package(one) for one in founders], [first, first])


def traces(one: Person, digest: str) -> tuple[bytes, int, int]:
    """Returns what a new consent, or a new installation of a package, would change."""
    marker = (one.data / f"packages/installed/{digest}/venv/pyvenv.cfg").stat()
    return (one.data / "package-consent.json").read_bytes(), marker.st_ino, marker.st_mtime_ns


def undo(world: World) -> None:
    """An upgrade breaks once it is in force, and the subnet returns from it."""
    author, second, invitation = start(world, notice_epochs=18, has_venv=True)
    miner = world.person("miner")
    joining = miner.type("join", invitation, "--mine")
    everyone, first = (author, second, miner), package(author)
    number = propose_fragile(author, second)
    effective = approve(second, number)
    joining.find("^Joined")
    miner.cli.call("review", "--allow", number)
    eventually("the miner earns", lambda: miner.row()["incentive"])
    eventually("the upgrade is due", lambda: author.epoch() >= effective - 1, 2 * WAIT_SECONDS)
    for one in (author, second):
        log = one.terminals[0 if one is author else 1].text
        expect(f"it passed the trial of {one.name}", "passed a test round" in log)
    BROKEN.touch()
    eventually("it is in force", lambda: all(package(one) != first for one in everyone))
    before = [traces(one, first) for one in everyone]

    def reports() -> list[str]:
        return [one.notices().get("not_scoring", "") for one in everyone]

    def names_way_back() -> bool:
        return all(f"ganglion review --undo {number}" in text for text in reports())

    eventually("every node reports `not_scoring`, with the way back", names_way_back)
    figure(f"reported {author.epoch() - effective} epochs after the upgrade")
    author.type("review", "--undo", number).finish()
    expect_equal("one vote decides nothing", last_upgrade(author)["returns_at"], None)
    second.terminals[1].stop()
    restarted = second.type("founder", invitation)
    eventually("a restarted validator signs", lambda: second.get("status")["signing"])

    voted = second.epoch()
    second.type("review", "--undo", number).finish()
    returns_at = last_upgrade(second)["returns_at"]
    expect("the second vote decides the return", returns_at)
    eventually("every node returns", lambda: all(package(one) == first for one in everyone))
    eventually("both validators score the miner again", lambda: scores_from(miner, returns_at))
    scored = miner.get("status")["closing"] - voted
    eventually("`not_scoring` ends everywhere", lambda: not any(reports()))
    quiet = author.epoch() - voted
    figure(
        f"epochs from the last vote: {returns_at - voted} to the return, {scored} to new scores, "
        f"{quiet} to the end of the notice"
    )
    expect("all of that is within ten epochs", max(scored, quiet) <= 10)
    wealth = miner.wealth()
    eventually("the miner is paid", lambda: miner.row()["incentive"] and miner.wealth() > wealth)
    require_ready(restarted)
    after = [traces(one, first) for one in everyone]
    expect_equal("no node has a new consent or installation", after, before)
    expect_equal("the restarted one asked nothing", restarted.asked, [])

    again = author.type("review", "--undo", number)
    require(again.wait() != 0, f"a second return was accepted:\n{again.text}")
    expect("a second return is refused", "cannot be undone" in again.text, again.text)
    expect_equal("the ledger has nothing to undo", author.get("revisions").get("revocable"), None)


def last_upgrade(one: Person) -> Any:
    return one.get("revisions")["last_upgrade"]


def rules(world: World) -> None:
    """The founders raise the rules from 4 to 6, as docs/OLDER-SUBNETS.md says, and pay goes on."""
    author, second, miner = everyone = [world.person(it) for it in ("author", "second", "miner")]
    author.create()
    author.edit("testnet.toml", r"^rules = 6", "rules = 4")
    author.edit("testnet.toml", r"^least_score = .*$", "")
    author.set("testnet.toml", batch_size=4)
    author.set("launch.toml", notice=f"{3 * EPOCH_SECONDS}s")
    # Only rules 5 and later have a period for voting.
    author.edit("launch.toml", r"^voting = .*$", "")
    require_pay(miner, miner.type("join", found(author, second), "--mine"))
    subnet = author.get("status")["subnet"]
    expect("it has rules 4", "under rules = 4" in author.cli.call("subnet", "show"))

    author.type("subnet", "revise", "rules=6").finish()
    eventually("the other founder sees the proposal", lambda: second.get("revisions")["revisions"])
    effective = approve(second, str(second.get("revisions")["revisions"][0]["id"]))
    eventually("it takes effect", lambda: all(one.epoch() > effective for one in everyone))
    wealth = miner.wealth()
    eventually("the miner earns more", lambda: miner.wealth() > wealth)
    for one in everyone:
        expect("it has rules 6", "under rules = 6" in one.cli.call("subnet", "show"))
        expect_equal("the subnet keeps its id", one.get("status")["subnet"], subnet)
    roots = {one.get(f"epochs/{effective + 1}")["state_root"] for one in everyone}
    expect_equal("all nodes have the same state under the new rules", len(roots), 1)
