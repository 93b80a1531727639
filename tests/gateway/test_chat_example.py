"""What examples/chat/run says about a miner without incentive."""

import sys
from pathlib import Path

import pytest

sys.path.append(str(Path(__file__).resolve().parents[2] / "examples" / "chat"))

from localnet import explain_round


@pytest.mark.parametrize(
    ("row", "own", "expected"),
    [
        ({"answered": 0}, ["too slow"], "0 of 2 answers arrived in time: too slow"),
        ({"answered": 0, "problem": "silent"}, [], "0 of 2 answers arrived in time: silent"),
        ({"problem": "another model"}, [], "another model"),
        ({"score": None}, [], "the validator did not score the round"),
        ({"score": 1.0}, [], "it scored 1.00 in the last round"),
    ],
)
def test_each_cause_is_named(row, own, expected):
    row = {"tasks": 2, "answered": 2, "score": 0.0, "problem": None, **row}
    assert explain_round(row, own).startswith(expected)
