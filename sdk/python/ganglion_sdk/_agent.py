"""The `forward` method in episodes: passes observations to a submission's agent."""

from collections import abc
from typing import Any, Protocol, TypeVar, get_args, get_origin

from . import _arrays, _json
from ._function import Function
from ._hints import Mismatch
from .errors import CallError, InvalidInput, InvalidRequest

Observation = TypeVar("Observation", contravariant=True)
Action = TypeVar("Action", covariant=True)


class Agent(Protocol[Observation, Action]):
    """A submission's state for one episode. Any object with this method is an agent."""

    def act(self, observation: Observation, /) -> Action:
        """Returns the next action."""


def _observation_hint(hint: Any) -> Any:
    """Returns O from `Callable[[], Agent[O, A]]` or `type[Agent[O, A]]`."""
    agent = [Any, *get_args(hint)][-1]
    return get_args(agent)[0] if get_origin(agent) is Agent else Any


class Player:
    """Answers `forward` calls with a new agent for each episode."""

    def __init__(
        self, load: Function, new_agent: abc.Callable[[], Any], codec: _arrays.Codec
    ) -> None:
        convert = load.converter(_observation_hint(load.result_hint), "observation")
        self._read_observation = _arrays.reader(convert, "observation", trusted=True)
        self._read_task = _arrays.reader(convert, "observation", trusted=False)
        self._new_agent, self._codec = new_agent, codec
        self._act: abc.Callable[[Any], Any] | None = None

    def forward(self, params: dict[str, Any]) -> bytes:
        """Returns the encoded result of the call."""
        step = params.get("step")
        if not step:
            self._act = None  # Frees the last agent before the next one is made.
        try:
            read = self._read_task if step is None else self._read_observation
            observation = read(params.get("input"))
        except Mismatch as mismatch:
            raise InvalidInput(f"invalid {mismatch}") from None
        if step is None:  # The callers of a hosted leader get packed arrays only by opt-in.
            return b'{"output":%b}' % _json.encode(self._begin()(observation), self._codec.default)
        if step == 0:
            self._act = self._begin()
        if self._act is None:
            raise InvalidRequest("no episode is open")
        return b'{"output":%b}' % _arrays.encode(self._act(observation))

    def _begin(self) -> abc.Callable[[Any], Any]:
        agent = self._new_agent()
        act: abc.Callable[[Any], Any] | None = getattr(agent, "act", None)
        if not callable(act):
            raise CallError(f"the agent ({type(agent).__name__}) has no method act(observation)")
        return act
