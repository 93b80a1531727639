"""Prepares examples/retrieval, trains an entry from its package, and runs its testnet.

$GANGLION_DOWNLOADS has Debian's package wordnet-base. The test downloads the example's libraries,
and all-MiniLM-L6-v2 from Hugging Face.
"""

import json
import re
import shutil
import sys
from contextlib import ExitStack
from itertools import combinations
from pathlib import Path

import pytest

from tests.harness import REPOSITORY
from tests.harness.checks import WATCHDOG_SECONDS, CommandError, expect, expect_equal, until
from tests.harness.processes import Cli, environment, path_in, run
from tests.harness.testnet import Testnet, faults

EXAMPLE = REPOSITORY / "examples/retrieval"
EPOCHS = 30
SAMPLE_CATEGORY = "teleost fish"


def prepare(root: Path, wordnet: Path) -> Path:
    """Makes the data as NOTES.md says, and returns the project."""
    project = root / "retrieval"
    project.mkdir()
    for name in run("git", "-C", EXAMPLE, "ls-files").splitlines():
        shutil.copy(EXAMPLE / name, project)

    run("dpkg", "-x", wordnet, root / "wordnet")
    run(sys.executable, "-m", "venv", ".venv", cwd=project)
    run(".venv/bin/pip", "install", "-r", "requirements-train.txt", cwd=project)
    print(run(".venv/bin/python", "prepare.py", "../wordnet", "../private", cwd=project))
    return project


def queries(file: Path) -> set[str]:
    return {line.split("\t")[0] for line in file.read_text().splitlines()[1:]}


def unpack(ganglion: Cli, root: Path) -> Path:
    """Returns a directory with what a contestant downloads, and checks the sets in it."""
    ganglion.call("package", "pack", "--save")
    package = root / "package"
    (archive,) = (root / "home/packages").glob("*.tar")
    package.mkdir()
    run("tar", "-xf", archive, "-C", package)

    private = queries(root / "private/queries.tsv")
    sets = [queries(package / "data/train.tsv"), queries(package / "public/queries.tsv"), private]
    expect("each set has thousands of queries", min(map(len, sets)) > 5000)
    expect("no two share one", all(one.isdisjoint(other) for one, other in combinations(sets, 2)))
    published = set().union(*(queries(file) for file in package.rglob("*") if file.is_file()))
    expect("no file of the package has a private query", private.isdisjoint(published))
    expect("the sample is public", json.loads((package / "sample.json").read_text()) in sets[1])
    return package


def train(package: Path, project: Path) -> None:
    """Follows README.md in the unpacked package, and gives both models to the project."""
    # Hiding the stand-in shows that the script trains without it.
    hidden = (package / "public").rename(package.with_name("hidden"))
    python = project / ".venv/bin/python"
    run(python, "fetch_baseline.py", "baseline", cwd=package)
    print(run(python, "train.py", "baseline", "mine", cwd=package), flush=True)
    hidden.rename(package / "public")

    shutil.copytree(package / "baseline", project / "baseline")
    shutil.copytree(package / "mine", project / "tuned")


def develop(ganglion: Cli, project: Path) -> None:
    # `dev` warns of a slow entry, which on a busy machine is any entry.
    file = project / "testnet.toml"
    original = file.read_text()
    relaxed = re.sub(r"^time_limit = .*$", 'time_limit = "10m"', original, flags=re.M)
    file.write_text(relaxed + '[testnet]\nscoring_time = "10m"\n')

    for name, flags in (("stand-in", []), ("private set", ["--test-data", "../private"])):
        (track,) = ganglion.json("dev", "--once", "--strict", *flags)["tracks"]
        scores = {row["name"]: round(row["score"], 3) for row in track["miners"]}
        print(f"figure: on the {name}, `dev` scores {scores}", flush=True)
        expect("fine-tuning helps clearly", scores["tuned"] > 1.5 * scores["baseline"] > 0.3)
        expect("the useless entry scores next to nothing", scores["useless"] < 0.05)
    file.write_text(original)


def compete(net: Testnet) -> None:
    observer = net.nodes["observer"]

    def leads() -> bool:
        leader = observer.get("/v1/competition")["leader"]
        return bool(leader) and leader["hotkey"] == net.hotkeys["tuned"]

    seconds = WATCHDOG_SECONDS + EPOCHS * net.epoch_seconds
    until("the fine-tuned entry leads", leads, seconds, pause=2, alive=net.processes)
    print(observer.cli("leaderboard"), flush=True)

    def finds_the_category() -> bool:
        (answer,) = json.loads(observer.cli("task", "submit", "--sample", "--json"))["answers"]
        return SAMPLE_CATEGORY in answer["output"]

    claim = "the observer finds the sample's category"
    until(claim, finds_the_category, pause=2, retry=(CommandError,), alive=net.processes)
    _, report = net.verdict()
    expect_equal("the testnet's expectations and assertions hold", faults(report), [])


@pytest.mark.needs("bwrap", "dpkg")
def test_a_fine_tuned_entry_takes_the_lead(binary: Path, root: Path, stack: ExitStack) -> None:
    [wordnet] = path_in("GANGLION_DOWNLOADS").glob("wordnet-base_*.deb")
    project = prepare(root, wordnet)
    ganglion = Cli(binary, cwd=project, env=environment(GANGLION_HOME=root / "home"))
    package = unpack(ganglion, root)
    train(package, project)
    develop(ganglion, project)

    net = Testnet(binary, root)
    flags = ("--json", f"--epochs={EPOCHS}", f"--test-data={root / 'private'}")
    stack.enter_context(net.running(project / "testnet.toml", None, *flags))
    compete(net)
