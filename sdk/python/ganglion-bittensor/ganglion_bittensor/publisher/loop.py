"""The publisher's cycle: read the shares, read the chain, send when due, and read back."""

import time
from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum, auto

from .chain import Chain
from .problems import Misconfigured, Problem, chain_error
from .report import Report
from .reveals import Reveals
from .shares import Shares
from .source import Source
from .vector import Subnet, Vector, build
from .wallet import Signer

_MAX_BACKOFF = 300.0
# The chain refuses a hotkey's 11th commit in one of its epochs.
_COMMITS_PER_TEMPO = 8


@dataclass(frozen=True)
class Clock:
    now: Callable[[], float] = time.time
    sleep: Callable[[float], None] = time.sleep


class Mode(Enum):
    CONTINUOUS = auto()
    ONCE = auto()
    DRY_RUN = auto()


class _Outcome(Enum):
    DONE = auto()
    WAITING = auto()
    FAILED = auto()


@dataclass(frozen=True)
class _View:
    """The subnet, and this validator's uid and stored weights, at one block."""

    genesis: str
    subnet: Subnet
    uid: int
    row: dict[int, int]


class Publisher:
    def __init__(
        self, source: Source, chain: Chain, signer: Signer, report: Report, clock: Clock, mode: Mode
    ) -> None:
        self._source = source
        self._chain = chain
        self._signer = signer
        self._report = report
        self._clock = clock
        self._mode = mode
        self._reveals = Reveals()
        self._committed_on = ""

    def run(self, interval: float) -> bool:
        """Returns whether a single run succeeded. A continuous run ends only by an exception."""
        pause = interval
        while True:
            try:
                outcome = self._step()
                pause = interval
            except Misconfigured:
                raise
            except Problem as problem:
                self._report.problem(problem)
                # A single run outlasts a failure only to learn what became of its commit.
                in_flight = self._reveals and problem.code.startswith("chain-")
                outcome = _Outcome.WAITING if in_flight else _Outcome.FAILED
                pause = max(interval, min(2 * pause, _MAX_BACKOFF))
            self._report.metrics.set("pending_reveals", len(self._reveals))
            if self._mode is not Mode.CONTINUOUS and outcome is not _Outcome.WAITING:
                return outcome is _Outcome.DONE
            self._clock.sleep(pause)

    def _step(self) -> _Outcome:
        view = None
        if self._reveals:
            view = self._view(self._committed_on)
            outcome = self._check_reveals(view)
            if self._mode is Mode.ONCE:
                return outcome

        shares = self._source.current()
        if shares is None:
            return _Outcome.FAILED
        if view is None or view.genesis != shares.genesis:
            view = self._view(shares.genesis)
        subnet = view.subnet
        if subnet.block < shares.height:
            raise Problem(
                "chain-behind",
                f"{self._chain.name} is at block {subnet.block}, but the subnet has already "
                f"adopted block {shares.height}. Wait for it to synchronise, or change --rpc",
            )
        if not subnet.permits[view.uid] and self._signer.address != subnet.owner_hotkey:
            raise chain_error("NeuronNoValidatorPermit")
        vector = build(shares, subnet)

        idle = subnet.block - subnet.last_update[view.uid]
        gap = subnet.rate_limit
        if subnet.commit_reveal:
            gap = max(gap, subnet.tempo // _COMMITS_PER_TEMPO + 1)
        wait = max(0, gap - idle) if subnet.last_update[view.uid] else 0
        if self._mode is Mode.DRY_RUN:
            self._warn(view, shares, vector)
            verb = "commit" if subnet.commit_reveal else "set"
            message = f"would {verb} epoch {vector.epoch} at block {subnet.block + wait} or later"
            self._report.vector("dry-run", message, vector, block=subnet.block + wait)
            self._report.table(vector)
            return _Outcome.DONE
        # An unchanged vector is sent again twice per tempo, to keep the validator active.
        if idle < subnet.tempo // 2 and self._is_current(view, vector):
            message = f"the weights of epoch {vector.epoch} equal the last ones sent"
            self._report.status("unchanged", message, epoch=vector.epoch)
            return _Outcome.DONE
        if wait:
            message = f"the chain's rate limit ends at block {subnet.block + wait}"
            self._report.status("waiting", message, block=subnet.block + wait)
            return _Outcome.WAITING
        if self._source.seconds_left(shares) < 0:
            raise Problem(
                "too-old",
                f"epoch {shares.epoch} became too old while {self._chain.name} was being read. "
                "Use a faster chain node, or raise --max-age",
            )
        self._warn(view, shares, vector)
        return self._commit(view, vector) if subnet.commit_reveal else self._set(view, vector)

    def _view(self, genesis: str) -> _View:
        subnet = self._chain.read(genesis)
        uid = subnet.uid(self._signer.address)
        if uid is None:
            raise chain_error("HotKeyNotRegisteredInSubNet")
        return _View(genesis, subnet, uid, self._chain.weights(uid, subnet.block))

    def _is_current(self, view: _View, vector: Vector) -> bool:
        if self._reveals:
            return self._reveals.newest().entries == vector.entries
        return vector.is_stored(view.row, view.subnet)

    def _warn(self, view: _View, shares: Shares, vector: Vector) -> None:
        if shares.burn_uid is not None and not view.subnet.burns(shares.burn_uid):
            message = (
                f"the chain would pay payout.burn_uid {shares.burn_uid}, which is not the subnet "
                "owner's. Burned shares go to the owner's uid instead"
            )
            self._report.event("warning", message, code="burn-uid")
        if not shares.by_hotkey:
            message = f"epoch {shares.epoch} burns all of the miners' pay; see `ganglion metagraph`"
            self._report.event("warning", message, code="all-burned")
        if vector.departed:
            message = f"burning the shares of hotkeys that left the chain: {len(vector.departed)}"
            self._report.event("warning", message, code="departed", hotkeys=vector.departed)
        own_share = any(entry.uid == view.uid and entry.value for entry in vector.entries)
        if own_share and self._signer.address != view.subnet.owner_hotkey:
            message = "this validator has a share, but the chain ignores its weight for itself"
            self._report.event("warning", message, code="self-weight")

    def _set(self, view: _View, vector: Vector) -> _Outcome:
        self._chain.send(self._signer, view.subnet, vector)
        self._report.metrics.count("sent_total")
        after = self._view(view.genesis)
        if not vector.is_stored(after.row, after.subnet):
            raise Problem(
                "read-back",
                f"the chain accepted epoch {vector.epoch}, but stores other weights at block "
                f"{after.subnet.block}. Stop any other program that sets weights with this hotkey",
            )
        self._confirm(after, vector)
        return _Outcome.DONE

    def _commit(self, view: _View, vector: Vector) -> _Outcome:
        self._committed_on = view.genesis
        self._reveals.add(vector, view.subnet, view.row)
        self._chain.send(self._signer, view.subnet, vector)
        self._report.metrics.count("sent_total")
        message = f"epoch {vector.epoch} is committed, and will be checked after its reveal"
        self._report.vector("committed", message, vector)
        return _Outcome.WAITING

    def _check_reveals(self, view: _View) -> _Outcome:
        revealed, dropped = self._reveals.settle(view.subnet, view.uid, view.row)
        for vector in revealed:
            self._confirm(view, vector)
        for vector in dropped:
            message = (
                f"the chain never revealed the commit of epoch {vector.epoch}. Check this "
                "machine's clock, --block-time, the validator's permit, and that `bittensor` "
                "supports the chain's runtime"
            )
            self._report.problem(Problem("reveal-dropped", message))
        if dropped:
            return _Outcome.FAILED
        if self._reveals:
            return _Outcome.WAITING
        return _Outcome.DONE if revealed else _Outcome.FAILED

    def _confirm(self, view: _View, vector: Vector) -> None:
        self._report.metrics.set("confirmed_epoch", vector.epoch)
        self._report.metrics.set("confirmed_timestamp_seconds", self._clock.now())
        block = view.subnet.block
        message = f"the chain has the weights of epoch {vector.epoch} at block {block}"
        self._report.vector("confirmed", message, vector, block=block)
        weighted = {uid for uid, value in view.row.items() if value}
        if uids := sorted(vector.reassigned(view.subnet) & weighted):
            message = f"uids {uids} changed hands meanwhile; the next vector corrects their weights"
            self._report.event("warning", message, code="reassigned", uids=uids)
