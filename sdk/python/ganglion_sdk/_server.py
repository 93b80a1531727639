"""`serve`: reads calls from the node and runs them in threads."""

import contextlib
import os
import shlex
import sys
import threading
import time
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, BinaryIO

from . import _fork, _json, _memory, _stdio
from ._call import Call, Replies
from ._cancel import Cancellation
from ._decorators import CONCURRENCY_MAX, collect
from ._text import describe, log
from ._worker import Options, Worker
from .errors import Cancelled, DefinitionError, InvalidRequest

PARSE_ERROR = -32700
_LINE_BYTES_MAX = 1 << 30
_QUEUE_MAX = 2 * CONCURRENCY_MAX


def serve(
    *functions: Callable[..., Any],
    task: str | Sequence[str] | None = None,
    name: str | None = None,
    version: str = "",
    concurrency: int = 1,
    packed_arrays: bool = False,
) -> None:
    """Serves the node on standard input and output until it closes the connection.

    Args:
        functions: The decorated functions. Default: all that are visible to the caller.
        task: The task types to serve. Default: whichever the node names.
        name: The model's name, shown by the node. Default: the script's name.
        version: The model's version.
        concurrency: How many calls (or batches) run at once.
        packed_arrays: Whether to send arrays and tensors as base64, and to read that form.
            Set it in all workers of a subnet.
    """
    _stdio.mark_served()
    if not (type(concurrency) is int and 1 <= concurrency <= CONCURRENCY_MAX):
        raise ValueError(f"concurrency must be an integer from 1 to {CONCURRENCY_MAX}")
    caller = sys._getframe(1)
    scope = {**caller.f_globals, **caller.f_locals}
    tasks = None if task is None else [task] if isinstance(task, str) else list(task)
    name = name or Path(sys.argv[0]).stem or "python"
    options = Options(tasks, name, str(version), concurrency, packed_arrays)
    try:
        marked = collect(functions or scope.values(), explicit=bool(functions))
        worker = Worker(marked, scope, options)
    except DefinitionError as error:
        raise SystemExit(f"invalid worker: {error}") from None
    if os.isatty(0) or not _Server(worker, *_stdio.claim()).run():
        if worker.environment:
            log(_environment_usage())
        else:
            log(_runner_usage() if worker.runner else _usage(is_miner=worker.miner is not None))
        raise SystemExit(2)


def _environment_usage() -> str:
    command = shlex.quote(shlex.join(["python3", *sys.argv]))
    return (
        "This is the environment of a Ganglion competition. A validator's node starts it.\n"
        f"  Test it:    ganglion worker check --testnet testnet.toml --validator {command} "
        "--submission PATH -- python3 runner.py\n"
        "  Run a competition on this machine:    ganglion testnet up testnet.toml"
    )


def _runner_usage() -> str:
    command = shlex.join(["python3", *sys.argv])
    return (
        "This is the runner of a Ganglion competition. A validator starts it in a sandbox, with "
        "one submission.\n"
        "  Test it:    ganglion worker check --validator 'python3 validator.py' "
        f"--submission PATH -- {command}\n"
        "  Run a competition on this machine:    ganglion testnet up testnet.toml"
    )


def _usage(*, is_miner: bool) -> str:
    command = shlex.join(["python3", *sys.argv])
    validator = "python3 validator.py" if is_miner else command
    miner = command if is_miner else "python3 miner.py"
    return (
        f"This is a Ganglion {'miner' if is_miner else 'validator'}. A node starts it and sends "
        "it calls on standard input.\n"
        f"  Test it:    ganglion worker check --validator {shlex.quote(validator)} -- {miner}\n"
        "  Run a subnet on this machine:    ganglion testnet up testnet.toml\n"
        f"  Use it in a node:    ganglion run --worker-command {shlex.quote(command)}"
    )


class _Queue:
    """A bounded queue of calls that hands out `forward` calls in batches."""

    def __init__(self, batch: int, batch_wait: float) -> None:
        self._batch, self._batch_wait = batch, batch_wait
        self._calls: deque[Call] = deque()
        self._changed = threading.Condition()
        self._closed = False

    def put(self, call: Call) -> None:
        with self._changed:
            self._changed.wait_for(lambda: len(self._calls) < _QUEUE_MAX)
            self._calls.append(call)
            self._changed.notify_all()

    def remove(self, call: Call) -> bool:
        """Removes a call. Returns False if a thread has already taken it."""
        with self._changed:
            if call not in self._calls:
                return False
            self._calls.remove(call)
            self._changed.notify_all()
            return True

    def close(self) -> None:
        with self._changed:
            self._closed = True
            self._changed.notify_all()

    def take(self) -> list[Call]:
        """Returns the next call or batch; nothing once the queue is closed and empty."""
        with self._changed:
            if not self._wait(None):
                return []
            calls = [self._calls.popleft()]
            if calls[0].method == "forward":
                due = calls[0].received + self._batch_wait
                while len(calls) < self._batch and self._wait(due - time.monotonic()):
                    if self._calls[0].method != "forward":
                        break
                    calls.append(self._calls.popleft())
            self._changed.notify_all()
            return calls

    def _wait(self, timeout: float | None) -> bool:
        self._changed.wait_for(lambda: self._calls or self._closed, timeout)
        return bool(self._calls)


