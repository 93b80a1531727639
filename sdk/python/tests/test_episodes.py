"""Environments and agents, with this test in the node's place."""

import copy
import json
import random
from collections.abc import Callable
from pathlib import Path
from pipes import DEEP_JSON, WorkerProcess
from typing import Any

import numpy as np
import pytest
from numpy.typing import NDArray

from ganglion_sdk import _arrays
from ganglion_sdk._hints import Mismatch, converter
from ganglion_sdk._random import SecureRandom

Script = Callable[..., Path]
Start = Callable[..., WorkerProcess]

ENVIRONMENT = """
from collections.abc import Generator

@g.environment
def play(rng, ctx) -> Generator[list, dict[str, int], g.Score]:
    try:
        action = yield [rng.random(), ctx.epoch, ctx.params]
    except GeneratorExit:
        raise OSError("cannot clean up")
    return g.Score(1 / action["n"], reason="done", metrics={g.Metric("n", better="lower"): 7})
"""
RUNNER = """
import threading
from collections.abc import Callable
import numpy as np

class Sum:
    total = 0
    def act(self, observation):
        assert threading.active_count() == 1
        self.total += observation
        return self.total

@g.runner(episodes=True)
def load(path) -> Callable[[], g.Agent[np.ndarray, np.ndarray]]:
    print("loading")
    return Sum
"""


def begin(worker: WorkerProcess, index: int = 0) -> Any:
    task = worker.tasks(1, start=index)["result"]["tasks"][0]
    return worker.call("start_episode", epoch=3, **task)["result"]


def packed(value: Any) -> Any:
    return json.loads(_arrays.encode(value))


def read_action(hint: Any, value: Any) -> Any:
    return _arrays.reader(converter(hint, "action"), "action", trusted=False)(value)


def test_an_episode_has_its_own_seed_and_ends_with_a_score(start: Start) -> None:
    worker = start(ENVIRONMENT, role="validator", params={"size": 2})
    assert "episodes" in worker.info["features"]
    assert worker.call("check_environment")["result"] is None
    first = begin(worker)
    assert first["observation"][1:] == [3, {"size": 2}]
    assert begin(worker, 1) != first == begin(worker)
    assert "cannot clean up" in worker.log()
    assert worker.call("step", action={"n": 2})["result"] == {
        "scores": [0.5],
        "reasons": ["done"],
        "metrics": [{"name": "n", "better": "lower", "unit": "", "values": [7]}],
    }
    assert worker.call("step", action={"n": 1})["error"]["message"] == "no episode is open"


@pytest.mark.parametrize("codes", [False, True])
def test_a_bad_action_costs_one_episode(start: Start, codes: bool) -> None:
    source = ENVIRONMENT.replace("@g.environment", f"@g.environment(error_codes={codes})")
    worker = start(source, role="validator")
    assert ("error_codes" in worker.info["features"]) == codes
    deep = "[" * 600 + "]" * 600
    for raw in ["null", DEEP_JSON, deep, "9" * 9000, '{"$array":1}', '{"leak":"x"}']:
        begin(worker)
        outcome = worker.call("step", action="RAW", raw=raw)["result"]
        assert outcome["scores"] == [0]
        assert outcome["reasons"][0].startswith("invalid action")
    assert ("leak" in outcome["reasons"][0]) != codes
    for n, message in [(0, "ZeroDivisionError"), (0, ".py, line "), (-1, "a score is 0 to 1")]:
        begin(worker)
        assert message in worker.call("step", action={"n": n})["error"]["message"]
    begin(worker)
    assert worker.call("step", action={"n": 1})["result"]["scores"] == [1]


def test_equal_tasks_of_make_task_still_get_different_seeds(start: Start) -> None:
    source = """
    @g.make_task
    def draw(rng): return "map", b"A"

    @g.environment
    def play(rng, secret: bytes, input): yield [secret[0], input, rng.random()]
    """
    worker = start(source, role="validator")
    first, second = (begin(worker, index)["observation"] for index in (0, 1))
    assert first[:2] == second[:2] == [65, "map"]
    assert first != second


