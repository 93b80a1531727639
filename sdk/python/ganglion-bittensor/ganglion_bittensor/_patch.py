"""Changes methods of other libraries in place, so that every alias and subclass follows."""

import functools
import inspect
from collections.abc import Callable, Coroutine
from contextlib import AbstractContextManager
from typing import Any

Arguments = dict[str, Any]
Method = Callable[..., Any]
Shim = Callable[[Method, Arguments], Coroutine[Any, Any, Any]]


def binder(method: Method) -> Callable[..., Arguments]:
    """Returns a function that names the arguments of a call of `method`, with its defaults."""
    signature = inspect.signature(method)

    def bind(*args: Any, **kwargs: Any) -> Arguments:
        bound = signature.bind(*args, **kwargs)
        bound.apply_defaults()
        return dict(bound.arguments)

    return bind


async def done(result: Any) -> Any:
    """Awaits the result of an asynchronous client, and passes on that of a synchronous one."""
    return await result if inspect.iscoroutine(result) else result


def around(owner: Any, name: str, shim: Shim) -> None:
    """Calls `shim(original, arguments)` in place of a method, and keeps its signature.

    One shim serves both kinds of client. For a synchronous method it runs without an event loop,
    and must not suspend: `done` never does there.
    """
    original = getattr(owner, name)
    bind = binder(original)

    def call(*args: Any, **kwargs: Any) -> Any:
        try:
            shim(original, bind(*args, **kwargs)).send(None)
        except StopIteration as end:
            return end.value
        raise RuntimeError(f"{name} is synchronous, but was given an asynchronous client")

    async def call_async(*args: Any, **kwargs: Any) -> Any:
        return await shim(original, bind(*args, **kwargs))

    _set(owner, name, call, call_async)


def before(owner: Any, name: str, adjust: Callable[[Arguments], None]) -> None:
    """Lets `adjust` check or change the arguments of a method."""

    async def shim(original: Method, arguments: Arguments) -> Any:
        adjust(arguments)
        return await done(original(**arguments))

    around(owner, name, shim)


def force(owner: Any, name: str, **values: object) -> None:
    """Overrides those of the given arguments that this version of a method has."""
    before(owner, name, lambda given: given.update({k: values[k] for k in given if k in values}))


def within(owner: Any, name: str, context: Callable[[], AbstractContextManager[None]]) -> None:
    """Runs each call of a method in a new context."""
    original = getattr(owner, name)

    def call(*args: Any, **kwargs: Any) -> Any:
        with context():
            return original(*args, **kwargs)

    async def call_async(*args: Any, **kwargs: Any) -> Any:
        with context():
            return await original(*args, **kwargs)

    _set(owner, name, call, call_async)


def _set(owner: Any, name: str, call: Method, call_async: Method) -> None:
    original = getattr(owner, name)
    chosen = call_async if inspect.iscoroutinefunction(original) else call
    setattr(owner, name, functools.wraps(original)(chosen))
