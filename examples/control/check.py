"""The part of `run --check` that is specific to this example."""

from collections.abc import Iterator
from typing import Any


def problems(scores: dict[str, Any]) -> Iterator[str]:
    """Takes the leaderboard's scores by miner."""
    cheat, honest = (scores["peek"][key] / 1e6 for key in ("score_ppm", "leader_score_ppm"))
    print(f"peek scored {cheat}, and the same policy without the cheat {honest}")
    if cheat != honest:
        yield "peek must score exactly what damped does"
