"""The `make_task` and `score` methods."""

import contextlib
import hashlib
import json
import random
import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, fields, is_dataclass, replace
from functools import partial
from typing import Any, get_args, get_origin

from . import _json, _pydantic
from ._arrays import Codec
from ._call import reraise_interrupt
from ._copies import copies
from ._function import Function, encoder
from ._hints import Mismatch, converter
from ._random import SecureRandom
from ._text import describe, log, log_traceback, printable
from .context import Context
from .errors import CallError, InvalidInput
from .scoring import METRICS_MAX, Metric, Score

# Rounding can leave a similarity outside 0 to 1. This allows for two steps of bfloat16 above 1.
_SCORE_TOLERANCE = 0.02
# Bytes of a reason that the node keeps.
_REASON_BYTES = 256
# From this magnitude on, the value of a metric counts as infinite.
_METRIC_INFINITE = 1e30
# With error codes, this replaces the description of a mismatch, which can quote the answer.
_MISMATCH = "invalid answer: it does not have the expected type"
# A node's worker searches only its first tasks for dict keys, because that is slow for large ones.
_KEY_CHECKS = 4

# A score, its reason and its metrics.
_Outcome = tuple[float | None, str | None, dict[Metric, float | None]]
# For each part of a task that the scorer takes, a function that returns a new copy.
Task = list[Callable[[], Any]]


class _ScorerFault(CallError):
    """A mistake that fails the whole call in a project's local run, and one answer in a node."""


@dataclass
class _Draw:
    seed: str
    round: int
    n: int
    start: int = 0


@dataclass
class Response:
    """One miner's answer to one task."""

    uid: int
    output: Any = None
    hotkey: str | None = None
    latency_ms: int | None = None


@dataclass
class _Answers:
    responses: list[Response]
    input: Any = None
    secret: Any = None


@dataclass
class _Verdict:
    """What became of one response."""

    score: float | None = 0.0
    reason: str | None = None
    metrics: dict[Metric, float | None] = field(default_factory=dict)
    is_scored: bool = False
    note: str | None = None
    error: str | None = None


def task_rng(seed: str, round_number: int, index: int) -> random.Random:
    """Returns the generator of one task. Validators compare draws, so this must never change."""
    material = f"ganglion-sdk task v1:{seed}:{round_number}:{index}".encode()
    return random.Random(int.from_bytes(hashlib.sha256(material).digest(), "big"))


def _private_rng(seed: str, round_number: int, index: int) -> random.Random:
    """Replaces `task_rng` with a test set: its outputs reveal neither its seed nor other draws."""
    return SecureRandom(f"ganglion-sdk private task v1:{seed}:{round_number}:{index}")


def _episode_seed(draw: _Draw, index: int, purpose: str = "episode") -> bytes:
    """Returns an episode's seed as JSON. It is independent of the task's generator."""
    material = f"ganglion-sdk {purpose} v1:{draw.seed}:{draw.round}:{index}".encode()
    return _json.encode(hashlib.sha256(material).hexdigest())


def _shortened(reason: str) -> str:
    encoded = printable(reason, _REASON_BYTES).encode()
    if len(encoded) > _REASON_BYTES:
        encoded = encoded[: _REASON_BYTES - 3] + b"..."
    return encoded.decode(errors="ignore")


def _raised(error: BaseException) -> str:
    """Returns what a miner is told of an exception, whose message may quote the task's secret."""
    return f"the scorer raised {type(error).__name__} on the answer"


def _finite_metrics(score: Score) -> dict[Metric, float | None]:
    """Returns the metrics as JSON numbers, with None for a value that is NaN or infinite.

    Such a metric keeps its name in the result, so that `ganglion dev` can warn of it.
    """
    values = {metric: float(value) for metric, value in score.metrics.items()}
    return {
        metric: value if abs(value) < _METRIC_INFINITE else None for metric, value in values.items()
    }


def _columns(answers: list[dict[Metric, float | None]]) -> list[dict[str, Any]]:
    """Returns the `metrics` of a result, from those of each answer."""
    metrics = list(dict.fromkeys(metric for answer in answers for metric in answer))
    return [
        {**vars(metric), "values": [answer.get(metric) for answer in answers]}
        for metric in metrics[:METRICS_MAX]
    ]


def read_outcome(result: Any, name: str, *, may_defer: bool = False) -> _Outcome:
    """Returns the score, the reason and the metrics in a result of the function `name`."""
    reason = None
    metrics: dict[Metric, float | None] = {}
    if isinstance(result, Score):
        reason, metrics, result = result.reason, _finite_metrics(result), result.value
    elif isinstance(result, tuple) and len(result) == 2:
        result, reason = result
    if not isinstance(reason, str | None):
        kind = type(reason).__name__
        raise TypeError(f"{name} must return a str as its reason, not {kind}")
    if result is None and may_defer:
        return None, reason, metrics
    if not hasattr(result, "__float__"):
        kind = type(result).__name__
        raise TypeError(f"{name} must return a number, not {kind}")
    value = float(result)
    if not -_SCORE_TOLERANCE <= value <= 1 + _SCORE_TOLERANCE:
        raise ValueError(f"{name} returned {value}; a score is 0 to 1")
    return min(1.0, max(0.0, value)), reason, metrics


