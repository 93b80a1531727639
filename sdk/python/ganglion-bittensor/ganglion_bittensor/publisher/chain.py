"""Reads a subnet and sets weights through the official SDK, version 9.9 or 10."""

import contextlib
import importlib
from collections.abc import Iterator
from types import ModuleType
from typing import Any
from urllib.parse import urlsplit

from .problems import Misconfigured, Problem, explain
from .vector import U16_MAX, Subnet, Vector
from .wallet import Signer

# Blocks for which a signed call stays valid, so that a delayed one cannot land much later.
_CALL_PERIOD = 16
_NORMALISE = "convert_and_normalize_weights_and_uids"


class Chain:
    """A connection that is opened on first use, and again after any failure."""

    def __init__(self, url: str, netuid: int, block_time: float) -> None:
        self._sdk: Any = importlib.import_module("bittensor")
        self._url = url
        self._netuid = netuid
        self._block_time = block_time
        self._subtensor: Any = None
        parts = urlsplit(url)
        #: The URL without its user, path and query, where providers put API keys.
        self.name = f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}"
        private = (url, parts.path.strip("/"), parts.query, parts.password, parts.username)
        self._private = [text for text in private if text and len(text) > 3 and text != self.name]

    def close(self) -> None:
        subtensor, self._subtensor = self._subtensor, None
        if subtensor is not None:
            with contextlib.suppress(Exception):
                subtensor.close()

    def read(self, genesis: str) -> Subnet:
        """The subnet at the newest block. Refuses a chain with another genesis hash."""
        with self._connection() as subtensor:
            # In 9.9, `subtensor.get_block_hash(0)` returns the newest block's hash.
            found = str(subtensor.substrate.get_block_hash(0)).removeprefix("0x").lower()
            if found != genesis:
                raise Misconfigured(
                    "wrong-chain",
                    f"{self.name} has the genesis hash 0x{found[:64]}, but the subnet follows "
                    f"the chain 0x{genesis}. Check --rpc",
                )
            info = subtensor.get_metagraph_info(self._netuid)
            if info is None:
                raise Problem(
                    "no-subnet",
                    f"{self.name} has no subnet {self._netuid}. Check that this chain node is "
                    "synchronised, and that the subnet is still registered",
                )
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

    def weights(self, uid: int, block: int) -> dict[int, int]:
        """The weights that the chain stores for the validator `uid`."""
        with self._connection() as subtensor:
            row = subtensor.query_subtensor("Weights", params=[self._netuid, uid], block=block)
            return {int(to): int(value) for to, value in getattr(row, "value", row) or ()}

    def send(self, signer: Signer, subnet: Subnet, vector: Vector) -> None:
        """Sets or commits the vector, once, and waits for its inclusion in a block.

        `Subtensor.set_weights` is avoided: in 9.9 it resends a refused vector without end.
        """
        uids = [entry.uid for entry in vector.entries]
        values = [entry.value for entry in vector.entries]
        options: dict[str, Any] = {"block_time": self._block_time} if subnet.commit_reveal else {}
        if self._sdk.__version__.startswith("9."):
            file = "commit_reveal" if subnet.commit_reveal else "set_weights"
            call = "commit_reveal_v3" if subnet.commit_reveal else "set_weights"
        else:
            file = "weights"
            call = "commit_timelocked_weights" if subnet.commit_reveal else "set_weights"
            options |= {"mechid": 0, "mev_protection": False, "raise_error": True}

        with self._connection() as subtensor:
            module = importlib.import_module(f"bittensor.core.extrinsics.{file}")
            with _unaltered(module, uids, values):
                success, message = getattr(module, f"{call}_extrinsic")(
                    subtensor=subtensor,
                    wallet=signer,
                    netuid=self._netuid,
                    uids=uids,
                    weights=values,
                    version_key=subnet.version_key,
                    period=_CALL_PERIOD,
                    wait_for_inclusion=True,
                    wait_for_finalization=False,
                    **options,
                )
            if not success:
                raise self._explain(str(message))

    @contextlib.contextmanager
    def _connection(self) -> Iterator[Any]:
        try:
            if self._subtensor is None:
                # Without a configuration, the SDK would parse this process's arguments.
                self._subtensor = self._sdk.Subtensor(network=self._url, config=self._sdk.Config())
            yield self._subtensor
        except Problem:
            self.close()
            raise
        except Exception as error:
            self.close()
            raise self._explain(f"{type(error).__name__}: {error}") from None

    def _explain(self, failure: str) -> Problem:
        for text in self._private:
            failure = failure.replace(text, "...")
        return explain(failure, self.name)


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
