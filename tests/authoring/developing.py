"""Scenarios of `create` and `dev`."""

import json
import re
import time
import zipfile
from typing import Any

from tests.authoring.founding import model_server
from tests.authoring.people import WAIT_SECONDS, Person, World, figure
from tests.harness.checks import expect, expect_equal, require, wait_for

WATCHING = "Watching for edits"
POINTS_MAX = 3
INCENTIVE_ONE = 65_535


def dev(world: World) -> None:
    """`dev` shows a new table after each edit. The delay is printed, and its goal is 3 s."""
    author = world.person("author")
    author.create()
    watching = author.type("dev")

    def table(number: int) -> dict[str, float]:
        def has_ended() -> bool:
            return watching.text.count(WATCHING) >= number

        wait_for(f"table {number}", has_ended, WAIT_SECONDS, pause=0.02, alive=[watching.process])
        rows = re.findall(r"^\s*(\w+) +(\d\.\d+) .*%", watching.text.split(WATCHING)[-2], re.M)
        return {name: float(score) for name, score in rows}

    def after_edit(number: int, file: str, pattern: str, replacement: str) -> dict[str, float]:
        author.edit(file, pattern, replacement)
        began = time.monotonic()
        scores = table(number)
        figure(f"{time.monotonic() - began:.1f} s after an edit of {file}: {scores}")
        return scores

    first = table(1)
    expect_equal("the table ranks the miners", list(first), ["strong", "medium", "weak", "useless"])
    worse = after_edit(2, "miner.py", r"\.intercept$", ".intercept + 20")
    expect("a worse model scores less", worse["strong"] < first["strong"] / 2, worse)
    lenient = after_edit(3, "validator.py", r"half=5\)", "half=5000)")
    expect("a lenient scorer pays useless answers", lenient["useless"] > 0.5, lenient)
    expect("and draws a warning", "useless answers earn" in watching.text.split(WATCHING)[2])

    after_edit(4, "miner.py", r"\.intercept \+ 20$", ".no_such_field")
    expect("an error is shown", "no_such_field" in watching.text.split(WATCHING)[3], watching.text)
    repaired = after_edit(5, "miner.py", r"\.no_such_field$", ".intercept")
    expect("and the watch goes on", repaired["strong"] > 0.9, repaired)


def require_no_warning(author: Person) -> None:
    began = time.monotonic()
    played = author.cli.attempt("dev", "--once", "--strict", "--json")
    require(played.returncode == 0, f"`dev --strict` failed:\n{played.stdout}{played.stderr}")
    (track,) = json.loads(played.stdout)["tracks"]
    scores = {row["name"]: round(row["score"], 3) for row in track["miners"]}
    figure(f"{author.cwd.name} plays in {time.monotonic() - began:.0f} s: {scores}")
    expect_equal("it draws no warning", track["warnings"], [])
    expect("a model beats the useless miner", max(scores.values()) > scores["useless"])


def templates(world: World) -> None:
    """A new task, competition or episodes project draws no warning."""
    author = world.person("author")
    author.create()
    require_no_warning(author)
    for kind in ("competition", "episodes"):
        author.create(f"--{kind}", name=kind)
        require_no_warning(author)

    author.create("--bittensor", name="neurons")
    refused = author.cli.attempt("dev", "--once")
    is_referred = refused.returncode != 0 and "ganglion testnet up" in refused.stderr
    expect("for neurons, `dev` refers to the testnet", is_referred, refused)


def add_requirement(author: Person, *programs: str) -> None:
    """Makes `programs` import a library that only the project's requirements provide."""
    wheel, info = "modellib-1-py3-none-any.whl", "modellib-1.dist-info"
    with zipfile.ZipFile(author.cwd / wheel, "w") as files:
        files.writestr("modellib.py", "")
        files.writestr(f"{info}/METADATA", "Metadata-Version: 2.1\nName: modellib\nVersion: 1\n")
        files.writestr(f"{info}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
        files.writestr(f"{info}/RECORD", "")
    (author.cwd / "requirements.txt").write_text(f"./{wheel}\n")
    author.edit("ganglion.toml", r"^# requirements =", "requirements =")
    for program in programs:
        author.edit(program, r"^import ganglion_sdk$", "import ganglion_sdk\nimport modellib")


def checks(world: World) -> None:
    """`worker check --testnet` has the project's requirements, and compares entries."""
    author = world.person("author")
    check = ("worker", "check", "--testnet", "testnet.toml")
    author.create()
    add_requirement(author, "validator.py", "miner.py")
    author.cli.call(*check, "--validator", "python3 validator.py", "--", "python3", "miner.py")

    author.create("--competition", name="competition")
    add_requirement(author, "validator.py", "runner.py")
    author.set("testnet.toml", time_limit="1m")

    def compare_with(other: str) -> Any:
        flags = ("--submission", "better.py", "--against", other, "--compare-time", "10m")
        return json.loads(author.cli.call(*check, *flags, "--json"))

    won = compare_with("baseline.py")["comparison"]
    expect_equal("better.py beats the baseline", won["verdict"], "better_by_margin")

    (author.cwd / "twin.py").write_text((author.cwd / "better.py").read_text() + "# A comment.\n")
    tied = compare_with("twin.py")
    expect_equal("it ties with its twin", tied["comparison"]["verdict"], "same")
    # The later rounds reuse the last of the loads that test for luck, and those are not counted.
    expect_equal("only the first of ten rounds loads it", (tied["loads"], tied["rounds"]), (1, 10))


def chat_template(world: World) -> None:
    """A new chat project draws no warning, with a real model."""
    author = world.person("author")
    author.create("--chat")
    with model_server(author):
        require_no_warning(author)


def shares(world: World) -> None:
    """The task template's scenario passes, and pays within three points of what `dev` shows."""
    author = world.person("author")
    author.create()
    (track,) = author.cli.json("dev", "--once")["tracks"]
    ended = author.cli.attempt("testnet", "up", "testnet.toml", "--epochs", "8", "--json")
    (world.root / "testnet.log").write_text(ended.stderr)
    require(ended.stdout, f"the testnet exited with {ended.returncode} and no report")
    report = json.loads(ended.stdout)

    paid = {row["name"]: 100 * row["incentive"] / INCENTIVE_ONE for row in report["metagraph"]}
    shown = {row["name"]: 100 * row["share"] for row in track["miners"]}
    for name, share in shown.items():
        figure(f"{name}: {share:.1f} % in `dev`, {paid[name]:.1f} % on the testnet")
    expect("the template's scenario passes", ended.returncode == 0, report["failures"])
    expect_equal("it has three assertions", len(report["assertions"]), 3)
    gap = max(abs(share - paid[name]) for name, share in shown.items())
    expect(f"the shares differ by {gap:.1f} points, and at most {POINTS_MAX}", gap <= POINTS_MAX)
