"""Corrects the reads in which SDKs 9 and 10 assume something that holds only on subtensor."""

import asyncio
import functools
import inspect
import time
from itertools import repeat
from numbers import Integral
from typing import Any

from async_substrate_interface import AsyncSubstrateInterface, SubstrateInterface
from bittensor import AxonInfo
from bittensor.core import async_subtensor, subtensor
from bittensor.core.metagraph import AsyncMetagraph, Metagraph
from bittensor.utils import is_valid_ss58_address

from ._clients import LOOKUPS, NETWORK
from ._failures import translated
from ._patch import Arguments, Method, Shim, around, before, done, within
from ._report import differs, used, warn

# The stock miner syncs in a loop that only a chain's latency slows down.
SYNC_SECONDS = 0.5
_POLL_SECONDS = 0.1
_U16_MAX = 65535
# The endpoint's account for a vacant uid, and the SDK's address of a null neuron.
_NOBODY = "5HrN7fHLXWcFiXPwwtq2EkSGns9eMt5P7SpeTPewumZy6ftb"
_VACANT = "0" * 48
# The node applies these rules, so the endpoint's storage hides them from the SDK's `set_weights`.
# By storage item: the SDK's field, and the name in `system_properties`.
_HIDDEN = {
    "WeightsSetRateLimit": ("weights_rate_limit", "weightsRateLimit"),
    "CommitRevealWeightsEnabled": ("commit_reveal_weights_enabled", "commitReveal"),
}


def pace_metagraphs(url: str) -> None:
    synced_at = -SYNC_SECONDS

    async def sync(original: Method, arguments: Arguments) -> None:
        nonlocal synced_at
        now = time.monotonic()
        start = synced_at = max(now, synced_at + SYNC_SECONDS)
        await _sleep(original, start - now)
        await done(original(**arguments))
        # `Metagraph.save` names its directory after the network, and must not mix with finney's.
        arguments["self"].network, arguments["self"].chain_endpoint = NETWORK, url

    for cls in (Metagraph, AsyncMetagraph):
        around(cls, "sync", sync)
        within(cls, "sync", functools.partial(translated, "Metagraph.sync"))


def accept_loose_parameters() -> None:
    """Accepts a vacant uid's key, and a netuid as text or as one of NumPy's integers."""

    def restore(value: Any) -> Any:
        if type(value) is list:
            return [restore(one) for one in value]
        if isinstance(value, str) and value == _VACANT:
            return _NOBODY
        is_number = isinstance(value, str) and len(value) <= 5 and value.isdecimal()
        if is_number or (isinstance(value, Integral) and not isinstance(value, int)):
            differs(f"a number of type {type(value).__name__} can fail in the SDK's queries")
            return int(value)
        return value

    for cls in (SubstrateInterface, AsyncSubstrateInterface):
        for name in LOOKUPS:
            before(cls, name, lambda given: given.update(params=restore(given["params"])))


def decode_long_commitments() -> None:
    subtensor.decode_metadata = async_subtensor.decode_metadata = _decode


def _decode(commitment: Any) -> str:
    """The SDK fails on a `BigRaw` field, and version 9.9 also on anybody's binary data."""
    value, kind = commitment["info"]["fields"], ""
    # Each version's codec nests the first field differently.
    while value and not isinstance(value, str | int):
        if isinstance(value, dict):
            kind, value = next(iter(value.items()))
            if kind == "BigRaw":
                differs("reading a BigRaw commitment fails in the SDK")
        elif isinstance(value[0], int):
            return bytes(value).decode(errors="ignore")
        else:
            value = value[0]
    if not (kind and isinstance(value, str)):
        return ""
    return value if kind == "BigRaw" else bytes.fromhex(value[2:]).decode(errors="ignore")


async def _sleep(method: Method, seconds: float) -> None:
    await done((asyncio.sleep if inspect.iscoroutinefunction(method) else time.sleep)(seconds))


async def _block(arguments: Arguments) -> int:
    """Returns the block that a call asks for."""
    if arguments.get("block") is not None:
        return int(arguments["block"])
    return int(
        await done(arguments["self"].substrate.get_block_number(arguments.get("block_hash")))
    )


async def _wait_for_block(original: Method, arguments: Arguments) -> bool:
    """The SDK decodes every header, however fast they come, and gives up if blocks stop."""
    now = await done(arguments["self"].get_current_block())
    target = now + 1 if arguments["block"] is None else arguments["block"]
    while now < target:
        await _sleep(original, _POLL_SECONDS)
        now = await done(arguments["self"].get_current_block())
    return True


async def _determine_block_hash(original: Method, arguments: Arguments) -> Any:
    """For a future block the SDK would read the current state, and cache that it has no hash."""
    client = arguments["self"]
    if arguments["block"] is not None:
        if not isinstance(arguments["block"], Integral):
            differs("a block number that is not an integer can fail in the SDK")
        block = arguments["block"] = int(arguments["block"])  # `Metagraph.block` is an array.
        if block > vars(client).get("_ganglion_block", 0):
            now = client._ganglion_block = await done(client.get_current_block())
            if block > now:
                warn(f"a read of a future block ({block}) was refused")
                raise ValueError(f"block {block} is in the future: the current block is {now}")
    return await done(original(**arguments))


async def _blocks_until_next_epoch(_: Method, arguments: Arguments) -> Any:
    """Versions before 10.5 compute this for epochs of `tempo + 1` blocks."""
    block = await _block(arguments)
    tempo = await done(arguments["self"].tempo(arguments["netuid"], block=block))
    return tempo and tempo - block % tempo


async def _next_epoch_start_block(original: Method, arguments: Arguments) -> Any:
    block = await _block(arguments)
    left = await _blocks_until_next_epoch(original, arguments | {"block": block})
    return left and block + left


