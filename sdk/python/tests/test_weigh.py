"""The weigh method, live data, and the epoch in the context."""

import pytest

VALIDATOR = """
import numpy

@g.make_task(live_data=True)
def draw(rng, ctx): return ctx.epoch, 0

@g.score
def score(answer, secret, ctx): return ctx.epoch / 10 if answer else None

@g.weigh
def weigh(miners, ctx): return eval(ctx.params["table"])

@g.miner(batch=2)
def answer(inputs, ctx): return [ctx.epoch] * len(inputs)
"""
MINERS = [
    {"uid": 1, "hotkey": "a", "registered_at": 0, "score": 0.5},
    {"uid": 2, "hotkey": "b", "registered_at": 3, "score": None},
]


@pytest.fixture
def weigh(start):
    def weigh(table, **params):
        worker = start(VALIDATOR, role="validator", params={"table": table})
        return worker.call("weigh", epoch=7, miners=MINERS, **params), worker

    return weigh


def test_only_a_validator_offers_weigh_and_live_data(start):
    features = start(VALIDATOR, role="validator").info["features"]
    assert features == ["task_ranges", "weigh", "live_data"]
    assert start(VALIDATOR).info["features"] == ["task_ranges"]


def test_each_call_of_a_round_has_its_epoch_and_a_score_may_be_pending(start):
    worker = start(VALIDATOR, role="validator")
    assert worker.tasks(1, epoch=7)["result"]["tasks"][0]["input"] == 7
    responses = [{"uid": uid, "output": output} for uid, output in enumerate([1, 0, None])]
    assert worker.call("score", epoch=7, responses=responses)["result"]["scores"] == [0.7, None, 0]
    assert [worker.output(0, epoch=7), worker.output(0)] == [7, None]


@pytest.mark.parametrize(
    ("table", "weights"),
    [
        ("{m.hotkey: (m.score or 0) + m.registered_at for m in miners}", {"a": 0.5, "b": 3}),
        ("{'a': numpy.float32(2), ctx.burn_hotkey: ctx.epoch}", {"a": 2, "burn": 7}),
        ("{}", {}),
        ("None", None),
    ],
)
def test_the_table_reaches_the_node(weigh, table, weights):
    assert weigh(table, burn_hotkey="burn")[0]["result"] == {"weights": weights}


def test_a_miner_that_left_is_dropped_and_the_table_keeps_enough_entries(weigh):
    reply, worker = weigh("{'a': 1, 'gone\\x1b': float('nan')}")
    assert reply["result"] == {"weights": {"a": 1, "b": 0}}
    assert "dropped 1 non-miner hotkeys, such as gone \n" in worker.log()


@pytest.mark.parametrize(
    ("table", "message"),
    [
        ("{'a': float('nan')}", "gave a the weight nan; a weight is a finite number"),
        ("{'a': float('inf')}", "gave a the weight inf"),
        ("{'a': 1, 'b': -1}", "gave b the weight -1"),
        ("{'a': None}", "gave a the weight None"),
        ("{'a': '1'}", "gave a the weight '1'"),
        ("{1: 1}", "must return a dict by hotkey, or None"),
        ("[1, 1]", "must return a dict by hotkey, or None"),
        ("1 / 0", "ZeroDivisionError"),
    ],
)
def test_an_invalid_table_fails_the_call_with_its_cause(weigh, table, message):
    assert message in weigh(table)[0]["error"]["message"]


def test_weigh_without_a_scorer_is_not_a_worker(script, launch):
    worker = launch(script("@g.miner\ndef f(x): pass\n@g.weigh\ndef w(miners): pass"))
    assert worker.finish() == 1
    assert "a @weigh function needs a @make_task and a @score function" in worker.log()
