"""A worker's state, and the dispatch of calls to its decorated functions."""

import os
import re
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from . import _json
from ._agent import Player
from ._arrays import PACKED, PLAIN
from ._call import DEFAULT_LINE_BYTES, Call, reraise_interrupt
from ._decorators import CONCURRENCY_MAX, Marked
from ._environment import Environment
from ._function import Function
from ._hints import Mismatch, converter
from ._miner import Miner
from ._runner import as_miner, load_submission
from ._text import describe, log, log_traceback, printable
from ._validator import Scorer, TaskMaker
from ._weigher import Weigher
from .context import DEFAULT_PAYLOAD_BYTES, Context, Feedback
from .errors import (
    CallError,
    DefinitionError,
    InvalidInput,
    InvalidRequest,
    NoAnswer,
    UnknownMethod,
)

if TYPE_CHECKING:
    from ._turns import Turns

PROTOCOL = 1
# The task type in hello when `ganglion worker check` accepts whichever the worker serves.
ANY_TASK = "any"
# Set by a node with `worker_host`.
REMOTE_VARIABLE = "GANGLION_WORKER_REMOTE"


@dataclass(frozen=True)
class Options:
    """The arguments of `serve`."""

    tasks: list[str] | None
    name: str
    version: str
    concurrency: int
    packed_arrays: bool = False


@dataclass
class _Hello:
    protocol: int
    role: str
    task: str
    subnet: str = ""
    dir: str | None = None
    hotkey: str | None = None
    params: dict[str, Any] | None = field(default_factory=dict)
    max_input_bytes: int = DEFAULT_PAYLOAD_BYTES
    max_output_bytes: int = DEFAULT_PAYLOAD_BYTES
    max_line_bytes: int | None = None
    track: str | None = None
    data: str | None = None
    strict: bool = False
    timed: bool = False


def _read(hint: Any, value: Any, name: str = "params") -> Any:
    try:
        return converter(hint, name)(value)
    except Mismatch as mismatch:
        raise InvalidInput(f"invalid {mismatch}") from None


def _state_dir(hello: _Hello) -> Path | None:
    """Returns the node's directory for the worker or, on another machine, one of this user."""
    if not hello.dir:
        return None
    given = Path(hello.dir)
    # The node creates the directory, so on its machine only a relative path can be missing.
    is_missing = given.is_absolute() and not os.path.isdir(given)
    if not is_missing and not os.environ.get(REMOTE_VARIABLE):
        return given

    names = [hello.subnet, hello.hotkey]
    if given.name == f"track-{hello.track}":
        names.append(given.name)
    parts = [re.sub(r"[^\w-]", "_", name or "unknown") for name in names]
    try:
        base = Path(os.environ.get("XDG_STATE_HOME") or Path.home() / ".local/state")
        own = base.joinpath("ganglion", "workers", *parts)
        own.parents[len(parts) - 1].mkdir(0o700, parents=True, exist_ok=True)
        own.mkdir(parents=True, exist_ok=True)
    except (OSError, RuntimeError) as error:
        # A worker that stores nothing must still start.
        log(f"cannot create a directory for ctx.dir on this machine: {error}")
        return given
    log(f"the node's directory is not on this machine, so ctx.dir is {own}")
    return own


def _in_round(context: Context, call: Call) -> Context:
    return replace(context, epoch=_read(int | None, call.params.get("epoch"), "epoch"))


def _check_roles(marked: Marked) -> None:
    """Raises DefinitionError unless the decorated functions form a worker."""
    if "environment" in marked:
        if others := marked.keys() & {"miner", "runner", "score", "weigh"}:
            raise DefinitionError(f"an @environment cannot share a worker with @{min(others)}")
        return
    if "check_environment" in marked:
        raise DefinitionError("a @check_environment function needs an @environment")
    if ("make_task" in marked) != ("score" in marked):
        raise DefinitionError("a validator needs both a @make_task and a @score function")
    if "weigh" in marked and "score" not in marked:
        raise DefinitionError("a @weigh function needs a @make_task and a @score function")
    if "runner" in marked and marked.keys() & {"miner", "score"}:
        raise DefinitionError(
            "a @runner needs its own script, without @miner or @score: submissions can read it"
        )
    if not marked.keys() & {"miner", "runner", "score"}:
        raise DefinitionError(
            "serve() found no function decorated with @ganglion_sdk.miner, "
            "with @ganglion_sdk.runner, with @ganglion_sdk.environment, "
            "or with @ganglion_sdk.make_task and @ganglion_sdk.score"
        )


