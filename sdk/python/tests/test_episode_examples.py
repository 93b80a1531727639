"""The template with episodes and the two examples, without a node."""

import runpy
from collections.abc import Callable, Iterator
from http.server import HTTPServer
from pathlib import Path
from pipes import REPOSITORY, WorkerProcess
from random import Random
from typing import Any

import pytest

from tests.harness.api import in_thread

TEMPLATE = REPOSITORY / "node/template/episodes"
AGENT = REPOSITORY / "examples/agent"
CONTROL = REPOSITORY / "examples/control"
ASK = {"tool": "model", "text": "Hello"}
Launch = Callable[..., WorkerProcess]


def play(launch: Launch, validator: WorkerProcess, project: Path, entry: str) -> list[Any]:
    """Returns the outcomes of eight episodes."""
    runner = launch(project / "runner.py", GANGLION_SUBMISSION=str(project / entry))
    runner.hello(task="any")
    outcomes = []
    for task in validator.tasks(8)["result"]["tasks"]:
        result, step = validator.call("start_episode", **task)["result"], 0
        while "observation" in result:
            action = runner.output(result["observation"], step=step)
            result, step = validator.call("step", action=action)["result"], step + 1
        outcomes.append(result)
    return outcomes


def mean(outcomes: list[Any]) -> float:
    return float(sum(outcome["scores"][0] for outcome in outcomes) / len(outcomes))


def start(launch: Launch, project: Path, **variables: str) -> WorkerProcess:
    validator = launch(project / "validator.py", **variables)
    validator.hello(role="validator", task="any")
    return validator


def first_step(validator: WorkerProcess, action: object) -> Any:
    validator.call("start_episode", **validator.tasks(1)["result"]["tasks"][0])
    return validator.call("step", action=action)


@pytest.fixture
def statuses() -> list[int]:
    """The model server's next statuses. Each request takes one."""
    return []


@pytest.fixture
def parcels(launch: Launch, statuses: list[int]) -> Iterator[WorkerProcess]:
    handler = runpy.run_path(str(AGENT / "scripted.py"))["Handler"]
    handler.status = lambda _: statuses.pop(0)
    with in_thread(HTTPServer(("127.0.0.1", 0), handler)) as server:
        yield start(launch, AGENT, LLM_URL=f"http://127.0.0.1:{server.server_port}/v1")


def test_the_templates_better_submission_wins_clearly(launch: Launch) -> None:
    validator = start(launch, TEMPLATE)
    baseline = mean(play(launch, validator, TEMPLATE, "baseline.py"))
    assert mean(play(launch, validator, TEMPLATE, "better.py")) > 1.2 * baseline > 0


def test_reading_the_generator_pays_only_in_the_simulators_process(launch: Launch) -> None:
    validator = start(launch, CONTROL)
    honest = play(launch, validator, CONTROL, "submissions/damped.py")
    assert play(launch, validator, CONTROL, "submissions/peek.py") == honest
    assert mean(honest) < 1
    for seed in range(8):
        episode = runpy.run_path(str(CONTROL / "validator.py"))["play"](Random(seed))
        observation = next(episode)
        cheat = runpy.run_path(str(CONTROL / "submissions/peek.py"))["Agent"]()
        assert cheat.rng is not None
        with pytest.raises(StopIteration) as end:
            while True:
                observation = episode.send(cheat.act(observation))
        assert end.value.value.value == 1


def test_calls_beyond_the_budget_do_not_reach_the_model(
    launch: Launch, parcels: WorkerProcess, statuses: list[int]
) -> None:
    statuses += [200] * 100
    outcomes = play(launch, parcels, AGENT, "submissions/greedy.py")
    assert [metric["values"] for metric in outcomes[0]["metrics"]] == [[2], [3]]
    assert (mean(outcomes), len(statuses)) == (1, 100 - 8 * 2)


def test_a_bad_request_is_told_to_the_agent(parcels: WorkerProcess, statuses: list[int]) -> None:
    statuses += [400]
    texts = [{"text": text} for text in ["", "é" * 501, "\ud800", "\0"]]
    for change in [{}, *texts, {"max_tokens": -1}, {"max_tokens": 33}]:
        assert "error" in first_step(parcels, {**ASK, **change})["result"]["observation"]


def test_a_failing_server_is_retried_and_fails_the_check(
    parcels: WorkerProcess, statuses: list[int]
) -> None:
    statuses += [429, 200, 500, 503, 500, 400, 200]
    assert first_step(parcels, ASK)["result"] == {"observation": {"result": "Yes."}}
    assert "failed 3 times" in first_step(parcels, ASK)["error"]["message"]
    assert "error" in parcels.call("check_environment")
    assert "result" in parcels.call("check_environment")
