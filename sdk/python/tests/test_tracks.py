"""Every function reads its process's track from the context."""

from collections.abc import Callable
from pathlib import Path
from pipes import SEED, WorkerProcess

Start = Callable[..., WorkerProcess]


def test_hooks_and_miners_see_the_track_or_none(start: Start) -> None:
    source = """
    @g.setup
    def load(params, ctx): return ["setup", ctx.track]
    @g.configure
    def reload(params, ctx): return ["configure", ctx.track]
    @g.miner
    def answer(input, ctx): return [*ctx.state, ctx.track, ctx.params]
    """
    assert start(source).output(0) == ["setup", None, None, {}]

    worker = start(source, track="b", params={"track": "a param"})
    assert worker.output(0) == ["setup", "b", "b", {"track": "a param"}]
    worker.call("configure", params={"level": 2})
    assert worker.output(0) == ["configure", "b", "b", {"level": 2}]


def test_tasks_and_episodes_see_the_track(start: Start) -> None:
    source = """
    @g.make_task
    def make(rng, ctx): return ctx.track, None
    @g.environment
    def play(rng, ctx): yield ctx.track
    """
    worker = start(source, role="validator", track="b")
    [task] = worker.call("make_task", seed=SEED, round=0, n=1)["result"]["tasks"]
    assert task["input"] == "b"
    assert worker.call("start_episode", **task)["result"] == {"observation": "b"}


def test_a_runner_sees_the_track(script: Callable[..., Path], launch: Start) -> None:
    path = script("@g.runner\ndef load(path, ctx): return lambda input: ctx.track")
    worker = launch(path, GANGLION_SUBMISSION=str(path))
    worker.hello(track="b")
    assert worker.output(0) == "b"