def test_the_check_fails_by_raising_or_returning_false(start: Start) -> None:
    check = "results = [False, True, None]\n@g.check_environment\ndef check(): return results.pop()"
    worker = start(ENVIRONMENT + check, role="validator")
    passed = ["result" in worker.call("check_environment") for _ in range(4)]
    assert passed == [True, True, False, False]


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ("@g.environment\ndef play(rng): return 1", "must be a generator"),
        ("@g.environment\ndef play(rng, secret): yield", "needs a @make_task"),
        ("@g.check_environment\ndef check(): pass", "needs an @environment"),
        (ENVIRONMENT + "@g.runner\ndef load(path): pass", "cannot share a worker with @runner"),
        (ENVIRONMENT + "g.serve(concurrency=2)", "concurrency must be 1"),
    ],
)
def test_mistakes_are_named(script: Script, launch: Start, source: str, message: str) -> None:
    worker = launch(script(source))
    assert worker.finish() == 1
    assert message in worker.log()


def test_an_agent_lasts_for_one_episode_and_loads_once(script: Script, launch: Start) -> None:
    worker = launch(script(RUNNER), GANGLION_SUBMISSION="entry")
    worker.hello()
    one = np.ones(2, np.float32)
    assert worker.forward([1], step=1)["error"]["message"] == "no episode is open"
    totals = [worker.output(packed(one), step=step) for step in (0, 1, 2, 0, 1)]
    assert totals == [packed(one * total) for total in (1, 2, 3, 1, 2)]
    assert [worker.output([4, 5]), worker.output([4, 5])] == [[4, 5], [4, 5]]
    assert worker.forward("text")["error"]["code"] == -32602
    assert worker.log().count("loading") == 1


@pytest.mark.parametrize(
    "array",
    [
        np.arange(6, dtype=">i4").reshape(2, 3).T,
        np.array([np.inf, np.nan], np.float16),
        np.array([True, False]),
        np.zeros((3, 0), np.uint8),
    ],
)
def test_observed_arrays_keep_their_type_and_shape(array: NDArray[Any]) -> None:
    copied = _arrays.decode(packed({np.int64(1): [array]}), True)["1"][0]
    np.testing.assert_array_equal(copied, array.astype(array.dtype.name), strict=True)
    assert copied.flags.writeable


def test_hints_convert_between_arrays_and_lists() -> None:
    action = packed(np.array([1.5, 2], np.float32))
    assert action == {"$array": "AADAPwAAAEA=", "dtype": "float32", "shape": [2]}
    assert read_action(dict[str, tuple[float, float]], {"a": action}) == {"a": (1.5, 2)}
    assert read_action(NDArray[np.float64], action).dtype == np.float64
    assert read_action(np.ndarray, [1, 2]).shape == (2,)
    assert read_action(int, packed(np.array(3))) == 3
    with pytest.raises(Mismatch, match="finite"):
        read_action(NDArray[np.float32], packed(np.array([1e300])))


def test_hostile_arrays_are_refused() -> None:
    shapes = [None, [], [2], [-1], [True], [1.0], [1] * 99, [10**99]]
    changes = [
        *({"dtype": dtype} for dtype in ["O", "object", "V8", ["float64"], None]),
        *({"shape": shape} for shape in shapes),
        *({"$array": data} for data in [None, 8, "A", "é", []]),
        *({"$array": "", "shape": shape} for shape in [[1000, 0], [0, 2**31]]),
        packed(np.array([np.nan])),
    ]
    for action in [float("inf"), *({**packed(np.ones(1)), **change} for change in changes)]:
        with pytest.raises(Mismatch):
            read_action(Any, [action])
    flags = read_action(Any, {"$array": "/w==", "dtype": "bool", "shape": [1]})
    assert flags.tobytes() == b"\x01"


def test_fuzzed_actions_are_decoded_or_refused() -> None:
    rng, decoded = random.Random(1), 0
    atoms = [None, True, -1, 0, 1, 2, 8, 2**31, 10**30, 0.5, "", "A===", "é", "bool", "float16", {}]
    for _ in range(5000):
        action = packed(np.ones(rng.randrange(3)))
        for key in rng.sample(sorted(action), rng.randrange(1, 3)):
            action[key] = rng.choice([rng.choice(atoms), rng.choices(atoms, k=rng.randrange(3))])
        try:
            array = read_action(Any, action)
        except Mismatch:
            continue
        decoded += 1
        assert array.nbytes <= 16
    assert decoded


def test_the_generator_is_seeded_and_can_be_copied() -> None:
    rng = SecureRandom("seed")
    assert rng.random() == SecureRandom("seed").random() != SecureRandom("other").random()
    assert {rng.randrange(5) for _ in range(200)} == set(range(5))
    assert {int(4 * rng.random()) for _ in range(200)} == set(range(4))
    assert copy.deepcopy(rng).gauss(0, 1) == rng.gauss(0, 1)
