"""The processes of the benchmark `steps`. One episode times itself on both routes."""

import json
import subprocess
import sys
import time
from collections.abc import Generator
from pathlib import Path
from random import Random

import numpy as np

import ganglion_sdk
from ganglion_sdk import Context, Metric, Score, _arrays

WARM_UP_STEPS = 200
SECONDS = 2
STEP = Metric("step", better="lower", unit="µs")


@ganglion_sdk.environment
def play(rng: Random, ctx: Context) -> Generator[object, int, Score]:
    observation = np.frombuffer(rng.randbytes(ctx.params["bytes"]), np.uint8)
    for _ in range(WARM_UP_STEPS):
        if (yield observation) != len(observation):
            raise ValueError("the agent did not get the array")
    began, count = time.perf_counter(), 0
    while (elapsed := time.perf_counter() - began) < SECONDS:
        yield observation
        count += 1
    return Score(1, metrics={STEP: 1e6 * elapsed / count})


class Agent:
    act = staticmethod(len)


@ganglion_sdk.runner(episodes=True)
def load(path: Path) -> type[Agent]:
    return Agent


def pipe() -> None:
    episode = play(Random(0), Context(params={"bytes": int(sys.argv[2])}))
    command = [sys.executable, __file__, "answer"]
    with subprocess.Popen(command, 1 << 20, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as peer:
        assert peer.stdin and peer.stdout
        observation = next(episode)
        try:
            while True:
                peer.stdin.write(_arrays.encode(observation) + b"\n")
                peer.stdin.flush()
                action = _arrays.decode(json.loads(peer.stdout.readline()), trusted=False)
                observation = episode.send(action)
        except StopIteration as end:
            print(end.value.metrics[STEP])


def answer() -> None:
    with open(0, "rb", 1 << 20) as source, open(1, "wb", 0) as sink:
        for line in source:
            action = len(_arrays.decode(json.loads(line), trusted=True))
            sink.write(_arrays.encode(action) + b"\n")


if __name__ == "__main__":
    if sys.argv[1] in ("environment", "runner"):
        ganglion_sdk.serve(load if sys.argv[1] == "runner" else play)
    else:
        {"pipe": pipe, "answer": answer}[sys.argv[1]]()