class _Gate:
    """Counts the threads that run user code, because a fork would copy the locks that they hold."""

    def __init__(self) -> None:
        self._inside = 0
        self._changed = threading.Condition()

    def enter(self) -> None:
        with self._changed:
            self._inside += 1

    def leave(self) -> None:
        with self._changed:
            self._inside -= 1
            self._changed.notify()

    def wait_until_empty(self) -> None:
        with self._changed:
            self._changed.wait_for(lambda: not self._inside)


class _Server:
    def __init__(self, worker: Worker, source: BinaryIO, sink: BinaryIO) -> None:
        self._worker, self._source, self._sink = worker, source, sink
        self._replies = Replies(self._write)
        miner = worker.miner
        self._queue = _Queue(miner.batch, miner.batch_wait) if miner else _Queue(1, 0)
        # One thread at a time fills its batch, and passes the gate or forks. So a turn follows
        # the calls before it, and later calls cannot keep it waiting.
        self._taker = threading.Lock()
        self._gate = _Gate()
        self._turns = worker.turns
        # Queued and running `forward` calls by id. Each use is one atomic dict operation.
        self._forwards: dict[int | str, Call] = {}
        self._never_cancelled = Cancellation()
        self._connected = True
        self._got_input = False

    def run(self) -> bool:
        """Serves until the input ends. Returns whether there was any input."""
        _fork.become_worker(self._source, self._sink)
        if self._worker.episodes:  # Handing a step to another thread costs more than the step.
            self._read()
            if self._worker.environment:
                self._worker.environment.close()
            return self._got_input
        # Reading has its own thread, so that a call's deadline starts when the call arrives.
        threading.Thread(target=self._read, name="ganglion-reader", daemon=True).start()
        # The calling thread runs the setup hook and then takes calls too: models often keep
        # thread-local state.
        while self._worker.context is None and self._step():
            pass
        threads = [
            threading.Thread(target=self._work, name=f"ganglion-{number}", daemon=True)
            for number in range(1, self._worker.options.concurrency)
        ]
        for thread in threads:
            thread.start()
        self._work()
        for thread in threads:
            thread.join()
        return self._got_input

    def _work(self) -> None:
        while self._step():
            pass

    def _step(self) -> bool:
        with self._taker:
            calls = self._queue.take()
            if calls and calls[0].method == "score_miner" and self._turns:
                if self._turns.is_open(calls[0]):
                    self._gate.wait_until_empty()
                    self._turns.begin(calls[0], self._worker.context)
                return True
            self._gate.enter()
        try:
            if calls and self._connected:
                self._worker.handle(calls)
        finally:
            self._gate.leave()
        for call in calls:
            self._forwards.pop(call.id, None)
        return bool(calls)

    def _write(self, line: bytes) -> None:
        _memory.expect(len(line))
        try:
            if self._connected:
                self._sink.write(line)
                self._sink.flush()
        except OSError:
            self._connected = False
            self._queue.close()
            for call in self._forwards.copy().values():
                call.cancellation.cancel()
            with contextlib.suppress(OSError):
                self._sink.close()

    def _read(self) -> None:
        try:
            lines = _stdio.lines(self._source, _LINE_BYTES_MAX)
            for line in lines:
                _memory.expect(len(line))
                if not line.isspace():
                    self._got_input = True
                    self._accept(line, lines)
        finally:
            if self._turns:
                self._turns.close()
            self._queue.close()

    def _accept(self, line: bytes, following: Iterator[bytes]) -> None:
        received = time.monotonic()
        try:
            message = _json.parse_call(line)
        except (ValueError, RecursionError) as error:
            self._replies.error(None, PARSE_ERROR, f"invalid JSON: {describe(error)}")
            return
        fields = message if isinstance(message, dict) else {}
        call_id, method, params = fields.get("id"), fields.get("method"), fields.get("params")
        if call_id is None and isinstance(method, str):
            if method == "cancel" and isinstance(params, dict):
                self._cancel(params.get("id"))
            return  # Unknown notifications are ignored.
        call_id = call_id if isinstance(call_id, int | str) else None
        if call_id is None or not isinstance(method, str) or not isinstance(params, dict | None):
            self._replies.error(call_id, InvalidRequest.code, "not a JSON-RPC call")
            return
        is_inline = self._worker.episodes
        cancellation = self._never_cancelled if is_inline else Cancellation()
        call = Call(call_id, method, params or {}, self._replies, received, cancellation)
        if method == "score_miner" and isinstance(tasks := call.params.get("tasks"), list):
            call.params["answers"] = [next(following, b"null") for _ in tasks]
            _memory.expect(sum(map(len, call.params["answers"])))
        if is_inline or self._worker.is_instant(call):
            self._worker.handle([call])
        elif method == "score_miner" and self._turns:
            if self._turns.accept(call):
                self._queue.put(call)
        else:
            if method == "forward":
                self._forwards[call_id] = call
            self._queue.put(call)

    def _cancel(self, call_id: object) -> None:
        if self._turns:
            self._turns.cancel(call_id)
        call = self._forwards.pop(call_id, None) if isinstance(call_id, int | str) else None
        if call is None:
            return  # The reply and the cancellation may have crossed.
        if self._queue.remove(call):
            call.fail(Cancelled())
        else:
            # Its thread replies once the function has stopped, so the node sees the true load.
            call.cancellation.cancel()
