"""The response of `GET /v1/shares`: the miners' part of the last certified epoch."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from .problems import Misconfigured, Problem

WHOLE_PPB = 10**9


@dataclass(frozen=True)
class Shares:
    epoch: int
    cut: str
    time: float
    epoch_seconds: float
    #: The chain's genesis hash, in lowercase hex without 0x, and the block of the adopted snapshot.
    genesis: str
    height: int
    burn_uid: int | None
    burned_ppb: int
    by_hotkey: Mapping[str, int]
    #: The same epoch without the leader rule; None in that result itself.
    incentives: "Shares | None" = None


def parse(body: Any, netuid: int) -> Shares:
    """Checks that `body` is complete, and that it is the result for the subnet `netuid`."""
    try:
        genesis, height = _registry(body["registry"], netuid)
        by_hotkey, burned_ppb = _division(body, "shares", "burned_ppb")
        shares = Shares(
            epoch=_count(body, "epoch"),
            cut=_text(body, "cut", r"\w{1,128}"),
            time=_count(body, "time_ms") / 1000,
            epoch_seconds=_count(body, "epoch_ms") / 1000,
            genesis=genesis,
            height=height,
            burn_uid=None if body["burn_uid"] is None else _count(body, "burn_uid"),
            burned_ppb=burned_ppb,
            by_hotkey=by_hotkey,
        )
        by_hotkey, burned_ppb = _division(body, "incentives", "incentives_burned_ppb")
        incentives = replace(shares, by_hotkey=by_hotkey, burned_ppb=burned_ppb)
        shares = replace(shares, incentives=incentives)
    except (KeyError, TypeError, ValueError) as error:
        cause = f"no field {error}" if isinstance(error, KeyError) else error
        raise Problem(
            "invalid-shares",
            f"invalid response to /v1/shares: {cause}. Check that --api names a Ganglion node",
        ) from None
    return shares


def _division(body: Any, rows: str, burned: str) -> tuple[dict[str, int], int]:
    """The shares above 0 by hotkey, and the burned share, from the fields with these names."""
    by_hotkey = {_text(row, "hotkey", r"\w{46,50}"): _count(row, "share_ppb") for row in body[rows]}
    burned_ppb = _count(body, burned)
    if len(by_hotkey) != len(body[rows]):
        raise ValueError("a hotkey is listed twice")
    if burned_ppb + sum(by_hotkey.values()) not in (0, WHOLE_PPB):
        raise ValueError(f"the {rows} do not add up to 1")
    return {hotkey: ppb for hotkey, ppb in by_hotkey.items() if ppb}, burned_ppb


def _registry(registry: Any, netuid: int) -> tuple[str, int]:
    if registry is None:
        raise Misconfigured(
            "no-registry",
            "the node's subnet follows no chain: its manifest has no [registry]. "
            "Check --node or --api",
        )
    if _count(registry, "netuid") != netuid:
        raise Misconfigured(
            "wrong-netuid",
            f"the node's subnet follows netuid {registry['netuid']}, not {netuid}. "
            "Check --netuid, and --node or --api",
        )
    if registry["height"] is None:
        raise Problem(
            "no-snapshot",
            "the subnet has not adopted the chain's registry yet. Its genesis validators must "
            "run `ganglion link`; see `ganglion registry status`",
        )
    genesis = _text(registry, "genesis", r"(0x)?[0-9a-fA-F]{64}")
    return genesis.removeprefix("0x").lower(), _count(registry, "height")


def _count(parent: Any, name: str) -> int:
    value = parent[name]
    if type(value) is not int or not 0 <= value < 2**64:
        raise ValueError(f"{name} is not an unsigned integer")
    return value


def _text(parent: Any, name: str, pattern: str) -> str:
    value = parent[name]
    if not isinstance(value, str) or not re.fullmatch(pattern, value, re.ASCII):
        raise ValueError(f"{name} is malformed")
    return value
