"""A `Connection` through version 11 of the SDK."""

import asyncio
import importlib
import threading
from collections.abc import Coroutine
from typing import Any

from .sdk import CALL_PERIOD
from .vector import Subnet
from .wallet import Signer

_PALLET = "SubtensorModule"
# Seconds for one request. The SDK would wait without end for a call that no block includes.
_TIMEOUT = 300.0
_CLOSE_TIMEOUT = 2.0
# The timelock's arguments that describe the chain's epochs, and their storage items.
_SCHEDULE = {
    "last_epoch_block": "LastEpochBlock",
    "pending_epoch_at": "PendingEpochAt",
    "subnet_epoch_index": "SubnetEpochIndex",
    "blocks_since_last_step": "BlocksSinceLastStep",
}


class Sdk11:
    """The SDK is asynchronous. Its own thread keeps the socket alive between requests."""

    def __init__(self, url: str, netuid: int, block_time: float) -> None:
        # Unlike `Subtensor`, this class has no default fallback endpoints.
        self._rpc = importlib.import_module("bittensor").RpcSubstrate(url)
        self._netuid = netuid
        self._block_time = block_time
        self._loop = asyncio.new_event_loop()
        threading.Thread(target=self._serve, daemon=True).start()
        try:
            self._wait(self._rpc.connect())
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        try:
            self._wait(self._rpc.close(), _CLOSE_TIMEOUT)
        finally:
            self._loop.call_soon_threadsafe(self._loop.stop)

    def genesis(self) -> str:
        return str(self._wait(self._rpc.block_hash(0)))

    def subnet(self) -> Subnet | None:
        request = self._rpc.runtime_call("SubnetInfoRuntimeApi", "get_metagraph", [self._netuid])
        if (info := self._wait(request)) is None:
            return None
        return Subnet(
            block=info["block"],
            hotkeys=info["hotkeys"],
            coldkeys=info["coldkeys"],
            permits=info["validator_permit"],
            last_update=info["last_update"],
            owner_hotkey=info["owner_hotkey"],
            owner_coldkey=info["owner_coldkey"],
            tempo=info["tempo"],
            rate_limit=info["weights_rate_limit"],
            version_key=info["weights_version"],
            min_weights=info["min_allowed_weights"],
            max_weight=info["max_weights_limit"],
            commit_reveal=info["commit_reveal_weights_enabled"],
            reveal_period=info["commit_reveal_period"],
        )

    def query(self, item: str, keys: list[int], block: int) -> Any:
        block_hash = self._wait(self._rpc.block_hash(block))
        return self._wait(self._rpc.query(_PALLET, item, keys, block_hash))

    def send(
        self, signer: Signer, subnet: Subnet, uids: list[int], values: list[int]
    ) -> str | None:
        """The intent `SetWeights` is avoided: it removes zero entries, and clips weights."""
        if subnet.commit_reveal:
            function = "commit_timelocked_mechanism_weights"
            params = self._timelock(signer, subnet, uids, values)
        else:
            function = "set_mechanism_weights"
            params = {"dests": uids, "weights": values, "version_key": subnet.version_key}
        params = {"netuid": self._netuid, "mecid": 0, **params}
        call = self._wait(self._rpc.compose((_PALLET, function, params)))
        # The SDK counts nonces itself, but the validator's own code signs with this hotkey too.
        self._rpc.raw.clear_nonce_cache_for_account(signer.address)
        result = self._wait(
            self._rpc.submit(call, signer.hotkey, period=CALL_PERIOD, wait_for_finalization=False)
        )
        if result.success:
            return None
        return f"{getattr(result.error, 'name', None) or 'refused'}: {result.message}"

    def _timelock(
        self, signer: Signer, subnet: Subnet, uids: list[int], values: list[int]
    ) -> dict[str, Any]:
        block = self._wait(self._rpc.block_number())
        schedule = {
            name: self.query(item, [self._netuid], block) or 0 for name, item in _SCHEDULE.items()
        }
        commit, reveal_round = importlib.import_module("bittensor_core").get_encrypted_commit_v2(
            uids=uids,
            weights=values,
            version_key=subnet.version_key,
            tempo=subnet.tempo,
            current_block=block,
            subnet_reveal_period_epochs=subnet.reveal_period,
            block_time=self._block_time,
            hotkey=bytes(signer.hotkey.public_key),
            **schedule,
        )
        version = importlib.import_module("bittensor.intents.weights").DEFAULT_COMMIT_REVEAL_VERSION
        return {"commit": commit, "reveal_round": reveal_round, "commit_reveal_version": version}

    def _wait(self, request: Coroutine[Any, Any, Any], timeout: float = _TIMEOUT) -> Any:
        return asyncio.run_coroutine_threadsafe(request, self._loop).result(timeout)

    def _serve(self) -> None:
        self._loop.run_forever()
        if tasks := asyncio.all_tasks(self._loop):
            for task in tasks:
                task.cancel()
            self._loop.run_until_complete(asyncio.wait(tasks, timeout=_CLOSE_TIMEOUT))
        self._loop.close()
