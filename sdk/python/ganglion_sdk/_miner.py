"""The `forward` method: runs the miner's function on single calls or on batches."""

import json
import math
import time
from collections import abc
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, get_args, get_origin

from . import _chat, _json
from ._arrays import PLAIN, Codec, contains_packed
from ._call import Call, reraise_interrupt
from ._copies import conversions
from ._decorators import Mark
from ._function import Chunks, Function, encoder
from ._hints import Mismatch, converter
from ._text import log
from .context import Caller, Context
from .errors import CallError, Cancelled, DefinitionError, InvalidInput, NoAnswer

_STREAMS = (abc.Iterator, abc.Generator, abc.Iterable)
_ASYNC_STREAMS = (abc.AsyncIterator, abc.AsyncGenerator, abc.AsyncIterable)
_GENERATORS = (abc.Iterator, abc.Generator, abc.AsyncIterator, abc.AsyncGenerator)


@dataclass
class _Params:
    input: Any
    caller: Caller | None = None
    deadline_ms: float = math.inf
    stream: bool = False
    epoch: int | None = None


@dataclass
class _Task:
    call: Call
    input: abc.Callable[[], Any]
    caller: Caller | None
    deadline: float
    stream: bool
    epoch: int | None
    streamed_bytes: int = 0


@dataclass(frozen=True)
class _Encoded:
    """An output or a chunk as JSON, which the miner's function can no longer change."""

    json: bytes


# An output that cannot be encoded is kept as the error, which fails only its own call.
_Output = _Encoded | Chunks | BaseException


def _item_hint(hint: Any, containers: tuple[type, ...]) -> Any:
    return get_args(hint)[0] if get_origin(hint) in containers and get_args(hint) else Any