class Worker:
    """Replies to the node's calls."""

    def __init__(self, marked: Marked, scope: dict[str, Any], options: Options) -> None:
        _check_roles(marked)
        self.options = options
        functions = {kind: Function(value, kind, scope) for kind, (value, _) in marked.items()}
        self._functions = functions
        self._codec = codec = PACKED if options.packed_arrays else PLAIN
        answer = functions.get("miner")
        self.miner = Miner(answer, marked["miner"][1], codec) if answer else None
        weighs = "weigh" in marked
        self._error_codes = codes = any(mark.error_codes for _, mark in marked.values())
        score, play = functions.get("score"), functions.get("environment")
        if play and len(play.hints) > 1 and "make_task" not in marked:
            raise DefinitionError(f"{play.name} takes a secret, so it needs a @make_task function")
        draw = functions.get("make_task")
        judge = play or score
        self._maker = TaskMaker(draw, judge, codec, episodes=bool(play)) if judge else None
        self.environment = Environment(play, codec, error_codes=codes) if play else None
        self._scorer = Scorer(score, codec, may_defer=weighs, error_codes=codes) if score else None
        self.turns: Turns | None = None
        if self._scorer and not weighs and not marked["score"][1].shared and hasattr(os, "fork"):
            from . import _turns  # It needs modules that only Unix has.

            self.turns = _turns.Turns(self._scorer)
        self._weigher = Weigher(functions["weigh"]) if weighs else None
        self._live_data = "make_task" in marked and marked["make_task"][1].live_data
        self.runner = functions.get("runner")
        self._player: Player | None = None
        self.episodes = bool(play) or any(mark.episodes for _, mark in marked.values())
        if self.episodes and options.concurrency > 1:
            raise DefinitionError("episodes run one at a time, so concurrency must be 1")
        self.context: Context | None = None
        """None until `hello` has succeeded. Replaced as a whole, so calls see one version."""

    def handle(self, calls: list[Call]) -> None:
        """Replies to one call, or to a batch of `forward` calls."""
        if calls[0].method == "forward" and self.miner and self.context:
            self.miner.forward(calls, self.context)
            return
        for call in calls:
            try:
                result = self._result(call)
            except BaseException as error:
                call.fail(error)
            else:
                call.succeed(result)

    def is_instant(self, call: Call) -> bool:
        """Returns whether `call` runs no user code, and so need not wait for the model."""
        return call.method == "health" and "health" not in self._functions and bool(self.context)

    def _result(self, call: Call) -> bytes:
        if call.method == "hello":
            return _json.encode(self._hello(call))
        context = self.context
        if context is None:
            raise InvalidRequest("the first call must be hello")
        if call.method == "forward" and self._player:
            return self._player.forward(call.params)
        if call.method == "step" and self.environment:
            return self.environment.step(call.params)
        if call.method == "start_episode" and self.environment:
            return self.environment.start(call.params, _in_round(context, call))
        if call.method == "make_task" and self._maker:
            return self._maker.make_task(call.params, _in_round(context, call))
        if call.method == "score" and self._scorer:
            return self._scorer.score(call.params, _in_round(context, call))
        if call.method == "weigh" and self._weigher:
            return self._weigher.weigh(call.params, _in_round(context, call))
        if call.method == "forward" and self.runner:
            raise NoAnswer("the runner was started without a submission")
        if call.method == "health":
            return _json.encode(self._health(context))
        if call.method == "configure" and "configure" in self._functions:
            params = _read(dict[str, Any] | None, call.params.get("params")) or {}
            self.context = self._load("configure", replace(context, params=params))
        elif call.method == "keep_task" and self.turns:
            self.turns.keep_task(call.params)
            if self._functions["score"].is_async:
                import asyncio  # noqa: F401 (each turn would import it again)
        elif call.method == "check_environment" and self.environment:
            self.environment.close()
            check = self._functions.get("check_environment")
            if check and (passed := check(context)) is not None and not passed:
                raise CallError(f"{check.name} returned {passed!r}")
        elif call.method == "feedback" and "feedback" in self._functions:
            self._functions["feedback"](context, _read(Feedback, call.params))
        else:
            raise UnknownMethod(f"this worker does not offer {call.method}")
        return b"null"

    def _hello(self, call: Call) -> dict[str, Any]:
        if call.params.get("protocol") != PROTOCOL:
            raise InvalidInput(f"unsupported protocol: this worker speaks version {PROTOCOL}")
        hello = _read(_Hello, call.params)
        if hello.role == "miner" and not (self.miner or self.runner):
            raise InvalidInput("the node is a miner, but this worker has no @miner function")
        if hello.role == "validator" and not self._maker:
            raise InvalidInput("the node is a validator, but this worker has no @score function")
        call.replies.max_line_bytes = None if hello.max_line_bytes else DEFAULT_LINE_BYTES
        tasks = self.options.tasks or [hello.task]
        task = tasks[0] if hello.task == ANY_TASK else hello.task
        context = Context(
            params=hello.params or {},
            task=task,
            subnet=hello.subnet,
            role=hello.role,
            hotkey=hello.hotkey,
            dir=_state_dir(hello),
            max_input_bytes=hello.max_input_bytes,
            max_output_bytes=hello.max_output_bytes,
            track=hello.track,
            data=Path(hello.data) if hello.data and hello.role == "validator" else None,
        )
        if context.data and (judge := self._scorer or self.environment):
            self._error_codes = judge.error_codes = True  # Error texts could quote the test set.
        for part in (self._maker, self._scorer):
            if part:
                part.is_strict = hello.strict
        if self._scorer:
            self._scorer.is_timed = hello.timed
        if task in tasks:  # Otherwise the node reports the mismatch: load no model for it.
            context = self._load("setup", context)
            if self.runner and (loaded := load_submission(self.runner, context)) is not None:
                if self.episodes:
                    self._player = Player(self.runner, loaded, self._codec)
                else:
                    self.miner = as_miner(self.runner, loaded, self._codec)
            self.context = context
        miner = self.miner if hello.role == "miner" else None
        turns = self.turns if hello.role == "validator" else None
        offered = {
            "configure": "configure" in self._functions,
            "task_ranges": self._maker,
            "weigh": hello.role == "validator" and self._weigher,
            "live_data": hello.role == "validator" and self._live_data,
            "error_codes": hello.role == "validator" and self._error_codes,
            "episodes": self.environment,
            "stream": miner and miner.streams,
            "score_miner": turns,
            "cancel": turns or (miner and miner.cancellable),
        }
        batch = miner.batch if miner else 1
        return {
            "name": printable(self.options.name, 64),
            "version": printable(self.options.version, 32),
            "tasks": tasks,
            "max_concurrency": min(self.options.concurrency * batch, CONCURRENCY_MAX),
            "features": [feature for feature, present in offered.items() if present],
        }

    def _load(self, kind: str, context: Context) -> Context:
        """Runs the `setup` or `configure` hook, and returns the context with its state."""
        hook = self._functions.get(kind)
        if hook is None:
            return context
        params = _read(hook.hints[0] if hook.hints else Any, context.params, "task params")
        state = hook(context, params)
        return context if state is None else replace(context, state=state)

    def _health(self, context: Context) -> dict[str, Any]:
        hook = self._functions.get("health")
        try:
            result = None if hook is None else hook(context)
            return {"ok": result is None or bool(result)}
        except BaseException as error:
            reraise_interrupt(error)
            log_traceback(error)
            return {"ok": False, "message": describe(error)}
