"""Runs scenario files. Each must pass, and must fail an assertion without its events.

The first line of a file ends with its number of epochs.
"""

import re
import shutil
from pathlib import Path

import pytest

from tests.harness import REPOSITORY
from tests.harness.api import Json
from tests.harness.testnet import Testnet

# An [[event]] up to the next blank line, or a list with one event on each line.
EVENTS = re.compile(r"^\[\[event\]\]\n(.+\n)+|^event = \[\n(  .+\n)+\]\n", re.MULTILINE)
FILES = [*REPOSITORY.glob("deploy/testnet/*.toml"), *REPOSITORY.glob("tests/scenarios/*.toml")]
# `.ci/run anchors prizes` installs anvil and runs these.
ON_A_CHAIN = ("anchored", "prize")
SCENARIOS = [
    pytest.param(file, id=file.stem, marks=[pytest.mark.chain] * (file.stem in ON_A_CHAIN))
    for file in sorted(FILES)
    if EVENTS.search(file.read_text())
]


def without_events(file: Path, root: Path) -> Path:
    """Copies a scenario with its directory, and keeps its paths out of that valid."""
    copy = root / "files" / file.name
    shutil.copytree(file.parent, copy.parent)
    copy.write_text(EVENTS.sub("", file.read_text()).replace('"../', f'"{file.parent}/../'))
    return copy


def verdict(file: Path, binary: Path, root: Path) -> tuple[int, Json]:
    epochs = file.read_text().splitlines()[0].split()[-1]
    net = Testnet(binary, root)
    with net.running(file, None, "--epochs", epochs, "--json"):
        return net.verdict()


@pytest.mark.parametrize("file", SCENARIOS)
def test_passes(file: Path, binary: Path, root: Path) -> None:
    code, report = verdict(file, binary, root)
    assert code == 0, report["failures"]


@pytest.mark.parametrize("file", SCENARIOS)
def test_fails_without_its_events(file: Path, binary: Path, root: Path) -> None:
    code, report = verdict(without_events(file, root), binary, root)
    assert code == 1
    # An assertion that could not be measured shows nothing about the events.
    assert any(not one["held"] and one["measured"] is not None for one in report["assertions"])