def score_result(
    scores: list[float | None], reasons: list[str | None], metrics: list[dict[Metric, float | None]]
) -> dict[str, Any]:
    """Returns the result of a `score` call."""
    result: dict[str, Any] = {"scores": scores}
    if any(reasons):
        result["reasons"] = [_shortened(reason) if reason else None for reason in reasons]
    if any(metrics):
        result["metrics"] = _columns(metrics)
    return result


def _result(verdicts: list[_Verdict]) -> dict[str, Any]:
    """Returns the result for some responses, and logs its notes."""
    result = score_result(
        [verdict.score for verdict in verdicts],
        [verdict.reason for verdict in verdicts],
        [verdict.metrics for verdict in verdicts],
    )
    if notes := [verdict.note for verdict in verdicts if verdict.note]:
        result["notes"] = printable("; ".join(notes))
        log(result["notes"])
    return result


def _count_other_keys(value: Any) -> int:
    """Returns how many dict keys in `value` are not strings."""
    count, pending, seen = 0, [value], set[int]()
    while pending:
        item = pending.pop()
        if id(item) in seen:
            continue
        seen.add(id(item))

        children: Iterable[Any] = ()
        if isinstance(item, Mapping):
            count += sum(not isinstance(key, str) for key in item)
            children = item.values()
        elif isinstance(item, list | tuple):
            children = item
        elif is_dataclass(item):
            children = [getattr(item, part.name) for part in fields(item)]
        elif _pydantic.is_model(type(item)):
            children = vars(item).values()
        pending += [child for child in children if not isinstance(child, str | int | float)]
    return count


class _KeyCheck:
    """Finds dict keys in a part of a task that its reader gets as strings."""

    def __init__(self, name: str, hint: Any, codec: Codec, *, is_scored: bool) -> None:
        self._name, self._hint, self._codec, self._is_scored = name, hint, codec, is_scored
        self._tasks_left = _KEY_CHECKS

    def check(self, value: Any, encoded: bytes, *, is_strict: bool) -> None:
        """Warns once. In a project's own local run, it fails if the scorer reads this part."""
        fails = is_strict and self._is_scored
        self._tasks_left -= 1
        if (self._tasks_left < 0 and not fails) or not self._loses_keys(value, encoded):
            return
        message = (
            f"a task's {self._name} has dict keys that are not strings, and JSON turns them into "
            'strings: 1 arrives as "1". Use string keys, or give the parameter that receives it a '
            "type hint such as dict[int, float]"
        )
        if fails:
            raise _ScorerFault(message)
        self._tasks_left = 0
        log(f"warning: {message}")

    def _loses_keys(self, value: Any, encoded: bytes) -> bool:
        # The reader itself reports a hint that does not fit.
        with contextlib.suppress(Exception):
            if sent := _count_other_keys(value):
                convert = converter(self._hint, self._name, self._codec.values)
                return _count_other_keys(convert(json.loads(encoded))) < sent
        return False


class TaskMaker:
    """Answers `make_task` calls. With `episodes`, each secret also has the episode's seed."""

    def __init__(
        self, function: Function | None, judge: Function | None, codec: Codec, *, episodes: bool
    ) -> None:
        self._function, self._episodes = function, episodes
        self.is_strict = False
        hint = function.result_hint if function else Any
        hints = get_args(hint)
        if get_origin(hint) is not tuple or len(hints) != 2 or ... in hints:
            hints = (Any, Any)
        self._read_params = converter(_Draw, "params")
        self._encode_input = encoder(hints[0], "input", codec)
        self._encode_secret = encoder(hints[1], "secret", codec)

        # The judge takes (answer or rng, secret, input). A miner's hint is unknown here, so the
        # result's hint stands in for an argument that the judge does not take.
        taken = judge.hints[1:] if judge else []
        secret_hint = taken[0] if taken else hints[1]
        input_hint = taken[1] if len(taken) > 1 else hints[0]
        self._input_keys = _KeyCheck("input", input_hint, codec, is_scored=len(taken) > 1)
        self._secret_keys = _KeyCheck("secret", secret_hint, codec, is_scored=bool(taken))

    def make_task(self, params: dict[str, Any], context: Context) -> bytes:
        """Returns the encoded result of the call."""
        try:
            draw = self._read_params(params)
        except Mismatch as mismatch:
            raise InvalidInput(f"invalid {mismatch}") from None
        tasks = []
        for index in range(draw.start, draw.start + draw.n):
            input, secret = self._draw(draw, index, context)
            if self._episodes:
                secret = b'{"seed":%b,"value":%b}' % (_episode_seed(draw, index), secret)
            tasks.append(b'{"input":%b,"secret":%b}' % (input, secret))
        return b'{"tasks":[%b]}' % b",".join(tasks)

    def _draw(self, draw: _Draw, index: int, context: Context) -> tuple[bytes, bytes]:
        if self._function is None:
            # An input can be published, so with a test set it must not be the episode's seed.
            return _episode_seed(draw, index, "input" if context.data else "episode"), b"null"
        rng = (_private_rng if context.data else task_rng)(draw.seed, draw.round, index)
        encode = partial(self._encode, self._function.name)
        task: tuple[bytes, bytes] = self._function(
            replace(context, index=index), rng, finish=encode
        )
        return task

    def _encode(self, name: str, task: Any) -> tuple[bytes, bytes]:
        if not isinstance(task, tuple) or len(task) != 2:
            raise TypeError(f"{name} must return a tuple (input, secret)")
        input, secret = self._encode_input(task[0]), self._encode_secret(task[1])
        self._input_keys.check(task[0], input, is_strict=self.is_strict)
        self._secret_keys.check(task[1], secret, is_strict=self.is_strict)
        return input, secret


