"""Takes examples/fashion through `dev`, a testnet, `launch` and an upgrade, as ordinary users.

The users cannot reach the internet. $GANGLION_DOWNLOADS has Debian's package dataset-fashion-mnist,
and the wheels of onnx and of the example's requirements: `.ci/run fashion` fetches them.
/usr/bin/python3 needs the module venv.
"""

import json
import re
import shutil
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from tests.authoring.founding import INVITATION, lines_of, require_ready
from tests.authoring.people import Person, Terminal, World, eventually, figure
from tests.authoring.upgrades import approve, package, proposal
from tests.harness.checks import WATCHDOG_SECONDS, CommandError, expect, expect_equal, until
from tests.harness.processes import path_in
from tests.projects.fashion import TRIAL_SECONDS, give, prepare, private

ANKLE_BOOT = 9
# The upgrade's scorer shows which set it has.
SIZE_METRIC = 'ganglion_sdk.Metric("pictures", better="higher"): len(ctx.state[1]), '


def contents(directory: Path) -> dict[str, bytes]:
    files = filter(Path.is_file, directory.rglob("*"))
    return {str(file.relative_to(directory)): file.read_bytes() for file in files}


def develop(author: Person) -> None:
    # `dev` warns of a slow entry, which on a busy machine is any entry.
    original = (author.cwd / "testnet.toml").read_text()
    author.set("testnet.toml", time_limit="10m")
    author.edit("testnet.toml", r"\Z", '[testnet]\nscoring_time = "10m"\n')
    for flags, named in (([], "the public stand-in"), (private(author), "private, id ")):
        played = author.cli.attempt("dev", "--once", "--strict", "--json", *flags)
        expect("`dev --strict` passes", played.returncode == 0, played)
        expect(f"it says `{named}`", named in played.stderr, played.stderr)
        (track,) = json.loads(played.stdout)["tracks"]
        scores = {row["name"]: round(row["score"], 3) for row in track["miners"]}
        figure(f"`dev` scores {scores}")
        expect_equal("it draws no warning", track["warnings"], [])
        expect("both models work", min(scores["linear"], scores["convolutional"]) > 0.7)
        expect("the useless entry does not", scores["useless"] < 0.2)
    (author.cwd / "testnet.toml").write_text(original)

    (data_id,) = re.findall(r"id ([0-9a-f]{16})\b", played.stderr)
    author.edit("ganglion.toml", r"^public_data = .*$", rf'\g<0>\ntest_data_id = "{data_id}"')


def rehearse(author: Person) -> None:
    testnet = author.type("testnet", "up", "testnet.toml", *private(author))

    def classifies() -> bool:
        node = ["--home", "testnet", "--node", "observer"]
        reply = author.cli.json("task", "submit", "--sample", *node)
        return [answer["output"] for answer in reply["answers"]] == [ANKLE_BOOT]

    claim = "a testnet gets a leader, with which its observer classifies the sample"
    until(claim, classifies, TRIAL_SECONDS, pause=5, retry=(CommandError,), alive=[testnet.process])
    expect("it used the environment of `dev`", "Installing" not in testnet.text, testnet.text)
    testnet.stop()


def launch(author: Person, second: Person) -> tuple[str, list[Terminal]]:
    """Returns the invitation and the founders' nodes."""
    author.set("launch.toml", hold=1, submission_work=10_000, fetch_epochs=1, notice="3m")
    give(second, author.home / "private", "private")
    first = author.type(
        "launch", *lines_of([second]), "--address", author.address, *private(author)
    )
    invitation = first.find(INVITATION)
    nodes = [first, second.type("founder", invitation, *private(second))]
    require_ready(*nodes)
    return invitation, nodes


def take_lead(one: Person, invitation: str, entry: str) -> None:
    one.type("join", invitation, "--submit", entry).find("^Joined")
    hotkey = one.row()["hotkey"]
    attempts = 1

    def leads() -> bool:
        nonlocal attempts
        board = one.get("competition")
        if board["leader"] and board["leader"]["hotkey"] == hotkey:
            return True
        # Load can spoil the rounds of a trial.
        if sum(row["hotkey"] == hotkey for row in board["decided"]) == attempts:
            attempts += 1
            one.type("submit", entry, "--yes").finish()
        return False

    eventually(f"{entry} leads", leads, TRIAL_SECONDS)
    figure(f"it took {one.epoch() - one.row()['registered_at']} epochs; submissions: {attempts}")
    eventually(f"{one.name} is paid", one.wealth, WATCHDOG_SECONDS)


