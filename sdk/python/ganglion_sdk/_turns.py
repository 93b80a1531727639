"""The `keep_task` and `score_miner` methods, which score each miner in a fork of the worker.

A turn is one `score_miner` call. Its own thread watches it from its arrival, and alone replies. A
thread of the server only forks, and is then free for other calls.
"""

import contextlib
import os
import select
import sys
import threading
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from . import _fork, _json, _offspring
from ._call import Call
from ._hints import Mismatch, converter
from ._isolation import Isolation
from ._text import describe, log_traceback
from ._turn_pipe import Garbled, Receiver, Sender
from ._validator import Response, Scorer, Task
from .context import Context
from .errors import CallError, Cancelled, InvalidInput, InvalidRequest

_READ_BYTES = 64 << 10
# The longest wait of `poll`, which is 24 days.
_DEADLINE_MS_MAX = 2**31 - 1


@dataclass
class _Kept:
    epoch: int
    key: int
    input: Any = None
    secret: Any = None


@dataclass
class _Params:
    epoch: int
    uid: int
    deadline_ms: int
    tasks: list[int]
    answers: Any
    """The lines that followed the call, still as bytes."""
    concurrency: int = 1
    hotkey: str | None = None
    latency_ms: int | None = None


_read_kept = converter(_Kept, "params")
_read_params = converter(_Params, "params")
# Scores one answer.
_Job = Callable[[], dict[str, Any]]


class Turns:
    """The kept tasks and the open turns."""

    def __init__(self, scorer: Scorer) -> None:
        self._scorer = scorer
        self._lock = threading.Lock()
        self._epoch: int | None = None
        self._tasks: dict[int, Task] = {}
        self._open: dict[Call, _Turn] = {}

    def keep_task(self, params: dict[str, Any]) -> None:
        """Converts a task once for all turns of its epoch."""
        try:
            kept = _read_kept(params)
            task = self._scorer.read_task(kept)
        except Mismatch as mismatch:
            raise InvalidInput(f"invalid {mismatch}") from None
        with self._lock:
            if kept.epoch != self._epoch:
                self._epoch, self._tasks = kept.epoch, {}
            self._tasks[kept.key] = task

    def accept(self, call: Call) -> bool:
        """Opens the turn of a call that has just arrived. Returns False if it has failed."""
        try:
            turn = self._open[call] = _Turn(call, partial(self._open.pop, call))
            turn.watcher.start()
        except Mismatch as mismatch:
            call.fail(InvalidInput(f"invalid {mismatch}"))
        except RuntimeError as error:  # The system has no thread left.
            del self._open[call]
            call.fail(error)
        else:
            return True
        return False

    def is_open(self, call: Call) -> bool:
        """Returns whether `call` is a turn that still needs its reply."""
        return call in self._open

    def begin(self, call: Call, context: Context | None) -> None:
        """Forks for an accepted call, unless it has ended. No other thread may run user code."""
        if turn := self._open.get(call):
            turn.begin(partial(self._jobs, context))

    def cancel(self, call_id: object) -> None:
        """Kills the turn with this id, if there is one."""
        for call, turn in self._open.copy().items():
            if call.id == call_id:
                turn.cancel()

    def close(self) -> None:
        """Kills all turns, and waits until their processes are gone."""
        turns = self._open.copy().values()
        for turn in turns:
            turn.cancel()
        for turn in turns:
            turn.watcher.join()

    def _jobs(self, context: Context | None, params: _Params) -> list[_Job]:
        if context is None:
            raise InvalidRequest("the first call must be hello")
        context = replace(context, epoch=params.epoch)
        tasks = self._tasks if params.epoch == self._epoch else {}
        failures: list[str] = []
        jobs: list[_Job] = []

        def job(task: Task, answer: bytes) -> dict[str, Any]:
            # Parsing can take seconds, so it happens in the turn, which the node can cancel.
            output = _json.parse_output(answer)
            response = Response(params.uid, output, params.hotkey, params.latency_ms)
            return self._scorer.score_in_turn(task, response, context, failures)

        for key, answer in zip(params.tasks, params.answers, strict=True):
            if (task := tasks.get(key)) is None:
                raise InvalidInput(f"no task {key} of epoch {params.epoch} was kept")
            jobs.append(partial(job, task, answer))
        return jobs


