"""Loads a submitted Python file that defines `solve(cities) -> tour`."""

from collections.abc import Callable
from pathlib import Path

import ganglion_sdk

Solver = Callable[[list[tuple[int, int]]], list[int]]


@ganglion_sdk.runner
def load(path: Path) -> Solver:
    solve: Solver = ganglion_sdk.import_submission(path).solve
    return solve


if __name__ == "__main__":
    ganglion_sdk.serve(task="routing")
