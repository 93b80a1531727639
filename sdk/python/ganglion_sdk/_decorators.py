"""The decorators. They only mark functions; `serve` looks for the marks."""

import functools
import inspect
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from types import MethodType
from typing import Any, TypeVar, cast, overload

from .errors import DefinitionError

F = TypeVar("F", bound=Callable[..., Any])

CONCURRENCY_MAX = 1024
_ATTRIBUTE = "__ganglion_marks__"


@dataclass(frozen=True)
class Mark:
    """The role of a decorated function, with the decorator's options."""

    kind: str
    batch: int | None = None
    batch_wait: float = 0.0
    cancellable: bool | None = None
    live_data: bool = False
    error_codes: bool = False
    episodes: bool = False
    shared: bool = False


Marked = dict[str, tuple[Callable[..., Any], Mark]]


def _mark(function: F, mark: Mark) -> F:
    if not callable(function):
        raise TypeError(f"@{mark.kind} must be applied to a function; its options are keywords")
    marks = (*_marks(function), mark)
    if not inspect.isfunction(function):  # Bound methods and built-ins take no attributes.
        function = cast(F, functools.partial(function))
    setattr(function, _ATTRIBUTE, marks)
    return function


def _marks(value: object) -> tuple[Mark, ...]:
    # A static lookup, because lazy modules and proxies run code on attribute access.
    if type(value) is MethodType:
        value = value.__func__
    marks: tuple[Mark, ...] = inspect.getattr_static(value, _ATTRIBUTE, ())
    return marks


def collect(values: Iterable[Any], *, explicit: bool) -> Marked:
    """Returns the decorated functions among `values`, by kind."""
    found: Marked = {}
    for value in values:
        marks = _marks(value)
        if explicit and not marks:
            raise DefinitionError(f"serve() got {value!r}, which has no ganglion_sdk decorator")
        for mark in marks:
            if found.setdefault(mark.kind, (value, mark))[0] != value:
                raise DefinitionError(
                    f"several functions are decorated with @{mark.kind}; "
                    "pass the ones to use as arguments of serve()"
                )
    return found


@overload
def miner(function: F, /) -> F: ...
@overload
def miner(
    *, batch: int | None = None, batch_wait: float = 0.01, cancellable: bool | None = None
) -> Callable[[F], F]: ...
def miner(
    function: F | None = None,
    /,
    *,
    batch: int | None = None,
    batch_wait: float = 0.01,
    cancellable: bool | None = None,
) -> F | Callable[[F], F]:
    """Marks `(input) -> output` as the function that answers tasks.

    With `batch`, the function takes a list of up to that many inputs and returns a list of as
    many outputs. The first call of a batch waits up to `batch_wait` seconds for others.

    A generator streams the chunks that it yields. `cancellable` tells the node that a cancelled
    call really stops. It defaults to true for generators and async functions, which the SDK
    stops; a plain function that sets it must poll `Context.cancelled`.
    """
    if batch is not None and not (type(batch) is int and 1 <= batch <= CONCURRENCY_MAX):
        raise ValueError(f"batch must be an integer from 1 to {CONCURRENCY_MAX}, not {batch!r}")
    if not 0 <= batch_wait <= 60:
        raise ValueError(f"batch_wait must be 0 to 60 seconds, not {batch_wait!r}")
    if cancellable and batch is not None:
        raise ValueError("a batched miner cannot be cancellable: its calls share one invocation")
    mark = Mark("miner", batch, batch_wait, cancellable)
    return (lambda function: _mark(function, mark)) if function is None else _mark(function, mark)


@overload
def runner(function: F, /) -> F: ...
@overload
def runner(*, episodes: bool = False) -> Callable[[F], F]: ...
def runner(function: F | None = None, /, *, episodes: bool = False) -> F | Callable[[F], F]:
    """Marks `(path) -> Callable[[input], output]` as the function that loads a submission.

    `path` is the submitted file or directory, and the returned function answers tasks. A
    validator runs both in a sandbox, in a separate process for each submission.

    With `episodes`, it returns a class or function that takes no arguments, and makes an `Agent`
    for each episode.
    """
    mark = Mark("runner", episodes=episodes)
    return (lambda function: _mark(function, mark)) if function is None else _mark(function, mark)