class Miner:
    """Answers `forward` calls."""

    def __init__(self, function: Function, mark: Mark, codec: Codec) -> None:
        # A runner's errors reach reports, which must not depend on the validator's release.
        self._suggests_packing = codec is PLAIN and mark.kind == "miner"
        self._function = function
        self._batched = mark.batch is not None
        self.batch = mark.batch or 1
        self.batch_wait = mark.batch_wait
        takes, gives = function.hints[0], function.result_hint
        # The hint identifies a plain function that returns another function's generator.
        generates = function.is_generator or (get_origin(gives) or gives) in _GENERATORS
        self.streams = generates and not self._batched
        stops = (generates or function.is_async) and not self._batched
        self.cancellable = stops if mark.cancellable is None else mark.cancellable
        self._chunk_hint = _item_hint(gives, _STREAMS + _ASYNC_STREAMS)
        if self._batched:
            if takes is not Any and (get_origin(takes) or takes) not in (list, abc.Sequence):
                raise DefinitionError(f"{function.name} is batched, so it must take a list")
            takes = _item_hint(takes, (list, abc.Sequence))
            gives = _item_hint(gives, (list, abc.Sequence, *_STREAMS, *_ASYNC_STREAMS))
        self._read_params = converter(_Params, "params")
        self._read_input = function.converter(takes, "input", codec.values)
        self._encode = encoder(gives, "output", codec)
        self._encode_chunk = encoder(self._chunk_hint, "chunk", codec)

    def forward(self, calls: list[Call], context: Context) -> None:
        """Replies to each of `calls`; there are several only if the function is batched."""
        tasks = []
        for call in calls:
            try:
                tasks.append(self._read(call))
            except BaseException as error:
                call.fail(error)
        self._run(tasks, context)

    def _read(self, call: Call) -> _Task:
        try:
            params = self._read_params(call.params)
            deadline = call.received + params.deadline_ms / 1000
            input = self._input(params.input)
            return _Task(call, input, params.caller, deadline, params.stream, params.epoch)
        except Mismatch as mismatch:
            is_packed = self._suggests_packing and contains_packed(call.params.get("input"))
            advice = "; packed arrays need serve(packed_arrays=True)" if is_packed else ""
            raise InvalidInput(f"invalid {mismatch}{advice}") from None

    def _input(self, value: Any) -> abc.Callable[[], Any]:
        if self._batched:  # A failed batch is tried again.
            return conversions(value, self._read_input)
        input = self._read_input(value)
        return lambda: input

    def _run(self, tasks: list[_Task], context: Context) -> None:
        live = []
        for task in tasks:
            if task.call.cancellation.event.is_set():
                task.call.fail(Cancelled())
            elif time.monotonic() < task.deadline:
                live.append(task)
            else:
                task.call.fail(NoAnswer("the deadline passed before the model was free"))
        if not live:
            return
        try:
            outputs = self._outputs(live, context)
        except BaseException as error:
            reraise_interrupt(error)
            if len(live) == 1:
                live[0].call.fail(error)
                if self._suggests_packing and contains_packed(live[0].call.params["input"]):
                    log("the input has packed arrays, which need serve(packed_arrays=True)")
                return
        else:
            for task, output in zip(live, outputs, strict=True):
                self._reply(task.call, output, context)
            return
        # One input must not fail the others in its batch. The retry runs outside the except
        # block, whose traceback would keep the failed attempt's (GPU) memory alive.
        middle = len(live) // 2
        self._run(live[:middle], context)
        self._run(live[middle:], context)

    def _outputs(self, tasks: list[_Task], context: Context) -> list[_Output]:
        epoch = max((task.epoch for task in tasks if task.epoch is not None), default=None)
        context = replace(context, deadline=min(task.deadline for task in tasks), epoch=epoch)
        if not self._batched:
            return [self._output(tasks[0], context)]
        chunks = Chunks(context, keep=self._finish)
        inputs = [task.input() for task in tasks]
        outputs: list[_Output] = self._function.run(
            chunks, context, inputs, finish=self._finish_all
        )
        if len(outputs) != len(tasks):
            raise ValueError(
                f"{self._function.name} returned {len(outputs)} outputs for {len(tasks)} inputs"
            )
        return outputs

    def _output(self, task: _Task, context: Context) -> _Output:
        cancellation = task.call.cancellation
        context = replace(context, caller=task.caller, cancel_event=cancellation.event)
        chunks = Chunks(context, cancellation, partial(self._keep_chunk, task, context))
        output: _Output = self._function.run(chunks, context, task.input(), finish=self._finish)
        return output

    def _finish(self, output: Any) -> _Output:
        try:
            return _Encoded(self._encode(output))
        except BaseException as error:
            reraise_interrupt(error)
            return error

    def _finish_all(self, outputs: Any) -> list[_Output]:
        if isinstance(outputs, str | bytes | dict) or not isinstance(outputs, abc.Iterable):
            raise TypeError(f"{self._function.name} is batched, so it must return a list")
        return [self._finish(output) for output in outputs]

    def _keep_chunk(self, task: _Task, context: Context, chunk: Any) -> str | bytes | _Encoded:
        """Streams a chunk if the caller wants that. Text and bytes are kept to be joined."""
        kept = chunk if isinstance(chunk, str | bytes) else _Encoded(self._encode_chunk(chunk))
        if task.stream:
            encoded = self._chunk_json(kept)
            task.streamed_bytes += len(encoded)
            if task.streamed_bytes > context.max_output_bytes:
                limit = context.max_output_bytes
                raise CallError(f"output too large: the chunks exceed {limit} bytes")
            task.call.replies.chunk(task.call.id, encoded)
        return kept

    def _chunk_json(self, kept: str | bytes | _Encoded) -> bytes:
        return kept.json if isinstance(kept, _Encoded) else self._encode_chunk(kept)

    def _reply(self, call: Call, output: _Output, context: Context) -> None:
        try:
            call.cancellation.check()  # The function may have returned early, with a part.
            if isinstance(output, BaseException):
                raise output
            encoded = self._join(output, context) if isinstance(output, Chunks) else output.json
        except BaseException as error:
            call.fail(error)
        else:
            call.succeed(b'{"output":%b}' % encoded)

    def _join(self, chunks: Chunks, context: Context) -> bytes:
        kind = type(chunks[0]) if chunks and self._chunk_hint is Any else self._chunk_hint
        is_chat = context.task == _chat.TASK
        if not is_chat and kind in (str, bytes) and all(isinstance(it, kind) for it in chunks):
            return _json.encode(kind().join(chunks))
        encoded = b"[%b]" % b",".join(map(self._chunk_json, chunks))
        return _json.encode(_chat.join(json.loads(encoded))) if is_chat else encoded
