"""The definition of a scenario."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

Figures = dict[str, int | float | str]


@dataclass(frozen=True)
class Context:
    """The binary under test, and an empty directory for one scenario."""

    binary: Path
    directory: Path


@dataclass(frozen=True)
class Scenario:
    """`run` returns figures or raises `CheckError`; it is stopped after `limit` seconds."""

    name: str
    group: str
    description: str
    run: Callable[[Context], Figures]
    limit: int = 300
