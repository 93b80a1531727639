"""Programs written against the newest release still run, and every release's store opens."""

import json
import runpy
import shutil
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from ganglion_sdk import AnswerStore, Context, RegisteredMiner

ROOT = Path(__file__).resolve().parents[3]
NEWEST = "0f056c8d"
# The releases whose fixtures have an `AnswerStore`.
STORES = ["aa083e49", "244c934f", "db92085a", "df9ba83b", "ad3de44f", NEWEST]
POSITIONAL = ("POSITIONAL_ONLY", "POSITIONAL_OR_KEYWORD")

Entry = dict[str, Any]


def changed_parameters(released: list[list[str]], today: list[list[str]]) -> list[str]:
    """Parameters that moved, were removed, have another default, or are new and required."""
    by_name = {one[0]: one for one in today}
    changed = []
    for at, (name, kind, *default) in enumerate(released):
        now = by_name.pop(name, None)
        if (
            now is None
            or (now[1] != kind and (now[1] != "POSITIONAL_OR_KEYWORD" or kind.startswith("VAR_")))
            or (kind in POSITIONAL and today.index(now) != at)
            or (default and now[2:] != default)
        ):
            changed.append(name)
    added = by_name.values()
    return changed + [one[0] for one in added if len(one) == 2 and not one[1].startswith("VAR_")]


def differences(released: dict[str, Entry], today: dict[str, Entry]) -> list[str]:
    found = []
    for name, entry in released.items():
        now = today.get(name)
        if now is None or now["kind"] != entry["kind"]:
            found.append(f"{entry['kind']} {name} is missing")
            continue
        lost = [base for base in entry.get("bases", []) if base not in now["bases"]]
        found += [f"{name} no longer derives from {base}" for base in lost]
        changed = changed_parameters(entry.get("parameters", []), now.get("parameters", []))
        found += [f"{name}: parameter {parameter} breaks callers" for parameter in changed]
    return found


@pytest.fixture(scope="module")
def recorder() -> dict[str, Any]:
    return runpy.run_path(str(ROOT / "scripts/release/python_api.py"))


def test_released_names_keep_their_signatures(recorder: dict[str, Any]) -> None:
    path = ROOT / "node/tests/fixtures/release" / NEWEST / "python.json"
    released = json.loads(path.read_text())
    assert "ganglion_sdk.Client" in released
    assert differences(released, recorder["surface"](imported=True)) == []


@pytest.mark.parametrize(
    ("today", "broken"),
    [
        (lambda a, b=1, new=0, *, c=2, more=3, **rest: 0, []),
        (lambda a=0, b=1, c=2: 0, []),
        (lambda a, b=1, *, c=2, new: 0, ["new"]),
        (lambda a, new=0, b=1, *, c=2: 0, ["b"]),
        (lambda a, *, b=1, c=2: 0, ["b"]),
        (lambda a, /, b=1, *, c=2: 0, ["a"]),
        (lambda a, b, *, c=3: 0, ["b", "c"]),
        (lambda a, b=1: 0, ["c"]),
    ],
)
def test_only_compatible_signatures_pass(
    recorder: dict[str, Any], today: object, broken: list[str]
) -> None:
    released = recorder["parameters"](lambda a, b=1, *, c=2: 0)
    assert changed_parameters(released, recorder["parameters"](today)) == broken


def test_a_lost_name_or_base_class_is_reported() -> None:
    released: dict[str, Entry] = {"f": {"kind": "value"}, "E": {"kind": "class", "bases": ["A"]}}
    assert differences(released, {"E": {"kind": "class", "bases": ["B"]}}) == [
        "value f is missing",
        "E no longer derives from A",
    ]


@pytest.mark.parametrize("release", STORES)
def test_a_released_store_keeps_its_scores_and_pending_answers(
    tmp_path: Path, release: str
) -> None:
    shutil.copy(ROOT / "node/tests/fixtures/release" / release / "answers.sqlite3", tmp_path)
    for epoch, total in ((50, 0.5), (52, 0.75)):
        with closing(AnswerStore(tmp_path)) as store:
            assert [stored.epoch for stored in store] == [48, 50]
            ctx = Context(subnet="ab" * 32, epoch=epoch)
            totals = store.settle(ctx, [RegisteredMiner(1, "a")], lambda stored: stored.answer)
            assert totals == {"a": total}
