"""Turns certified shares into the weight vector for the chain's current uids."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from .problems import Problem
from .shares import WHOLE_PPB, Shares

U16_MAX = 65535


@dataclass(frozen=True)
class Subnet:
    """A subnet on the chain at one block. Sequences are indexed by uid."""

    block: int
    hotkeys: Sequence[str]
    coldkeys: Sequence[str]
    permits: Sequence[bool]
    last_update: Sequence[int]
    owner_hotkey: str
    owner_coldkey: str
    tempo: int
    rate_limit: int
    version_key: int
    min_weights: int
    max_weight: int
    commit_reveal: bool
    reveal_period: int
    #: Commits that a hotkey may make in one of the chain's epochs.
    commit_limit: int = 10

    def uid(self, hotkey: str) -> int | None:
        return self.hotkeys.index(hotkey) if hotkey in self.hotkeys else None

    def burns(self, uid: int) -> bool:
        """Whether the chain withholds the incentive of `uid`, as it does for the owner's."""
        return uid < len(self.hotkeys) and (
            self.hotkeys[uid] == self.owner_hotkey or self.coldkeys[uid] == self.owner_coldkey
        )


@dataclass(frozen=True)
class Entry:
    uid: int
    hotkey: str
    value: int


@dataclass(frozen=True)
class Vector:
    """The weights for one certified epoch, ascending by uid. The largest is `U16_MAX`."""

    epoch: int
    cut: str
    entries: tuple[Entry, ...]
    #: Certified hotkeys that have no uid on the chain. Their shares are burned.
    departed: tuple[str, ...]

    def reassigned(self, subnet: Subnet) -> set[int]:
        """The vector's uids that have changed hands since it was built."""
        holders = dict(enumerate(subnet.hotkeys))
        return {entry.uid for entry in self.entries if holders.get(entry.uid) != entry.hotkey}

    def burned(self, subnet: Subnet) -> float:
        """The share of the miners' pay that the chain withholds, from 0 to 1."""
        withheld = sum(entry.value for entry in self.entries if subnet.burns(entry.uid))
        return withheld / sum(entry.value for entry in self.entries)

    def is_stored(self, row: Mapping[int, int], subnet: Subnet) -> bool:
        """Whether the chain's `row` is this vector. The chain may clear reassigned uids."""
        ignored = self.reassigned(subnet)
        ours = {e.uid: e.value for e in self.entries if e.value and e.uid not in ignored}
        return ours == {uid: value for uid, value in row.items() if value and uid not in ignored}


def avoid_full_burn(shares: Shares, subnet: Subnet) -> Shares:
    """The epoch's incentives if the chain would pay no miner for its shares, or else those."""
    incentives = shares.incentives
    assert incentives is not None, "every answer of a node has them"
    is_empty = not shares.by_hotkey and not shares.burned_ppb
    if is_empty or _pays_a_miner(shares, subnet):
        return shares
    if _pays_a_miner(incentives, subnet):
        return incentives
    # The validators chose to burn, if they weigh nobody else or have set payout.burn to 1.
    has_weights = incentives.burned_ppb or incentives.by_hotkey
    if has_weights and set(incentives.by_hotkey) <= set(subnet.hotkeys):
        return shares
    raise Problem(
        "no-shares",
        f"epoch {shares.epoch} gives no incentive to a miner on the chain, so the chain keeps the "
        "last weights. Check that validators report weights to their nodes",
    )


def _pays_a_miner(shares: Shares, subnet: Subnet) -> bool:
    """Shares so small that their weight may round to 0 do not count."""
    return any(
        2 * shares.by_hotkey.get(hotkey, 0) * U16_MAX >= WHOLE_PPB and not subnet.burns(uid)
        for uid, hotkey in enumerate(subnet.hotkeys)
    )


def build(shares: Shares, subnet: Subnet) -> Vector:
    """Matches shares to uids by hotkey. Raises `Problem` where a limit would change a share."""
    uids = {hotkey: uid for uid, hotkey in enumerate(subnet.hotkeys)}
    parts = {uids[hotkey]: ppb for hotkey, ppb in shares.by_hotkey.items() if hotkey in uids}
    departed = tuple(hotkey for hotkey in shares.by_hotkey if hotkey not in uids)
    if burned := shares.burned_ppb + sum(shares.by_hotkey[hotkey] for hotkey in departed):
        uid = _burn_uid(shares, subnet)
        parts[uid] = parts.get(uid, 0) + burned
    if not parts:
        raise Problem(
            "no-shares",
            f"epoch {shares.epoch} pays no miner, so there is nothing to publish. "
            "Check that validators report weights to their nodes",
        )

    largest = max(parts.values())
    rounded = {uid: (2 * ppb * U16_MAX + largest) // (2 * largest) for uid, ppb in parts.items()}
    values = {uid: value for uid, value in rounded.items() if value}
    total = sum(values.values())
    if subnet.max_weight * total < U16_MAX * U16_MAX:
        raise Problem(
            "max-weight",
            f"epoch {shares.epoch} gives one uid {U16_MAX / total:.3%}, but the subnet's "
            f"max_weight_limit is {subnet.max_weight / U16_MAX:.3%}. Clipping would change the "
            "certified shares; ask the subnet's owner to raise the limit",
        )

    # The chain counts zero entries toward min_allowed_weights, and never needs more than all uids.
    unused = [uid for uid in range(len(subnet.hotkeys)) if uid not in values]
    values |= dict.fromkeys(unused[: max(0, subnet.min_weights - len(values))], 0)
    entries = tuple(Entry(uid, subnet.hotkeys[uid], values[uid]) for uid in sorted(values))
    return Vector(shares.epoch, shares.cut, entries, departed)


def _burn_uid(shares: Shares, subnet: Subnet) -> int:
    """The manifest's burn uid if the chain would burn its incentive, or else the owner's uid."""
    uid = shares.burn_uid
    if uid is None or not subnet.burns(uid):
        uid = subnet.uid(subnet.owner_hotkey)
    if uid is None:
        raise Problem(
            "no-burn-uid",
            f"cannot burn a share of epoch {shares.epoch}: the subnet owner's hotkey has no uid, "
            "and payout.burn_uid names no other uid of the owner. Register the owner's hotkey",
        )
    return uid
