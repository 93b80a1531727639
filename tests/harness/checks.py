"""Assertions and waits. `expect` and `until` also print each check that passes."""

import sys
import time
from collections.abc import Callable, Collection
from typing import Any, Protocol, TypeVar

T = TypeVar("T")

# The limit on anything that should succeed. It only turns a hang into a failure.
WATCHDOG_SECONDS = 600


class CheckError(AssertionError):
    """A check failed. A testnet adds the reports and logs of `nodes` as `details`."""

    def __init__(self, message: str, *nodes: str) -> None:
        super().__init__(message)
        self.nodes = nodes
        self.details = ""


class CommandError(CheckError):
    """A command exited with an error."""


class RequestError(CheckError):
    """An HTTP request did not return status 200."""


class NoResponse(RequestError):
    """An HTTP request got no response."""


class Running(Protocol):
    """A process that must stay alive during a wait."""

    def require_running(self, goal: str) -> None: ...


def progress(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def require(condition: object, problem: str, *nodes: str) -> None:
    if not condition:
        raise CheckError(problem, *nodes)


def expect(claim: str, condition: object, found: object = "") -> None:
    require(condition, f"not true: {claim}\n{found}")
    print(f"ok: {claim}", flush=True)


def expect_equal(claim: str, found: object, expected: object) -> None:
    expect(claim, found == expected, f"{found!r} instead of {expected!r}")


def wait_for(
    goal: str,
    probe: Callable[[], T | None],
    seconds: float = WATCHDOG_SECONDS,
    *nodes: str,
    pause: float = 0.25,
    retry: tuple[type[Exception], ...] = (),
    alive: Collection[Running] = (),
) -> T:
    """Polls `probe` until it returns a true value, and returns that value.

    The exceptions in `retry` count as false. The wait fails early if a process in `alive` exits.
    """
    deadline = time.monotonic() + seconds
    while True:
        for process in alive:
            process.require_running(goal)
        problem = f"timed out after {seconds:.0f} s waiting for {goal}"
        try:
            if found := probe():
                return found
        except retry as error:
            problem += f": {error}"
        require(time.monotonic() < deadline, problem, *nodes)
        time.sleep(pause)


def until(claim: str, probe: Callable[[], object], seconds: float = 180, **options: Any) -> None:
    """Waits as `wait_for` does, but by default retries after a failed request or a missing file."""
    began = time.monotonic()
    options = {"pause": 0.5, "retry": (RequestError, FileNotFoundError), **options}
    wait_for(f'"{claim}"', probe, seconds, **options)
    print(f"ok: {claim} ({time.monotonic() - began:.0f} s)", flush=True)