class Scorer:
    """Answers `score` calls, and scores the answers of a turn."""

    def __init__(
        self, function: Function, codec: Codec, *, may_defer: bool, error_codes: bool
    ) -> None:
        self._function, self._may_defer, self.error_codes = function, may_defer, error_codes
        self._read_params = converter(_Answers, "params")
        self._read_answer = function.converter(function.hints[0], "answer", codec.answers)
        # A part of the task that the function does not take is not read.
        self._read_task = {
            name: function.converter(hint, name, codec.values)
            for name, hint in zip(("secret", "input"), function.hints[1:], strict=False)
        }
        self.is_strict = False
        self.is_timed = False

    def read_task(self, holder: object) -> Task:
        """Converts the `secret` and `input` of `holder`. Raises Mismatch."""
        return [copies(getattr(holder, name), read) for name, read in self._read_task.items()]

    def score(self, params: dict[str, Any], context: Context) -> bytes:
        """Returns the encoded result of the call. A bad answer costs only its own score."""
        try:
            answers = self._read_params(params)
            task = self.read_task(answers)
        except Mismatch as mismatch:
            raise InvalidInput(f"invalid {mismatch}") from None

        verdicts, seconds = [], []
        failures: list[str] = []
        for response in answers.responses:
            began = time.perf_counter()
            verdicts.append(self._judge(task, response, context, failures))
            seconds.append(round(time.perf_counter() - began, 6))
        if failures and not any(verdict.is_scored for verdict in verdicts):
            raise CallError(failures[0])
        result = _result(verdicts)
        return _json.encode({**result, "seconds": seconds} if self.is_timed else result)

    def score_in_turn(
        self, task: Task, response: Response, context: Context, failures: list[str]
    ) -> dict[str, Any]:
        """Returns the result for one answer. All answers of a turn share `failures`."""
        began = time.perf_counter()
        try:
            verdict = self._judge(task, response, context, failures)
        except _ScorerFault as fault:
            verdict = _Verdict(reason=_raised(ValueError()), error=printable(str(fault)))
        timed = {"seconds": [round(time.perf_counter() - began, 6)]} if self.is_timed else {}
        if verdict.error is None:
            return _result([verdict]) | timed
        return {"scores": [0.0], "reasons": [verdict.reason], "error": verdict.error}

    def _judge(
        self, task: Task, response: Response, context: Context, failures: list[str]
    ) -> _Verdict:
        """Adds an exception of the function to `failures`, and logs the first one's traceback."""
        if response.output is None:
            return _Verdict()
        try:
            answer = self._read_answer(response.output)
        except BaseException as error:  # The validators of a model may raise anything.
            reraise_interrupt(error)
            problem = f"invalid {error}" if isinstance(error, Mismatch) else describe(error)
            mismatch = _MISMATCH if self.error_codes else problem
            reason = mismatch if isinstance(error, Mismatch) else _raised(error)
            return _Verdict(reason=reason, note=f"uid {response.uid} scores 0: {problem}")

        try:
            return _Verdict(*self._score_one(answer, task, response, context), is_scored=True)
        except _ScorerFault:
            raise
        except BaseException as error:
            reraise_interrupt(error)
            if not failures:
                log_traceback(error)
            failures.append(problem := describe(error))
            note = f"uid {response.uid} scores 0: {problem}"
            return _Verdict(reason=_raised(error), note=note, error=problem)

    def _score_one(self, answer: Any, task: Task, response: Response, context: Context) -> _Outcome:
        context = replace(
            context,
            miner_uid=response.uid,
            miner_hotkey=response.hotkey,
            latency_ms=response.latency_ms,
        )
        own = [take() for take in task]
        outcome: _Outcome = self._function(context, answer, *own, finish=self._read_outcome)
        return outcome

    def _read_outcome(self, result: Any) -> _Outcome:
        try:
            return read_outcome(result, self._function.name, may_defer=self._may_defer)
        except ValueError as error:
            if self.is_strict:
                raise _ScorerFault(str(error)) from None
            raise
