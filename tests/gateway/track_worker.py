"""The validator and the miners of test_tracks.py. A miner answers any task, with its own track."""

from typing import Any

import ganglion_sdk


@ganglion_sdk.miner
def answer(_task: Any, ctx: ganglion_sdk.Context) -> str | None:
    return ctx.track


@ganglion_sdk.make_task
def make(_rng: Any, ctx: ganglion_sdk.Context) -> tuple[str | None, str | None]:
    return ctx.track, ctx.track


@ganglion_sdk.score
def score(output: Any, track: str) -> float:
    return float(output == track)


if __name__ == "__main__":
    ganglion_sdk.serve(task="names")
