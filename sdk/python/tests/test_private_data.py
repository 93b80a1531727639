"""A validator whose `hello` names a test set."""

from typing import Any

import pytest

SOURCE = """
@g.setup
def load(ctx): return ctx.data and ctx.data.name
@g.make_task
def task(rng, ctx): return [ctx.state, type(rng).__name__], rng.getrandbits(32)
@g.score
def score(answer: dict[str, int], secret): return 1
@g.miner
def answer(input, ctx): return ctx.state
"""
ENVIRONMENT = """
from collections.abc import Generator
@g.environment
def play(rng) -> Generator[int, dict[str, int], float]: yield 0
"""


@pytest.mark.parametrize("data", [None, "/sets/clips"])
def test_a_test_set_brings_error_codes_and_a_secure_generator(start: Any, data: str | None) -> None:
    worker = start(SOURCE, role="validator", data=data)
    assert ("error_codes" in worker.info["features"]) == bool(data)
    assert ("leak" in worker.score([{"leak": ""}])["result"]["reasons"][0]) == (not data)
    [task] = worker.tasks(1)["result"]["tasks"]
    assert task["input"] == (["clips", "SecureRandom"] if data else [None, "Random"])


def test_private_draws_are_frozen_and_depend_on_seed_round_and_index(start: Any) -> None:
    worker = start(SOURCE, role="validator", data="/sets/clips")
    changes: list[dict[str, Any]] = [{}, {"seed": "0c" * 32}, {"round": 1}, {"start": 1}]
    draws = [worker.tasks(1, **change)["result"]["tasks"][0]["secret"] for change in changes]
    assert (draws[0], len(set(draws))) == (1835807772, 4)


def test_a_miner_gets_no_test_set(start: Any) -> None:
    assert start(SOURCE, data="/sets/clips").output(0) is None


@pytest.mark.parametrize("data", [None, "/sets/clips"])
def test_a_private_episode_reveals_neither_seed_nor_action(start: Any, data: str | None) -> None:
    worker = start(ENVIRONMENT, role="validator", data=data)
    [task] = worker.tasks(1)["result"]["tasks"]
    assert (task["input"] == task["secret"]["seed"]) == (not data)
    worker.call("start_episode", **task)
    assert ("leak" in worker.call("step", action={"leak": ""})["result"]["reasons"][0]) == (
        not data
    )