class _Turn:
    def __init__(self, call: Call, forget: Callable[[], object]) -> None:
        self._call, self._forget = call, forget
        self._params: _Params = _read_params(call.params)
        self._deadline = call.received + min(self._params.deadline_ms, _DEADLINE_MS_MAX) / 1000
        self.watcher = threading.Thread(target=self._watch, name="ganglion-turn", daemon=True)

        self._lock = threading.Lock()
        # Set once the turn has a process, or never will.
        self._decided = threading.Event()
        # The pid, and the pipe from it. None again before the pid is freed for reuse.
        self._process: tuple[int, int] | None = None
        self._error: BaseException | None = None

    def begin(self, make_jobs: Callable[[_Params], list[_Job]]) -> None:
        if self._decided.is_set():
            return
        try:
            jobs, isolation = make_jobs(self._params), Isolation()
            _flush_log()  # The child would write what is buffered once more.
            with self._lock:
                if not self._decided.is_set():
                    self._call.replies.chunk(self._call.id, b"[]")
                    self._process = self._fork(jobs, isolation)
                    self._decided.set()
        except OSError as error:
            self._stop(CallError(f"cannot fork the scorer: {describe(error)}"))
        except Exception as error:
            self._stop(error)

    def cancel(self) -> None:
        self._stop(Cancelled())

    def _stop(self, error: BaseException) -> None:
        with self._lock:
            self._error = self._error or error
            if self._process:
                _offspring.kill(self._process[0])
            self._decided.set()

    def _fork(self, jobs: list[_Job], isolation: Isolation) -> tuple[int, int]:
        source, sink = os.pipe()
        try:
            work = partial(_score, jobs, self._params.concurrency, isolation, sink)
            return _offspring.fork(work, self._deadline), source
        except BaseException:
            os.close(source)
            raise
        finally:
            os.close(sink)

    def _time_left(self) -> float:
        return max(0.0, self._deadline - time.monotonic())

    def _watch(self) -> None:
        if not self._decided.wait(self._time_left()):
            self.cancel()
        crash = self._follow(*self._process) if self._process else None
        if self._error:
            self._call.fail(self._error)
        else:
            self._call.succeed(_json.encode({"crash": crash} if crash else {}))
        self._forget()

    def _follow(self, pid: int, pipe: int) -> str | None:
        """Passes the results on, and ends the process. Returns why it did not finish."""
        receiver, crash = Receiver(len(self._params.answers)), None
        try:
            self._relay(pid, pipe, receiver)
        except Garbled:
            crash = "it wrote an invalid result"
        except Exception as error:
            self._stop(error)

        with self._lock:
            self._process = None
            _offspring.kill(pid)
        os.close(pipe)
        ending = _offspring.end(pid)
        return None if receiver.is_complete else crash or ending

    def _relay(self, pid: int, pipe: int, receiver: Receiver) -> None:
        with contextlib.ExitStack() as stack:
            os.set_blocking(pipe, False)
            poll = select.poll()
            poll.register(pipe, select.POLLIN)
            # The pipe outlives the child if C code has forked it. Only Linux 5.3 and later tell.
            if pidfd_open := getattr(os, "pidfd_open", None):
                with contextlib.suppress(OSError):
                    exited = pidfd_open(pid)
                    stack.callback(os.close, exited)
                    poll.register(exited, select.POLLIN)

            while not receiver.is_complete:
                if not poll.poll(self._time_left() * 1000):
                    raise Cancelled
                if not (data := _read_available(pipe)):
                    return
                items: list[bytes] = []
                try:
                    receiver.receive(data, items)
                finally:
                    if items:
                        self._call.replies.chunk(self._call.id, b"[%b]" % b",".join(items))


def _read_available(pipe: int) -> bytes:
    try:
        return os.read(pipe, _READ_BYTES)
    except BlockingIOError:
        return b""


def _flush_log() -> None:
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(OSError, ValueError):
            stream.flush()


def _score(jobs: list[_Job], concurrency: int, isolation: Isolation, sink: int) -> None:
    """The whole life of a turn's process."""
    pipe = os.fdopen(sink, "wb")
    sender, waiting = Sender(pipe), deque(enumerate(jobs))
    all_started = threading.Event()

    def work() -> None:
        try:
            all_started.wait()
            isolation.limit_threads()
            while True:
                try:
                    index, job = waiting.popleft()
                except IndexError:
                    return
                result = job()
                _flush_log()  # The worker kills this process after the last result.
                sender.result(index, result)
        except BaseException as error:  # The turn would otherwise wait for this answer.
            try:
                log_traceback(error)
            finally:
                os._exit(1)

    try:
        _fork.become_worker(pipe)
        isolation.enter(sink)
        threads = [threading.Thread(target=work) for _ in range(1, min(concurrency, len(jobs)))]
        for thread in threads:
            thread.start()
    except Exception as error:
        sender.not_ready(error)
        return
    sender.ready()
    all_started.set()
    work()
    for thread in threads:
        thread.join()
    os._exit(0)
