"""A `Connection` through version 9.9 or 10 of the SDK."""

import contextlib
import importlib
from collections.abc import Iterator
from types import ModuleType
from typing import Any

from .sdk import CALL_PERIOD, version
from .vector import U16_MAX, Subnet
from .wallet import Signer

_NORMALISE = "convert_and_normalize_weights_and_uids"


class Sdk10:
    def __init__(self, url: str, netuid: int, block_time: float) -> None:
        sdk = importlib.import_module("bittensor")
        # Without a configuration, the SDK would parse this process's arguments.
        self._subtensor = sdk.Subtensor(network=url, config=sdk.Config())
        self._netuid = netuid
        self._block_time = block_time

    def close(self) -> None:
        self._subtensor.close()

    def genesis(self) -> str:
        # In 9.9, `subtensor.get_block_hash(0)` returns the newest block's hash.
        return str(self._subtensor.substrate.get_block_hash(0))

    def subnet(self) -> Subnet | None:
        if (info := self._subtensor.get_metagraph_info(self._netuid)) is None:
            return None
        return Subnet(
            block=info.block,
            hotkeys=list(info.hotkeys),
            coldkeys=list(info.coldkeys),
            permits=list(info.validator_permit),
            last_update=list(info.last_update),
            owner_hotkey=info.owner_hotkey,
            owner_coldkey=info.owner_coldkey,
            tempo=info.tempo,
            rate_limit=info.weights_rate_limit,
            version_key=info.weights_version,
            # The SDK divides both by 65535, although the first is a count.
            min_weights=round(info.min_allowed_weights * U16_MAX),
            max_weight=round(info.max_weights_limit * U16_MAX),
            commit_reveal=info.commit_reveal_weights_enabled,
            reveal_period=info.commit_reveal_period,
        )

    def query(self, item: str, keys: list[int], block: int) -> Any:
        stored = self._subtensor.query_subtensor(item, params=keys, block=block)
        return getattr(stored, "value", stored)

    def send(
        self, signer: Signer, subnet: Subnet, uids: list[int], values: list[int]
    ) -> str | None:
        """`Subtensor.set_weights` is avoided: in 9.9 it resends a refused vector without end."""
        options: dict[str, Any] = {"block_time": self._block_time} if subnet.commit_reveal else {}
        if version() < (10,):
            file = "commit_reveal" if subnet.commit_reveal else "set_weights"
            call = "commit_reveal_v3" if subnet.commit_reveal else "set_weights"
        else:
            file = "weights"
            call = "commit_timelocked_weights" if subnet.commit_reveal else "set_weights"
            options |= {"mechid": 0, "mev_protection": False, "raise_error": True}

        module = importlib.import_module(f"bittensor.core.extrinsics.{file}")
        with _unaltered(module, uids, values):
            success, message = getattr(module, f"{call}_extrinsic")(
                subtensor=self._subtensor,
                wallet=signer,
                netuid=self._netuid,
                uids=uids,
                weights=values,
                version_key=subnet.version_key,
                period=CALL_PERIOD,
                wait_for_inclusion=True,
                wait_for_finalization=False,
                **options,
            )
        return None if success else str(message)


@contextlib.contextmanager
def _unaltered(module: ModuleType, uids: list[int], values: list[int]) -> Iterator[None]:
    """Disables the SDK's normalisation if it would change the vector: it removes zero entries."""
    normalise = getattr(module, _NORMALISE)
    if normalise(uids, values) != (uids, values):
        setattr(module, _NORMALISE, lambda *_: (uids, values))
    try:
        yield
    finally:
        setattr(module, _NORMALISE, normalise)