async def _commitment(_: Method, arguments: Arguments) -> str:
    """The SDK syncs a metagraph for each uid, which would count as the one that the neuron read."""
    query, netuid = arguments["self"].query_module, arguments["netuid"]
    block = await _block(arguments)
    key = await done(
        query("SubtensorModule", "Keys", params=[netuid, _uid(arguments["uid"])], block=block)
    )
    params = [netuid, getattr(key, "value", key)]
    found = await done(query("Commitments", "CommitmentOf", params=params, block=block))
    found = getattr(found, "value", found)
    return _decode(found) if found else ""


async def _by_hotkey(original: Method, arguments: Arguments) -> Any:
    """A caller chooses its hotkey, and one that is not an address is merely unknown."""
    key = arguments["hotkey_ss58"]
    if key is None or (isinstance(key, str) and key[:2] != "0x" and not is_valid_ss58_address(key)):
        differs(f"{original.__name__} fails in the SDK with a hotkey that is not an address")
        arguments["hotkey_ss58"] = _NOBODY
    return await done(original(**arguments))


async def _commitment_metadata(original: Method, arguments: Arguments) -> Any:
    found = await _by_hotkey(original, arguments)
    for field in found["info"]["fields"] if found else []:
        if isinstance(field, dict) and isinstance(field.get("BigRaw"), str):
            # Binary data is hexadecimal already, and only the stored bytes tell it from such text.
            params, block = [arguments["netuid"], arguments["hotkey_ss58"]], await _block(arguments)
            query = arguments["self"].query_module
            stored = await done(query("Commitments", "CommitmentOf", params=params, block=block))
            if (text := field["BigRaw"].encode()) in stored.data.data:
                differs("get_commitment_metadata gives BigRaw as text in the SDK")
                field["BigRaw"] = f"0x{text.hex()}"
    return found


def _uid(value: Any) -> int:
    """Accepts NumPy's integers. One that cannot be encoded becomes a uid that nobody has."""
    if 0 <= int(value) <= _U16_MAX:
        return int(value)
    differs("a uid outside 0 to 65535 fails in the SDK")
    return _U16_MAX


async def _neurons(original: Method, arguments: Arguments) -> Any:
    if arguments.get("uid") is not None:
        arguments["uid"] = _uid(arguments["uid"])
    result = await done(original(**arguments))
    for one in result if isinstance(result, list) else [result]:
        if one.hotkey == _NOBODY:
            one.hotkey = one.coldkey = one.axon_info.hotkey = one.axon_info.coldkey = _VACANT
            warn("the metagraph has a vacant uid, which subtensor never has")
            one.is_null, one.stake_dict = True, {}
    return result


async def _properties(arguments: Arguments) -> Any:
    return (await done(arguments["self"].substrate.rpc_request("system_properties", [])))["result"]


async def _hyperparameter(original: Method, arguments: Arguments) -> Any:
    value = await done(original(**arguments))
    if value is None or arguments["param_name"] not in _HIDDEN:
        return value
    field, name = _HIDDEN[arguments["param_name"]]
    value = (await _properties(arguments))[name]
    used(field, value)
    return value


async def _hyperparameters(original: Method, arguments: Arguments) -> Any:
    result, properties = await done(original(**arguments)), await _properties(arguments)
    for field, name in _HIDDEN.values():
        if getattr(result, field, None) is not None:
            setattr(result, field, properties[name])
    return result


class _Axon(dict[str, Any]):
    """`MetagraphInfo.axons` is declared to hold `AxonInfo`, but the SDK puts dictionaries there."""

    def __init__(self, fields: dict[str, Any], hotkey: str, coldkey: str) -> None:
        super().__init__(fields)
        self._info = AxonInfo.from_dict(fields | {"hotkey": hotkey, "coldkey": coldkey})

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):  # Copying and pickling probe for these.
            raise AttributeError(name)
        value = getattr(self._info, name)
        differs("MetagraphInfo.axons has dictionaries in the SDK, without attributes")
        return value


async def _metagraph_info(original: Method, arguments: Arguments) -> Any:
    info = await _hyperparameters(original, arguments)
    for field in ("hotkeys", "coldkeys"):
        if keys := getattr(info, field, None):
            setattr(info, field, [_VACANT if key == _NOBODY else key for key in keys])
    if info and info.axons:
        owners = info.hotkeys or repeat(""), info.coldkeys or repeat("")
        info.axons = list(map(_Axon, info.axons, *owners))
    if hasattr(info, "commitments") and arguments.get("selected_indices") is None:
        info.commitments = info.commitments or ()
    return info


_BY_HOTKEY = (
    "does_hotkey_exist",
    "get_hotkey_owner",
    "get_hotkey_stake",
    "get_netuids_for_hotkey",
    "get_neuron_for_pubkey_and_subnet",
    "get_stake_for_hotkey",
    "get_uid_for_hotkey_on_subnet",
)
SHIMS: dict[str, Shim] = {
    **dict.fromkeys(_BY_HOTKEY, _by_hotkey),
    "wait_for_block": _wait_for_block,
    "determine_block_hash": _determine_block_hash,
    "blocks_until_next_epoch": _blocks_until_next_epoch,
    "get_next_epoch_start_block": _next_epoch_start_block,
    "get_commitment": _commitment,
    "get_commitment_metadata": _commitment_metadata,
    "get_hyperparameter": _hyperparameter,
    "get_subnet_hyperparameters": _hyperparameters,
    "get_metagraph_info": _metagraph_info,
    **dict.fromkeys(["neurons", "neurons_lite", "neuron_for_uid"], _neurons),
}
