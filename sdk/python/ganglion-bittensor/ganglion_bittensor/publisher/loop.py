"""The publisher's cycle: read the shares, read the chain, send when due, and read back."""

import time
from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum, auto

from .chain import Chain
from .problems import OLD_SDK, Misconfigured, Problem, chain_error
from .report import Report
from .reveals import Reveals
from .shares import Shares
from .source import Source
from .vector import Subnet, Vector, avoid_full_burn, build
from .wallet import Signer

_MAX_BACKOFF = 300.0
# The most that is sent, even if the chain allows more. Its default limit is 10.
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
        self,
        source: Source,
        chain: Chain,
        signer: Signer,
        report: Report,
        clock: Clock,
        mode: Mode,
        use_incentives: bool = False,
    ) -> None:
        self._source = source
        self._chain = chain
        self._signer = signer
        self._report = report
        self._clock = clock
        self._mode = mode
        self._use_incentives = use_incentives
        self._warned: set[str] = set()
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
        chosen = avoid_full_burn(shares, subnet) if self._use_incentives else shares
        vector = build(chosen, subnet)

        idle = subnet.block - subnet.last_update[view.uid]
        gap = _gap(subnet)
        wait = max(0, gap - idle) if subnet.last_update[view.uid] else 0
        if self._mode is Mode.DRY_RUN:
            self._warn(view, shares, chosen, vector)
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
        self._warn(view, shares, chosen, vector)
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

    def _warn(self, view: _View, shares: Shares, chosen: Shares, vector: Vector) -> None:
        if shares.burn_uid is not None and not view.subnet.burns(shares.burn_uid):
            message = (
                f"the chain would pay payout.burn_uid {shares.burn_uid}, which is not the subnet "
                "owner's. Burned shares go to the owner's uid instead"
            )
            self._report.event("warning", message, code="burn-uid")
        if chosen is not shares:
            message = f"epoch {shares.epoch} pays no miner on the chain; using its incentives"
            self._report.event("warning", message, code="incentives")
        self._warn_of_burn(vector.epoch, vector.burned(view.subnet))
        if view.subnet.commit_reveal and self._chain.sdk_version < (10, 5):
            self._warn_once("old-sdk", f"a current chain may drop this commit. {OLD_SDK}")
        if vector.departed:
            message = f"burning the shares of hotkeys that left the chain: {len(vector.departed)}"
            self._report.event("warning", message, code="departed", hotkeys=vector.departed)
        own_share = any(entry.uid == view.uid and entry.value for entry in vector.entries)
        if own_share and self._signer.address != view.subnet.owner_hotkey:
            message = "this validator has a share, but the chain ignores its weight for itself"
            self._report.event("warning", message, code="self-weight")

    def _warn_of_burn(self, epoch: int, burned: float) -> None:
        if burned == 1:
            advice = (
                "Its incentives are burned too; check the validators' weights and payout.burn"
                if self._use_incentives
                else "See `ganglion metagraph`, and agree on --on-full-burn incentives with all "
                "validators"
            )
            message = (
                f"epoch {epoch} burns all of the miners' pay, so subtensor will give the whole "
                f"subnet no TAO while that lasts. {advice}"
            )
            self._report.event("warning", message, code="all-burned")
        elif burned:
            message = (
                f"epoch {epoch} burns {burned:.1%} of the miners' pay. Subtensor reduces the "
                "whole subnet's TAO by about that share or more"
            )
            self._warn_once("burn-cost", message)

    def _warn_once(self, code: str, message: str) -> None:
        if code not in self._warned:
            self._warned.add(code)
            self._report.event("warning", message, code=code)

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


def _gap(subnet: Subnet) -> int:
    """The least number of blocks between two calls."""
    if not subnet.commit_reveal:
        return subnet.rate_limit
    if subnet.commit_limit == 0:
        raise Problem(
            "commits-paused",
            "the chain accepts no commits for this subnet: its MaxTimelockedCommitsPerHotkey is 0. "
            "Wait until the chain's governance raises it",
        )
    return max(subnet.rate_limit, subnet.tempo // min(subnet.commit_limit, _COMMITS_PER_TEMPO) + 1)
