"""The part of `run --check` that is specific to this example."""

from collections.abc import Iterator
from typing import Any


def problems(scores: dict[str, Any]) -> Iterator[str]:
    """Takes the leaderboard's scores by miner."""
    metrics = {metric["name"]: metric["value"] for metric in scores["greedy"]["metrics"]}
    print(f"greedy, per episode: {metrics}")
    if metrics != {"model calls": 2, "refused calls": 3}:
        yield "of greedy's 5 calls, 2 must be made and 3 refused"
