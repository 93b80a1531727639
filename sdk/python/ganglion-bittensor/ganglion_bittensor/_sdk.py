"""Helpers for replacing methods of the Bittensor SDK while keeping each version's interface."""

import asyncio
import dataclasses
import functools
import inspect
from collections.abc import Callable
from typing import Any, NoReturn

import bittensor

from ._text import log
from .errors import NodeError, Rejected, UnsupportedCall

Arguments = dict[str, Any]

CLASSES: tuple[Any, ...] = (bittensor.Subtensor, bittensor.AsyncSubtensor)
HAS_RESPONSES = int(bittensor.__version__.split(".")[0]) >= 10


def binder(method: Callable[..., Any]) -> Callable[..., Arguments]:
    """Returns a function that names the arguments of a call of `method`, with its defaults."""
    signature = inspect.signature(method)

    def bind(*args: Any, **kwargs: Any) -> Arguments:
        bound = signature.bind(*args, **kwargs)
        bound.apply_defaults()
        return dict(bound.arguments)

    return bind


def replace(cls: Any, name: str, handler: Callable[[Arguments], Any]) -> None:
    """Replaces a method, but keeps its signature. A coroutine runs `handler` in a thread."""
    original = getattr(cls, name)
    bind = binder(original)

    def call(*args: Any, **kwargs: Any) -> Any:
        return handler(bind(*args, **kwargs))

    async def call_async(*args: Any, **kwargs: Any) -> Any:
        arguments = bind(*args, **kwargs)
        if inspect.iscoroutinefunction(handler):
            return await handler(arguments)
        return await asyncio.to_thread(handler, arguments)

    chosen = call_async if inspect.iscoroutinefunction(original) else call
    setattr(cls, name, functools.wraps(original)(chosen))


def respond(name: str, arguments: Arguments, change: Callable[[], str]) -> Any:
    """Makes a change, and reports the outcome as this version's extrinsic `name` does."""
    failure = None
    try:
        message = change()
    except (Rejected, NodeError) as error:
        if arguments.get("raise_error"):
            raise
        # Most callers ignore the result of `serve_axon`, and version 9 has no room for a reason.
        log(f"{name} failed: {error}")
        failure, message = error, str(error)
    if HAS_RESPONSES:
        response = bittensor.core.types.ExtrinsicResponse
        return response(failure is None, message, extrinsic_function=name, error=failure)
    return (failure is None, message) if name == "set_weights" else failure is None


def build(cls: Any, values: dict[str, Any]) -> Any:
    """Creates a dataclass from the values that this version has. Other required fields are None."""
    fields = dataclasses.fields(cls)
    required = [one for one in fields if one.default is one.default_factory is dataclasses.MISSING]
    given = {one.name: values[one.name] for one in fields if one.name in values}
    return cls(**{one.name: None for one in required} | given)


class Unavailable:
    """Stands for data that only a chain has. Reading it raises an error that names it."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __repr__(self) -> str:
        return f"<{self._name}: not available on Ganglion>"

    def __bool__(self) -> bool:
        return True

    def __getattr__(self, attribute: str) -> Any:
        if attribute.startswith("_"):  # Copying and pickling probe for these.
            raise AttributeError(attribute)
        raise UnsupportedCall(f"{self._name}.{attribute}")

    def _refuse(self, *_: object, **__: object) -> NoReturn:
        raise UnsupportedCall(self._name)

    __iter__ = __len__ = __getitem__ = __array__ = _refuse
