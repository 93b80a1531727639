"""`ctx.dir` of a worker that runs on another machine than its node."""

import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

Start = Callable[..., Any]
SOURCE = "@g.miner\ndef where(_, ctx: g.Context): return str(ctx.dir)"


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("HOME", str(tmp_path / "box"))
    monkeypatch.delenv("XDG_STATE_HOME", raising=False)
    return tmp_path / "box"


def directory(start: Start, given: Path, **hello: str) -> Path:
    return Path(start(SOURCE, dir=str(given), **{"hotkey": "5Me", **hello}).output(0))


def test_a_missing_directory_is_replaced_by_a_stable_private_one(start: Start, home: Path) -> None:
    worker = start(SOURCE, dir="/no/node/worker", subnet="5f", hotkey="5Me")
    own = home / ".local/state/ganglion/workers/5f/5Me"
    assert worker.output(0) == str(own) and own.is_dir()
    assert own.parents[1].stat().st_mode & 0o077 == 0
    assert f"ctx.dir is {own}" in worker.log()
    assert directory(start, Path("/no/moved/worker"), subnet="5f") == own


def test_subnets_hotkeys_and_tracks_have_separate_directories(start: Start, home: Path) -> None:
    given = Path("/no/node/worker")
    first = directory(start, given)
    others = [
        directory(start, given, subnet="ab"),
        directory(start, given, hotkey="5You"),
        directory(start, given, subnet="..", hotkey="/../x"),
        directory(start, given / "track-b", track="b"),
    ]
    assert len({first, *others}) == 5
    assert all(one.resolve().is_relative_to(first.parents[1]) for one in others)
    assert directory(start, given, track="a") == first


def test_a_local_worker_keeps_its_directory(start: Start, home: Path, tmp_path: Path) -> None:
    for given in (tmp_path, Path("relative/worker")):
        assert directory(start, given) == given
    assert not home.exists()


def test_worker_host_ignores_an_equal_path_on_the_host(
    start: Start, home: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("GANGLION_WORKER_REMOTE", "1")
    assert directory(start, tmp_path).is_relative_to(home)


def test_a_worker_starts_without_a_writable_home(
    start: Start, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", os.devnull)
    worker = start(SOURCE, dir="/no/node/worker")
    assert worker.output(0) == "/no/node/worker"
    assert "cannot create a directory" in worker.log()
