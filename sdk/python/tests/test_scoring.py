"""Metrics, their mapping to scores, and error codes."""

import math

import pytest

from ganglion_sdk import Metric, Score

LOSS, PROFIT = Metric("loss", better="lower"), Metric("profit", better="higher")
TASK = "@g.make_task\ndef draw(rng): return 0, 0\n"


def test_any_value_maps_to_a_score_in_the_metrics_direction():
    values = [-math.inf, -2, 0, 2, 6, math.inf, math.nan]
    assert [LOSS.score(one, half=2) for one in values] == [1, 1, 1, 0.5, 0.25, 0, 0]
    assert [PROFIT.score(one, half=2) for one in values] == [0, 0, 0, 0.5, 0.75, 1, 0]
    signed = [PROFIT.score(one, half=0, scale=2) for one in values]
    assert signed == [0, 0.25, 0.5, 0.75, 0.875, 1, 0]
    assert [LOSS.score_between(one, -2, 6) for one in values] == [1, 1, 0.75, 0.5, 0, 0, 0]


@pytest.mark.parametrize(
    "mistake",
    [
        lambda: Metric("", better="lower"),
        lambda: Metric("a\nb", better="lower"),
        lambda: Metric("loss", better="less"),
        lambda: LOSS.score(1, half=0),
        lambda: LOSS.score_between(1, 2, 2),
        lambda: Score(1, metrics={"loss": 1}),
        lambda: Score(1, metrics={Metric(str(n), better="lower"): 1 for n in range(9)}),
    ],
)
def test_a_mistake_is_refused(mistake):
    with pytest.raises((TypeError, ValueError)):
        mistake()


def test_metrics_travel_with_the_scores_and_never_cost_one(start):
    source = """
LOSS = g.Metric("loss", better="lower", unit="nats")
@g.score
def score(answer: str, secret):
    return g.Score(0.5, reason="why", metrics={LOSS: float(answer)})
"""
    worker = start(TASK + source, role="validator")
    result = worker.score(["2", None, "nan", "inf"], 0)["result"]
    assert (result["scores"], result["reasons"][0]) == ([0.5, 0, 0.5, 0.5], "why")
    assert result["metrics"] == [
        {"name": "loss", "better": "lower", "unit": "nats", "values": [2, None, None, None]}
    ]
    [column] = worker.score(["nan", "-inf", "1e300"], 0)["result"]["metrics"]
    assert column["values"] == [None] * 3


@pytest.mark.parametrize("codes", [False, True])
def test_with_error_codes_no_reason_quotes_the_answer(start, codes):
    source = f"@g.score(error_codes={codes})\ndef score(answer: dict[str, int], secret): return 1"
    worker = start(TASK + source, role="validator")
    assert ("error_codes" in worker.info["features"]) == codes
    assert ("hidden" in worker.score([{"hidden": ""}], 0)["result"]["reasons"][0]) != codes
