#!/usr/bin/env python3
"""Runs the template of `ganglion create --competition --gpu` on a real NVIDIA card.

Needs bubblewrap, Landlock, 4 GiB free on the card and 8 GiB on the machine. Started as root, it
runs every command as an ordinary user. It allocates no managed memory.
"""

import argparse
import json
import math
import os
import re
import shutil
import statistics
import sys
import sysconfig
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import cached_property
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness import REPOSITORY
from tests.harness.api import Json
from tests.harness.checks import CheckError, expect, progress, require, wait_for
from tests.harness.processes import Cli, Word, environment, find_binary, run, tail
from tests.harness.script import workspace

HERE = Path(__file__).resolve().parent
ORDINARY_USER = 61234
GIB = 1 << 30
# The first command installs PyTorch.
COMMAND_SECONDS = 1800
TIMED_ROUNDS = 3
TESTNET_EPOCHS = 6


def edit(path: Path, pattern: str, replacement: str) -> None:
    """Replaces a pattern, which must occur, so that a changed template cannot weaken a check."""
    text, count = re.subn(pattern, replacement, path.read_text(), flags=re.MULTILINE)
    require(count, f"{path} has no match of {pattern}")
    path.write_text(text)


class User:
    """An ordinary user with a home directory and a copy of the binary."""

    def __init__(self, binary: Path, root: Path, has_own_torch: bool) -> None:
        self.root, self.has_own_torch = root, has_own_torch
        self.binary = Path(shutil.copy(binary, root / "ganglion"))
        self.options: dict[str, Any] = {}
        path = os.environ["PATH"]
        if os.geteuid() == 0:
            os.chown(root, ORDINARY_USER, ORDINARY_USER)
            self.options = {"user": ORDINARY_USER, "group": ORDINARY_USER, "extra_groups": []}
            # An ordinary user may be unable to read the Python on root's PATH.
            path = f"/usr/bin:{path}"
        if has_own_torch:
            # Confined programs may read the directories of PATH.
            shutil.copytree(REPOSITORY / "sdk/python/ganglion_sdk", root / "sdk/ganglion_sdk")
            path = f"{Path(sys.executable).parent}:{path}:{root / 'sdk'}"
        env = environment(HOME=root, PATH=path, GANGLION_HOME=root / "home")
        # The directories that these variables name may be another user's.
        self.options["env"] = {name: text for name, text in env.items() if name[:4] != "XDG_"}
        if card := os.environ.get("GANGLION_GPU"):
            self.options["env"]["GANGLION_GPU"] = card

    def cli(self, directory: Path) -> Cli:
        return Cli(self.binary, timeout=COMMAND_SECONDS, cwd=directory, **self.options)

    def report(self, directory: Path, *words: Word) -> Json:
        """Returns the JSON of a command, which may fail as long as it reports."""
        done = self.cli(directory).attempt("--json", *words)
        report: Json = json.loads(done.stdout or "{}")
        line = " ".join(map(str, words))
        require("ok" in report, f"`{line}` gave no report:\n{done.stdout}{done.stderr[-4000:]}")
        return report | {"stderr": done.stderr[-4000:]}

    def create(self, name: str, *flags: str) -> Path:
        self.cli(self.root).call("create", name, *flags)
        return self.root / name

    def competition(self, name: str) -> Path:
        """Follows the steps that `create` prints."""
        project = self.create(name, "--competition", "--gpu")
        run("python3", "train.py", cwd=project, **self.options)
        if self.has_own_torch:
            edit(project / "ganglion.toml", r"^(python|requirements) = .*\n", "")
            self.lend_torch(project, "runner.py")
        return project

    def lend_torch(self, project: Path, script: str) -> None:
        """Gives a script this interpreter's libraries, which a project's environment hides."""
        variable = f"PYTHONPATH={sysconfig.get_path('purelib')}:{self.root / 'sdk'}"
        command = json.dumps(["env", variable, "python3", script])
        edit(project / "ganglion.toml", f'"python3 {script}"', command)
        edit(project / "testnet.toml", rf'\["python3", "{script}"\]', command)

    @cached_property
    def project(self) -> Path:
        """The unchanged template, which parts share so that it is installed once."""
        return self.competition("weights")

    def evaluate(self, project: Path, submission: Word, *flags: str) -> Json:
        check = ("worker", "check", "--testnet=testnet.toml", "--rounds=1")
        card = self.options["env"].get("GANGLION_GPU")
        flags += (f"--gpu={card}",) if card else ()
        return self.report(project, *check, "--submission", submission, *flags)


def scores(report: Json) -> dict[str, float]:
    require(report["ok"], f"`dev` failed: {report}")
    return {row["name"]: row["score"] for row in report["tracks"][0]["miners"]}


def entries(user: User) -> None:
    report = user.report(user.project, "dev", "--once")
    found = scores(report)
    is_ordered = found["better"] > 1.1 * found["baseline"] > found["useless"]
    expect(f"the better entry beats the others: {found}", is_ordered, report)

    (user.root / "broken.safetensors").write_text("These are not weights.")
    report = user.evaluate(user.project, user.root / "broken.safetensors")
    code = (report["failure"] or {}).get("code")
    expect("a file without weights fails to load", code == "load_failed", report)


