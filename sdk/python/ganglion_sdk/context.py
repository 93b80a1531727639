"""The values that the SDK passes to decorated functions."""

import math
import threading
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

DEFAULT_PAYLOAD_BYTES = 64 * 1024


@dataclass(frozen=True)
class Caller:
    """The node that sent a task, already authenticated."""

    hotkey: str
    uid: int | None = None
    """None if the caller is not registered."""
    stake: int = 0
    """In rao."""
    permit: bool = False
    """Whether the caller may set weights."""


@dataclass(frozen=True)
class Context:
    """Information about the subnet, this node and the current call."""

    params: Mapping[str, Any] = field(default_factory=dict)
    """The subnet's task params, with those of the track in place of equal keys."""
    state: Any = None
    """The return value of the `setup` or `configure` hook."""
    task: str = ""
    subnet: str = ""
    role: str = ""
    hotkey: str | None = None
    """This node's hotkey, if the caller sent one."""
    dir: Path | None = None
    """A directory for the worker's own files, on the machine where the worker runs."""
    max_input_bytes: int = DEFAULT_PAYLOAD_BYTES
    max_output_bytes: int = DEFAULT_PAYLOAD_BYTES
    caller: Caller | None = None
    """In a miner that is not batched: the sender of the task."""
    deadline: float = math.inf
    """In a miner: the `time.monotonic()` value after which the answer is dropped."""
    index: int | None = None
    """In `make_task`: the task's position in the round."""
    miner_hotkey: str | None = None
    """In `score`: the hotkey of the miner that gave the answer."""
    miner_uid: int | None = None
    """In `score`: the uid of the miner that gave the answer."""
    latency_ms: int | None = None
    """In `score`: the latency that the node reports for the answer."""
    cancel_event: threading.Event = field(
        default_factory=threading.Event, repr=False, compare=False
    )
    """In a miner that is not batched: set when the node cancels the call."""
    epoch: int | None = None
    """In a validator's functions and a miner: the round's epoch; None outside a round."""
    burn_hotkey: str | None = None
    """In `weigh`: the hotkey whose weight is burned, if the subnet has a burn uid."""
    track: str | None = None
    """The track that this process serves; None in a subnet without tracks."""
    data: Path | None = None
    """In a validator: the directory or file of the test set; None if the node names none."""

    @property
    def cancelled(self) -> bool:
        """Whether the node has cancelled the call. The function's result is then discarded."""
        return self.cancel_event.is_set()

    def time_left(self) -> float:
        """Returns the seconds until the deadline; infinity if there is none."""
        return max(0.0, self.deadline - time.monotonic())


@dataclass(frozen=True)
class RegisteredMiner:
    """A miner that `weigh` may give a weight."""

    uid: int
    hotkey: str
    registered_at: int = 0
    """The epoch in which it got the uid. Its first round is in the next one."""
    score: float | None = None
    """Its mean score in this round; None if none of its answers has a score."""


@dataclass(frozen=True)
class Participant:
    """One participant's result in an epoch."""

    uid: int
    hotkey: str
    incentive: float
    rank: int
    score: float | None = None


@dataclass(frozen=True)
class ScoreReason:
    """A validator's reason for scores. The text is untrusted."""

    text: str
    count: int
    """The number of tasks that it applies to."""


@dataclass(frozen=True)
class ValidatorScore:
    """What one validator says it gave this miner in a round."""

    validator: str
    """The validator's hotkey."""
    uid: int
    """The validator's uid."""
    mean: float
    tasks: int
    """The number of tasks that the mean is over; 0 if the round gave no score."""
    reasons: tuple[ScoreReason, ...] = ()


@dataclass(frozen=True)
class RoundScores:
    """This miner's scores in one round."""

    epoch: int
    median: float | None = None
    """The median of the validators' means, weighted by stake; None if none gave a score."""
    scores: tuple[ValidatorScore, ...] = ()


@dataclass(frozen=True)
class Feedback:
    """This node's result in a certified epoch."""

    epoch: int
    uid: int
    incentive: float
    """Share of the miners' reward, 0 to 1."""
    rank: int
    """1 is the best."""
    consensus_weight: float
    score: float | None = None
    """The validators' common opinion, 0 to 1; None if none of them scored this node."""
    field: tuple[Participant, ...] = ()
    """All participants, or with tracks the miners of this one. This node is included."""
    latest_scores: RoundScores | None = None
    """In a miner: the newest round that validators have reported on, usually two epochs back."""