def compete(author: Person, pioneer: Person, stranger: Person, invitation: str) -> None:
    give(pioneer, author.cwd / "entries/linear.onnx", "linear.onnx")
    take_lead(pioneer, invitation, "linear.onnx")
    give(stranger, author.cwd / "entries/convolutional.onnx", "convolutional/model.onnx")
    give(stranger, author.cwd / "train.py", "convolutional/train.py")
    take_lead(stranger, invitation, "convolutional")

    decided = {(row["hotkey"], row["status"]) for row in stranger.get("competition")["decided"]}
    expect("it replaced the linear one", (pioneer.row()["hotkey"], "replaced") in decided, decided)
    epoch = stranger.epoch()
    eventually("the loser knows", lambda: pioneer.epoch() >= epoch)
    pioneer.cli.call("submission", "download", "--output", "leader")
    is_same = contents(pioneer.home / "leader") == contents(stranger.home / "convolutional")
    expect("and downloads the leader's directory", is_same)
    pioneer.terminals[0].stop()


def check_published(author: Person, stranger: Person) -> None:
    packed = json.loads((author.cwd / "sample.json").read_text())
    for one in (stranger, author):
        sample = one.get("tasks/sample")
        found = (sample["count"], sample["input"])
        expect_equal(f"the {one.name}'s only sample is the package's", found, (1, packed))

    stranger.cli.call("package", "download", "--output", "package")
    files = contents(stranger.home / "package")
    data = {name: files[name] for name in files if name.endswith((".npy", ".onnx"))}
    public = {f"public/{name}": it for name, it in contents(author.cwd / "public").items()}
    expect("the package has the stand-in, and no other set or model", data == public, list(files))


def leader_metrics(one: Person) -> dict[str, Any]:
    scores = one.get("competition")["leader"].get("scores") or {}
    return {metric["name"]: metric["value"] for metric in scores.get("metrics", [])}


def upgrade(author: Person, second: Person, stranger: Person, nodes: list[Terminal]) -> None:
    first = package(author)
    author.edit("validator.py", r"label: int", r"\g<0>, ctx: ganglion_sdk.Context")
    author.edit("validator.py", r"metrics=\{", r"\g<0>" + SIZE_METRIC)
    proposed = author.type("propose").finish()
    expect("`propose` uses the environment of `dev`", "Installing" not in proposed, proposed)

    number = str(proposal(author, second)["id"])
    second.cli.call("submission", "download", "--output", "leader")
    tried = second.type("review", "--try", number, "--submission", "leader").finish()
    expect("`review --try` plays it", "works on this machine" in tried, tried)
    expect("with the stand-in", "the public stand-in" in tried, tried)
    approve(second, number)
    for node in nodes:
        verdict = node.find(r"(passed|failed) a test round")
        expect_equal(f"{node.log.stem} tries it", verdict, "passed a test round")

    def is_in_force() -> bool:
        return all(package(one) != first for one in (author, second, stranger))

    def has_private_set() -> bool:
        return leader_metrics(stranger).get("pictures") == 10_000

    eventually("the upgrade is in force", is_in_force, WATCHDOG_SECONDS)
    eventually("the new scorer has the private set", has_private_set, WATCHDOG_SECONDS)
    figure(f"the leader's metrics are {leader_metrics(stranger)}")
    wealth = stranger.wealth()
    eventually("the leader is still paid", lambda: stranger.wealth() > wealth, WATCHDOG_SECONDS)


@pytest.mark.namespaces
@pytest.mark.needs("setpriv", "bwrap")
def test_the_image_competition(binary: Path, root: Path, stack: ExitStack) -> None:
    world = World(root, binary)
    stack.callback(world.stop)
    downloads = shutil.copytree(path_in("GANGLION_DOWNLOADS"), root / "downloads")
    (root / "pip.conf").write_text(f"[global]\nno-index = true\nfind-links = {downloads}\n")
    names = ("author", "second", "pioneer", "stranger")
    author, second, pioneer, stranger = map(world.person, names)
    for one in world.people:
        give(one, root / "pip.conf", ".config/pip/pip.conf")

    prepare(author, downloads)
    develop(author)
    rehearse(author)
    invitation, nodes = launch(author, second)
    compete(author, pioneer, stranger, invitation)
    check_published(author, stranger)
    upgrade(author, second, stranger, nodes)
