"""The definition of a scenario, and the checks that all scenarios use."""

import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar

Json = dict[str, Any]
Figures = dict[str, int | float | str]
T = TypeVar("T")


class ScenarioError(Exception):
    """A check failed. The reports and logs of `nodes` are shown first."""

    def __init__(self, message: str, *nodes: str) -> None:
        super().__init__(message)
        self.nodes = nodes
        self.details = ""


@dataclass(frozen=True)
class Context:
    """The binaries under test, and an empty directory for one scenario."""

    binary: Path
    release: Path | None
    directory: Path


@dataclass(frozen=True)
class Scenario:
    """`run` returns figures or raises `ScenarioError`; it is stopped after `limit` seconds.

    `release` is the commit whose binary the scenario needs as `Context.release`.
    """

    name: str
    group: str
    description: str
    run: Callable[[Context], Figures]
    limit: int = 300
    release: str | None = None


def require(condition: object, message: str, *nodes: str) -> None:
    if not condition:
        raise ScenarioError(message, *nodes)


def wait_for(
    what: str, probe: Callable[[], T | None], seconds: float, *nodes: str, pause: float = 0.25
) -> T:
    """Polls `probe` until it returns something true."""
    deadline = time.monotonic() + seconds
    while not (found := probe()):
        require(time.monotonic() < deadline, f"waited {seconds:.0f} s in vain for {what}", *nodes)
        time.sleep(pause)
    return found