def timing(user: User) -> None:
    places = {"inside": (), "outside": ("--sandbox-command=env",)}
    rounds: dict[str, list[tuple[float, ...]]] = {place: [] for place in places}
    # The first run fills the caches, and is not counted.
    print(f"used: {user.evaluate(user.project, 'better.safetensors')['used']}")
    for _ in range(TIMED_ROUNDS):
        for place, flags in places.items():
            began = time.monotonic()
            report = user.evaluate(user.project, "better.safetensors", *flags)
            whole_ms = 1000 * (time.monotonic() - began)
            require(report["ok"], f"the entry failed {place} the sandbox: {report}")
            rounds[place].append((report["load_ms"], report["used"]["time_ms"], whole_ms))
    for place, times in rounds.items():
        load, answers, whole = (statistics.median(column) for column in zip(*times, strict=True))
        print(
            f"a round {place} the sandbox, as the median of {TIMED_ROUNDS}: {load:.0f} ms to load, "
            f"{answers:.0f} ms to answer, {whole:.0f} ms for the command with its GPU checks"
        )


def memory(user: User) -> None:
    project = user.competition("programs")
    # The template takes only weights, and only a program can pin memory.
    shutil.copy(user.create("plain", "--competition") / "runner.py", project)
    edit(project / "testnet.toml", r'^memory = "\w+"', 'memory = "3GiB"')
    entry = user.root / "pinning"
    entry.mkdir()
    shutil.copy(HERE / "pinning.py", entry / "main.py")

    problems = []
    for claim, size, registers, unmaps, expected in (
        ("an entry may pin buffers within its limit", GIB // 2, False, False, None),
        ("pinned buffers count as memory", 5 * GIB, False, False, "memory"),
        ("they still count once they are unmapped", 5 * GIB, False, True, "memory"),
        ("so do its own pages, if it pins and unmaps them", 5 * GIB, True, True, "memory"),
    ):
        case = {"bytes": size, "registers": registers, "unmaps": unmaps}
        (entry / "case.json").write_text(json.dumps(case))
        report = user.evaluate(project, entry)
        failure = report["failure"] or {}
        if failure.get("code") == expected:
            print(f"ok: {claim}: {failure.get('message', report['used'])}")
        else:
            problems.append(f"not true: {claim}\n{report}")
    require(not problems, "\n".join(problems))


def scorer(user: User) -> None:
    project = user.create("live")
    shutil.copy(HERE / "scorer.py", project / "validator.py")
    if user.has_own_torch:
        user.lend_torch(project, "validator.py")
    else:
        shutil.copy(user.project / "requirements.txt", project)
        edit(project / "ganglion.toml", r"^# (requirements = )", r"\1")
    # Only Landlock keeps the scorer from this file.
    outside = user.root / "outside.txt"
    outside.write_text("outside")
    run("cat", outside, **user.options)
    edit(project / "testnet.toml", r"^noise = .*", f'outside = "{outside}"')

    report = user.report(project, "dev", "--once")
    found = scores(report)
    is_scored = max(found.values()) > 0.5
    expect(f"a confined scorer and its child use the card: {found}", is_scored, report)


def testnet(user: User) -> None:
    report = user.evaluate(user.project, "better.safetensors")
    require(report["ok"], f"the entry failed: {report}")
    # The limits set the epoch's length, so they are cut to what this machine needs.
    file = Path(shutil.copy(user.project / "testnet.toml", user.project / "short.toml"))
    load_seconds = math.ceil(1.5 * report["load_ms"] / 1000) + 1
    edit(file, r'^load_time = "\w+"', f'load_time = "{load_seconds}s"')
    edit(file, r'^time_limit = "\w+"', 'time_limit = "1s"')
    edit(file, r"^hold = \d+", "hold = 1")
    # The testnet would put them into separate heats, and replacing a leader takes 16 rounds.
    edit(file, r"^(submission|submit_at|expect) = .*\n", "")

    log, home = user.root / "testnet.log", user.root / "net"
    cli = user.cli(user.project)
    with cli.spawn(log, "testnet", "up", file, f"--dir={home}") as up:

        def wait_for_line(text: str, seconds: float) -> None:
            wait_for(f'"{text}"', lambda: text in log.read_text(), seconds, alive=[up])

        def submit(name: str) -> None:
            cli.call("submit", f"{name}.safetensors", "--no-wait", "--home", home, "--node", name)

        wait_for_line("genesis: the first window is open", 120)
        # Each command waits for its record, and only entries of one epoch share the first heat.
        with ThreadPoolExecutor() as pool:
            list(pool.map(submit, ("baseline", "better")))
        # An epoch has two turns with their GPU checks, and time to agree.
        seconds = TESTNET_EPOCHS * 3 * (load_seconds + 7)
        wait_for_line("took the lead", seconds)
        has_won = "better took the lead" in log.read_text()
        expect("on a testnet, the better entry takes the lead", has_won, tail(log))
        wait_for_line("baseline lost its trial", seconds)
        print("ok: the worse entry loses that heat")


PARTS: dict[str, Callable[[User], None]] = {
    part.__name__: part for part in (entries, timing, memory, scorer, testnet)
}


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, epilog="If there are several cards, name one in GANGLION_GPU."
    )
    parser.add_argument("binary")
    parser.add_argument("parts", nargs="*", help=f"any of {', '.join(PARTS)}; by default all")
    parser.add_argument(
        "--own-torch",
        action="store_true",
        help="use this interpreter's torch, safetensors and numpy, and install nothing",
    )
    args = parser.parse_intermixed_args()
    if unknown := set(args.parts) - set(PARTS):
        parser.error(f"unknown parts: {', '.join(sorted(unknown))}")

    os.umask(0o022)
    with workspace() as (root, _):
        user = User(find_binary(args.binary), root, args.own_torch)
        # A machine with a card is often rented, so one run should show every failure.
        failed = []
        for name in args.parts or PARTS:
            began = time.monotonic()
            try:
                PARTS[name](user)
            except CheckError as error:
                progress(f"FAILED: {error}")
                failed.append(name)
            print(f"-- {name} took {time.monotonic() - began:.0f} s", flush=True)
        if failed:
            sys.exit(f"failed: {', '.join(failed)}")


if __name__ == "__main__":
    main()
