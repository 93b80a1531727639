"""A founder plans a competition from its template: times, limits and the period of privacy."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from projects import Author, require_bubblewrap

MIB = 1 << 20
LAUNCH = ["launch", "--project=contest", "--address=127.0.0.1", "--no-password", "--no-run"]
DEV = ["dev", "contest", "--once"]


@pytest.fixture
def author(binary: str, tmp_path: Path) -> Iterator[Author]:
    """An author with a new competition, whose time limit suffices on any machine."""
    require_bubblewrap()
    with Author(binary, tmp_path) as author:
        author.cli.call("create", "--competition", "contest")
        edit(author, "testnet.toml", 'time_limit = "5s"', 'time_limit = "10m"')
        yield author


def edit(author: Author, name: str, old: str, new: str) -> None:
    path = author.root / "contest" / name
    assert old in path.read_text(), f"{name} lacks {old}"
    path.write_text(path.read_text().replace(old, new))


def play(author: Author) -> Any:
    return author.cli.json(*DEV, "--strict")["tracks"][0]


def test_dev_estimates_the_launch_that_keeps_entries_private_for_a_day(author: Author) -> None:
    estimate = play(author)["estimate"]
    summary = author.cli.attempt(*LAUNCH, "--yes").stderr
    shown = author.cli.json("subnet", "show", "contest/subnet.toml")
    epoch_ms, payout = shown["epoch_ms"], shown["payout"]

    assert (estimate["epoch_ms"], estimate["hold"]) == (epoch_ms, payout["hold"])
    assert payout["hold"] < estimate["clear"]["time"]["epochs"]
    assert estimate["clear"]["time"]["ms"] < estimate["larger_batch"]["small"]["ms"]

    epochs = shown["competition"]["private_epochs"]
    assert (epochs - 1) * epoch_ms < 86_400_000 <= epochs * epoch_ms
    assert re.search(rf"has led for [^(]*(day|hours) \({epochs} epochs\)", summary), summary


def test_a_bad_period_of_privacy_stops_a_launch_but_not_a_play(author: Author) -> None:
    line = 'privacy = "1d"'
    for wrong, error in [
        ('privacy = "1d"\nprivate_epochs = 7', "cannot be combined with private_epochs"),
        ('privacy = "99999d"', "the longest is"),
        ('privacy = "0s"', "write private_epochs = 0"),
    ]:
        edit(author, "launch.toml", line, wrong)
        line = wrong
        assert error in author.refusal(*LAUNCH, "--yes")
    assert play(author)["estimate"] is None

    edit(author, "launch.toml", line, "private_epochs = 7")
    author.cli.call(*LAUNCH, "--yes")
    assert "private_epochs = 7" in (author.root / "contest/subnet.toml").read_text()


def test_a_model_folder_fits_and_a_larger_one_names_the_setting(author: Author) -> None:
    folder = author.root / "contest/model"
    folder.mkdir()
    (author.root / "contest/better.py").rename(folder / "main.py")
    edit(author, "testnet.toml", 'submission = "better.py"', 'submission = "model"')
    with (folder / "weights.bin").open("wb") as weights:
        weights.truncate(2 * MIB)
        assert play(author)["miners"][0]["name"] == "better"
        weights.truncate(300 * MIB)

    check = ["worker", "check", "--testnet=contest/testnet.toml", "--submission=contest/model"]
    for words in [[*DEV, "--strict"], check]:
        refusal = author.refusal(*words)
        assert "300 MiB as an archive; the limit is 256 MiB" in refusal
        assert re.search("raise max_bytes to 512MiB in (contest/)?testnet.toml", refusal), refusal


def test_the_useless_entry_goes_in_one_step_and_before_any_installation(author: Author) -> None:
    (author.root / "contest/useless.py").unlink()
    (author.root / "contest/requirements.txt").write_text("big\n")
    edit(author, "ganglion.toml", "# requirements =", "requirements =")
    for words in [DEV, ["testnet", "up", "contest/testnet.toml", "--epochs=30"]]:
        assert 'delete the [[node]] "useless".' in author.refusal(*words)
    assert not author.downloads

    text = (author.root / "contest/testnet.toml").read_text()
    node = re.search(r'\[\[node\]\]\nname = "useless"\n(.+\n)+', text)
    assert node
    edit(author, "testnet.toml", node[0], "")
    assert play(author)["warnings"] == []
