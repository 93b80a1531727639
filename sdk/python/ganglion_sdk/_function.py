"""Calls a decorated function: reads its signature, passes the context, and runs async code."""

import contextlib
import functools
import inspect
import json
import threading
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine, Generator
from dataclasses import replace
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, get_type_hints

from . import _fork, _json, _pydantic
from ._arrays import PACKED, PLAIN, Codec, packed_form
from ._cancel import Cancellation
from ._copies import copy_containers
from ._hints import Compiler, Converter, converter
from ._text import describe
from .context import Context
from .errors import DefinitionError, NoAnswer

if TYPE_CHECKING:
    import asyncio

# For each decorator: the least and the most arguments that it passes, and their names.
_SIGNATURES = {
    "miner": (1, 1, "input"),
    "runner": (1, 1, "path"),
    "make_task": (1, 1, "rng"),
    "score": (1, 3, "answer, secret[, input]"),
    "environment": (1, 3, "rng[, secret[, input]]"),
    "check_environment": (0, 0, ""),
    "weigh": (1, 1, "miners"),
    "setup": (0, 1, "[params]"),
    "configure": (0, 1, "[params]"),
    "feedback": (1, 1, "report"),
    "health": (0, 0, ""),
}
_Parameter = inspect.Parameter
_Finish = Callable[[Any], Any]


def _unchanged(value: Any) -> Any:
    return value


class Function:
    """A decorated function with its resolved type hints."""

    def __init__(self, function: Callable[..., Any], kind: str, scope: dict[str, Any]) -> None:
        self._function = function
        target = inspect.unwrap(getattr(function, "func", function))
        self._globals = getattr(target, "__globals__", scope)
        self._scope = scope
        # What these hooks add to the params, such as a default, is meant for all later calls.
        self._prepares_params = kind in ("setup", "configure")
        self.name = f"@{kind} {getattr(target, '__name__', type(target).__name__)}()"
        forms = (function, target, type(target).__call__)
        self.is_async = any(map(inspect.iscoroutinefunction, forms))
        self.is_generator = any(
            inspect.isgeneratorfunction(form) or inspect.isasyncgenfunction(form) for form in forms
        )
        self.hints: list[Any] = []
        """The hints of the arguments, without the context."""
        self._context: tuple[str, int | None] | None = None
        signature = inspect.signature(function)
        self._read_parameters(signature, *_SIGNATURES[kind])
        self.result_hint: Any = Any
        with contextlib.suppress(DefinitionError):  # Results can be sent without a hint.
            self.result_hint = self._resolve(signature.return_annotation)

    def _read_parameters(
        self, signature: inspect.Signature, least: int, most: int, names: str
    ) -> None:
        mistake = DefinitionError(f"{self.name} must take ({names}), and optionally a Context")
        for position, parameter in enumerate(signature.parameters.values()):
            if parameter.kind in (_Parameter.VAR_POSITIONAL, _Parameter.VAR_KEYWORD):
                continue
            positional = parameter.kind is not _Parameter.KEYWORD_ONLY
            passed = positional and position == len(self.hints) + (self._context is not None)
            if parameter.name == "ctx" or self._is_context(parameter.annotation):
                self._context = parameter.name, position if passed else None
            elif passed and len(self.hints) < most:
                self.hints.append(self._resolve(parameter.annotation))
            elif parameter.default is _Parameter.empty:
                raise mistake
        if len(self.hints) < least:
            raise mistake

    def _is_context(self, annotation: Any) -> bool:
        try:
            return self._resolve(annotation) in (Context, Context | None)
        except DefinitionError:
            return False

    def _resolve(self, annotation: Any) -> Any:
        if annotation is _Parameter.empty:
            return Any
        holder = SimpleNamespace(__annotations__={"hint": annotation})
        scope = {**self._scope, **self._globals}
        try:
            return get_type_hints(holder, scope, include_extras=True)["hint"]
        except Exception as error:
            raise DefinitionError(f"invalid type hint in {self.name}: {describe(error)}") from None

    def converter(self, hint: Any, name: str, compiler: type[Compiler] = Compiler) -> Converter:
        """Returns the converter of an argument."""
        try:
            return converter(hint, name, compiler)
        except DefinitionError as error:
            raise DefinitionError(f"invalid {name} of {self.name}: {error}") from None

    def __call__(self, context: Context, *arguments: Any, finish: _Finish = _unchanged) -> Any:
        """Returns what `finish` makes of the function's result, or of the list of its chunks."""
        result = self.run(Chunks(context), context, *arguments, finish=finish)
        return finish(result) if isinstance(result, Chunks) else result

    def start(self, context: Context, *arguments: Any) -> Any:
        """Returns the function's result, without running a generator or coroutine."""
        positional, keywords = list(arguments[: len(self.hints)]), {}
        if self._context is not None:
            name, position = self._context
            if not self._prepares_params:
                context = replace(context, params=copy_containers(context.params))
            if position is None:
                keywords[name] = context
            else:
                positional.insert(position, context)
        with _fork.user_code():
            return self._function(*positional, **keywords)

    def run(self, chunks: "Chunks", context: Context, *arguments: Any, finish: _Finish) -> Any:
        """Returns what `finish` makes of the result; for a generator, `chunks` with its values.

        `finish` runs before any other coroutine can change the result.
        """

        def finish_value(result: Any) -> Any:
            is_generator = inspect.isgenerator(result) or inspect.isasyncgen(result)
            return result if is_generator else finish(result)

        result = self.start(context, *arguments)
        if inspect.isawaitable(result):
            result = _wait(_await(result, chunks.cancellation, finish_value))
        else:
            result = finish_value(result)
        if inspect.isasyncgen(result):
            return _wait(_drain_async(result, chunks))
        return _drain(result, chunks) if inspect.isgenerator(result) else result


