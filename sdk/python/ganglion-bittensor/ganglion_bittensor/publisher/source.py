"""Decides which certified epoch may be published, also while Ganglion is halted."""

from collections.abc import Callable
from typing import Any

from ganglion_sdk import ApiError

from .problems import Problem
from .report import Report
from .shares import Shares, parse


class Source:
    """The only origin of the shares that the publisher sends.

    Args:
        fetch: Returns the body of `GET /v1/shares`, or raises ApiError.
        max_age: Seconds for which an epoch is recent. Default: 5 epochs, and at least 10 minutes.
        repeat_for: Further seconds for which it is repeated during a halt; None for never.
    """

    def __init__(
        self,
        fetch: Callable[[], Any],
        netuid: int,
        max_age: float | None,
        repeat_for: float | None,
        now: Callable[[], float],
        report: Report,
    ) -> None:
        self._fetch = fetch
        self._netuid = netuid
        self._max_age = max_age
        self._repeat_for = repeat_for
        self._now = now
        self._report = report
        self._newest: Shares | None = None
        self._halt: tuple[str, bool] | None = None

    def current(self) -> Shares | None:
        """The shares to publish now, or None during a halt in which nothing may be sent."""
        try:
            shares = parse(self._fetch(), self._netuid)
        except ApiError as error:
            cause = f"cannot read the node's shares ({error.message})"
            if error.status == 503:
                # The node may be frozen by a fork, which puts its last epoch in doubt.
                self._newest = None
                return self._halted("node-unavailable", cause)
            return self._halted("node-failed", cause)

        if self._newest is not None and shares.epoch < self._newest.epoch:
            cause = f"the node went back from epoch {self._newest.epoch} to {shares.epoch}"
            return self._halted("node-behind", cause)
        age, limit = self._now() - shares.time, self._recent_for(shares)
        if age < -limit:
            raise Problem(
                "clock",
                f"epoch {shares.epoch} is dated {-age:.0f} s in the future, so its age is "
                "unknown. Correct this machine's clock",
            )
        self._newest = shares
        self._report.metrics.set("certified_epoch", shares.epoch)
        self._report.metrics.set("certified_timestamp_seconds", shares.time)
        if age > limit:
            cause = f"the last certified epoch, {shares.epoch}, is {age:.0f} s old"
            return self._halted("too-old", f"{cause}, and --max-age is {limit:g} s")

        if self._halt is not None:
            self._halt = None
            self._report.metrics.set("halted", 0)
            self._report.event("resumed", f"epoch {shares.epoch} is certified", epoch=shares.epoch)
        return shares

    def seconds_left(self, shares: Shares) -> float:
        """The time for which `shares` may still be sent; negative once they have expired."""
        return shares.time + self._recent_for(shares) + (self._repeat_for or 0) - self._now()

    def _recent_for(self, shares: Shares) -> float:
        return self._max_age or max(600, 5 * shares.epoch_seconds)

    def _halted(self, code: str, cause: str) -> Shares | None:
        shares = self._newest
        if self._repeat_for is not None and shares and (left := self.seconds_left(shares)) >= 0:
            action = f"Repeating epoch {shares.epoch} for at most {left:.0f} s more"
        else:
            shares = None
            action = "Sending nothing; the chain keeps the last weights until its activity cutoff"
        if self._halt != (code, shares is not None):
            self._halt = (code, shares is not None)
            self._report.metrics.set("halted", 1)
            message = f"{cause}. {action}. Run `ganglion doctor`"
            self._report.event("halted", message, code=code, repeating=shares is not None)
        return shares