@overload
def environment(function: F, /) -> F: ...
@overload
def environment(*, error_codes: bool = False) -> Callable[[F], F]: ...
def environment(function: F | None = None, /, *, error_codes: bool = False) -> F | Callable[[F], F]:
    """Marks the generator `(rng[, secret[, input]])` as one episode: `action = yield observation`.

    `rng` is a `random.Random` with the episode's own seed, and the other arguments come from the
    optional `make_task`. The return value and `error_codes` are those of `score`. With the hint
    `Generator[Observation, Action, ...]`, an action of another type ends the episode with 0.
    """
    mark = Mark("environment", error_codes=error_codes)
    return (lambda function: _mark(function, mark)) if function is None else _mark(function, mark)


def check_environment(function: F, /) -> F:
    """Marks `()` as the test of what the environment depends on, such as a model server.

    False or an exception means that the validator is at fault, and not a submission.
    """
    return _mark(function, Mark("check_environment"))


@overload
def make_task(function: F, /) -> F: ...
@overload
def make_task(*, live_data: bool = False) -> Callable[[F], F]: ...
def make_task(function: F | None = None, /, *, live_data: bool = False) -> F | Callable[[F], F]:
    """Marks `(rng) -> (input, secret)` as the function that draws one task.

    `rng` is a seeded `random.Random`, and must be the only source of randomness. `live_data`
    declares that tasks also depend on an outside source, and so may differ between draws.
    """
    mark = Mark("make_task", live_data=live_data)
    return (lambda function: _mark(function, mark)) if function is None else _mark(function, mark)


@overload
def score(function: F, /) -> F: ...
@overload
def score(*, error_codes: bool = False, shared: bool = False) -> Callable[[F], F]: ...
def score(
    function: F | None = None, /, *, error_codes: bool = False, shared: bool = False
) -> F | Callable[[F], F]:
    """Marks `(answer, secret[, input]) -> float` as the function that scores one answer, 0 to 1.

    It may return `(score, reason)` instead. The answer's miner reads the reason, so keep the secret
    out of it. In a worker with `weigh`, it may return None while the truth is pending. A `Score`
    also carries metrics.

    With `error_codes`, a competition's reports have fixed codes in place of a submission's own
    error text, which could quote test inputs.

    Under rules 6, each miner is scored in a fork of the worker. `shared` scores all of them in the
    worker itself, for a function that needs its GPU, pool or connection, or keeps state.
    """
    mark = Mark("score", error_codes=error_codes, shared=shared)
    return (lambda function: _mark(function, mark)) if function is None else _mark(function, mark)


def weigh(function: F, /) -> F:
    """Marks `(miners: list[RegisteredMiner]) -> dict[str, float] | None` to run after each round.

    It returns a weight per hotkey, at least 0 and in any scale, which replaces the node's moving
    average of the scores. None keeps the last weights, and an empty dict publishes none.
    """
    return _mark(function, Mark("weigh"))


def setup(function: F, /) -> F:
    """Marks `([params]) -> state` to run before the first call. It sets `Context.state`."""
    return _mark(function, Mark("setup"))


def configure(function: F, /) -> F:
    """Marks `([params]) -> state` to run when the params are revised, instead of a restart.

    A return value other than None replaces `Context.state`.
    """
    return _mark(function, Mark("configure"))


def feedback(function: F, /) -> F:
    """Marks `(report: Feedback)` to run after each certified epoch."""
    return _mark(function, Mark("feedback"))


def health(function: F, /) -> F:
    """Marks `() -> bool` as the health check. False or an exception means unhealthy."""
    return _mark(function, Mark("health"))