class Chunks(list[Any]):
    """Collects what `keep` makes of each value that a generator yields, before it continues."""

    def __init__(
        self,
        context: Context,
        cancellation: Cancellation | None = None,
        keep: _Finish = _unchanged,
    ) -> None:
        self._context, self._keep = context, keep
        self.cancellation = cancellation or Cancellation()

    def add(self, chunk: Any) -> None:
        """Appends a chunk. Raises an exception if the generator must stop."""
        _fork.end_if_forked()
        self.cancellation.check()
        if not self._context.time_left():
            raise NoAnswer("the deadline passed before the generator finished")
        self.append(self._keep(chunk))


def _drain(generator: Generator[Any, Any, Any], chunks: Chunks) -> Chunks:
    with _fork.user_code(), contextlib.closing(generator):
        for chunk in generator:
            chunks.add(chunk)
    return chunks


async def _drain_async(generator: AsyncGenerator[Any, Any], chunks: Chunks) -> Chunks:
    # In this order, a cancellation cannot interrupt the cleanup that closing the generator runs.
    async with contextlib.aclosing(generator):
        with chunks.cancellation.interrupting_task(), _fork.user_code():
            async for chunk in generator:
                chunks.add(chunk)
    return chunks


async def _await(awaitable: Awaitable[Any], cancellation: Cancellation, finish: _Finish) -> Any:
    with cancellation.interrupting_task(), _fork.user_code():
        result = await awaitable
    return finish(result)


def encoder(hint: Any, name: str, codec: Codec = PLAIN) -> Callable[[Any], bytes]:
    """Returns a function that encodes a result as JSON and checks it against `hint`."""
    try:
        check = None if hint is Any else converter(hint, name, codec.values)
    except DefinitionError:  # For example a tensor, which can be sent but not read back.
        check = None

    def encode(value: Any) -> bytes:
        # An array is checked before it becomes base64, which saves parsing and decoding it.
        packed = packed_form(value) if codec is PACKED else None
        encoded = _json.encode(packed or value, codec.default)
        validated = type(value) is hint and (hint in (bytes, str) or _pydantic.is_model(hint))
        if check is not None and not validated:
            check(packed or json.loads(encoded))
        return encoded

    return encode


_loop_lock = threading.Lock()


@functools.cache
def _event_loop() -> "asyncio.AbstractEventLoop":
    import asyncio

    loop = asyncio.new_event_loop()

    def run() -> None:
        while True:
            # asyncio lets these escape from any task; the task's waiter still receives them.
            with contextlib.suppress(SystemExit, KeyboardInterrupt), _fork.user_code():
                loop.run_forever()

    threading.Thread(target=run, name="ganglion-async", daemon=True).start()
    return loop


def forget_event_loop() -> None:
    """Lets a forked process start its own event loop: the worker's has no thread there."""
    global _loop_lock
    _loop_lock = threading.Lock()
    _event_loop.cache_clear()


def _wait(coroutine: Coroutine[Any, Any, Any]) -> Any:
    """Runs `coroutine` on the shared event loop and blocks until it finishes."""
    import asyncio

    with _loop_lock:
        loop = _event_loop()
    return asyncio.run_coroutine_threadsafe(coroutine, loop).result()
