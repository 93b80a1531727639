"""The `start_episode` and `step` methods: runs an `@environment` generator."""

import traceback
from collections import abc
from dataclasses import dataclass
from pathlib import Path
from typing import Any, get_args, get_origin

from . import _arrays, _json
from ._call import reraise_interrupt
from ._function import Function
from ._hints import Mismatch, converter
from ._random import SecureRandom
from ._text import describe, log_traceback
from ._validator import read_outcome, score_result
from .context import Context
from .errors import CallError, DefinitionError, InvalidInput, InvalidRequest

# With error codes, this replaces the description of a mismatch, which can quote the action.
_MISMATCH = "invalid action: it does not have the expected type"


@dataclass
class _Secret:
    seed: str
    value: Any = None


class Environment:
    """Plays one episode at a time."""

    def __init__(self, function: Function, codec: _arrays.Codec, *, error_codes: bool) -> None:
        hint = function.result_hint
        is_hinted = (get_origin(hint) or hint) is abc.Generator
        if function.is_async or not (function.is_generator or is_hinted):
            raise DefinitionError(_not_a_generator(function))
        self._function, self.error_codes = function, error_codes
        action = [*get_args(hint), Any, Any][1] if is_hinted else Any
        convert = function.converter(action, "action")
        self._read_action = _arrays.reader(convert, "action", trusted=False)
        hints = [*function.hints, Any, Any]
        self._read_seeded = converter(_Secret, "secret")
        self._read_secret = function.converter(hints[1], "secret", codec.values)
        self._read_input = function.converter(hints[2], "input", codec.values)
        self._episode: abc.Generator[Any, Any, Any] | None = None

    def start(self, params: dict[str, Any], context: Context) -> bytes:
        """Returns the encoded result of `start_episode`."""
        self.close()
        try:
            seeded = self._read_seeded(params.get("secret"))
            task = self._read_secret(seeded.value), self._read_input(params.get("input"))
        except Mismatch as mismatch:
            raise InvalidInput(f"invalid {mismatch}") from None
        episode = self._function.start(context, SecureRandom(seeded.seed), *task)
        if not isinstance(episode, abc.Generator):
            raise TypeError(_not_a_generator(self._function))
        self._episode = episode
        return self._advance(episode, None)

    def step(self, params: dict[str, Any]) -> bytes:
        """Returns the encoded result of `step`. An invalid action ends the episode with 0."""
        if self._episode is None:
            raise InvalidRequest("no episode is open")
        try:
            action = self._read_action(params.get("action"))
        except BaseException as error:  # The validators of a model may raise anything.
            reraise_interrupt(error)
            is_told = isinstance(error, Mismatch) and not self.error_codes
            return self._end((0, f"invalid {error}" if is_told else _MISMATCH))
        return self._advance(self._episode, action)

    def close(self) -> None:
        """Discards the open episode. A failure to clean up must not cost the next one its score."""
        episode, self._episode = self._episode, None
        try:
            if episode is not None:
                episode.close()
        except BaseException as error:
            reraise_interrupt(error)
            log_traceback(error)

    def _advance(self, episode: abc.Generator[Any, Any, Any], action: Any) -> bytes:
        try:
            return b'{"observation":%b}' % _arrays.encode(episode.send(action))
        except StopIteration as end:
            result = end.value
        except BaseException as error:
            self.close()
            reraise_interrupt(error)
            log_traceback(error)
            frame = traceback.extract_tb(error.__traceback__)[-1]
            place = f"{Path(frame.filename).name}, line {frame.lineno}"
            raise CallError(f"{place}: {describe(error)}") from None
        return self._end(result)

    def _end(self, result: Any) -> bytes:
        self.close()
        value, reason, metrics = read_outcome(result, self._function.name)
        return _json.encode(score_result([value], [reason], [metrics]))


def _not_a_generator(function: Function) -> str:
    return f"{function.name} must be a generator, not async: `action = yield observation`"
