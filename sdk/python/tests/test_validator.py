"""The make_task and score methods."""

import hashlib
import random
import re
from pipes import DEEP_JSON, SEED
from typing import Any

import pytest

VALIDATOR = """
@g.make_task
def draw(rng, ctx) -> tuple[list[float], bytes]:
    return [ctx.index, rng.random()], b"key"

@g.score
def score(answer: int, secret: bytes, input: int):
    assert secret == b"key"
    return input / answer
"""
SECRET = "a2V5"


@pytest.fixture
def validator(start):
    return start(VALIDATOR, role="validator")


def test_a_task_depends_only_on_seed_round_and_index(validator):
    assert validator.info["features"] == ["task_ranges", "score_miner", "cancel"]
    tasks = validator.tasks(5, round=2)["result"]["tasks"]
    assert validator.tasks(3, round=2, start=2)["result"]["tasks"] == tasks[2:]
    for index, task in enumerate(tasks):
        digest = hashlib.sha256(f"ganglion-sdk task v1:{SEED}:2:{index}".encode()).hexdigest()
        assert task == {"input": [index, random.Random(int(digest, 16)).random()], "secret": SECRET}


def test_sets_are_drawn_alike_in_every_process(script, launch):
    path = script("@g.make_task\ndef f(rng): return set('abcdef'), 0\n@g.score\ndef s(a, b): pass")
    for hash_seed in ("1", "2"):
        worker = launch(path, PYTHONHASHSEED=hash_seed)
        worker.hello(role="validator")
        assert worker.tasks(1)["result"]["tasks"][0]["input"] == list("abcdef")


KEYED = """
import dataclasses

@dataclasses.dataclass
class Ratings:
    typed: dict[int, int]
    untyped: dict

@g.make_task
def draw(rng): return {task}

@g.score
def score(answer, secret{hint}): return 1
"""


@pytest.mark.parametrize(
    ("task", "hint", "warned"),
    [
        ("0, {1: 2}", "", ["secret"]),
        ("0, [{'a': {1.5: 2}}]", ": list[dict]", ["secret"]),
        ("0, Ratings({1: 2}, {3: 4})", ": Ratings", ["secret"]),
        ("{1: 2}, {None: 2}", "", ["input", "secret"]),
        ("0, {1: 2}", ": dict[int, int]", []),
        ("0, Ratings({1: 2}, {'3': 4})", ": Ratings", []),
        ("{1: 2}, {'1': 2}", ", input: dict[int, int]", []),
    ],
)
def test_keys_that_arrive_as_strings_are_warned_of_once(
    start: Any, task: str, hint: str, warned: list[str]
) -> None:
    worker = start(KEYED.format(task=task, hint=hint), role="validator")
    assert len(worker.tasks(3)["result"]["tasks"]) == 3
    worker.finish()
    assert re.findall(r"a task's (\w+) has dict keys that are not", worker.log()) == warned


def test_the_warning_about_keys_leaves_the_task_as_it_was(start: Any) -> None:
    worker = start(KEYED.format(task="{1: 2}, {3: 4}", hint=""), role="validator")
    assert worker.tasks(1)["result"]["tasks"] == [{"input": {"1": 2}, "secret": {"3": 4}}]


def test_make_task_must_return_a_pair(start):
    source = "@g.make_task\ndef f(rng): return 'ab'\n@g.score\ndef s(a, b): pass"
    error = start(source, role="validator").tasks(1)["error"]
    assert "must return a tuple (input, secret)" in error["message"]


def test_a_bad_answer_costs_only_its_own_score(validator):
    result = validator.score([2, None, "two", 0, -1, 4], SECRET, input=1)["result"]
    assert result["scores"] == [0.5, 0, 0, 0, 0, 0.25]
    assert "uid 2 scores 0: invalid answer: expected an integer" in result["notes"]
    assert "uid 3 scores 0: ZeroDivisionError" in result["notes"]
    assert "uid 4 scores 0: ValueError: @score score() returned -1.0" in result["notes"]


@pytest.mark.parametrize("raw", [DEEP_JSON, "9" * 10_000, "1e999"], ids=len)
def test_an_answer_beyond_the_parser_limits_costs_only_its_own_score(validator, raw):
    reply = validator.score(['"]]\\', 2, "RAW", 4], SECRET, input=1, raw=raw)
    assert reply["result"]["scores"] == [0, 0.5, 0, 0.25]


def test_missing_and_malformed_answers_alone_are_not_a_scorer_failure(validator):
    assert validator.score([None, "two"], SECRET, input=1)["result"]["scores"] == [0, 0]


def test_a_scorer_that_raises_for_every_answer_fails_the_call(validator):
    error = validator.score([0, None, 0], SECRET, input=1)["error"]
    assert error == {"code": -32603, "message": "ZeroDivisionError: division by zero"}
    assert "in score" in validator.log()


def test_a_secret_that_does_not_fit_the_scorer_fails_the_call(validator):
    assert "invalid secret" in validator.score([1], secret=5, input=1)["error"]["message"]


def test_scores_of_several_types_and_the_miner_in_the_context(start):
    source = """
    import numpy, sys

    @g.make_task
    def draw(rng): return 0, 0

    @g.score
    async def score(answer, secret, *, ctx: g.Context):
        assert (ctx.miner_hotkey, ctx.latency_ms) == (f"key{ctx.miner_uid}", 7)
        results = [True, numpy.float32(1.00001), numpy.bool_(True), float("nan"), "1", None]
        return results[answer] if answer >= 0 else sys.exit()
    """
    reply = start(source, role="validator").score([0, 1, 2, 3, 4, 5, -1])
    assert reply["result"]["scores"] == [1, 1, 1, 0, 0, 0, 0]


def test_a_bad_answer_gets_a_reason_without_the_exceptions_message(start):
    source = """
    @g.make_task
    def draw(rng): return 0, 0

    @g.score
    def score(answer: int, secret: str):
        results = [1, (0.5, "close"), (0, "\\x1b[2J" + chr(0x8A9E) * 10**6), (1, 7)]
        return results[answer] if answer < 4 else {}[secret]
    """
    result = start(source, role="validator").score([0, 1, 2, 3, 4, "x", None], "hidden")["result"]
    assert result["scores"] == [1, 0.5, 0, 0, 0, 0, 0]
    assert result["reasons"] == [
        None,
        "close",
        " [2J" + chr(0x8A9E) * 83 + "...",
        "the scorer raised TypeError on the answer",
        "the scorer raised KeyError on the answer",
        "invalid answer: expected an integer, got a string",
        None,
    ]
    assert "hidden" in result["notes"]
