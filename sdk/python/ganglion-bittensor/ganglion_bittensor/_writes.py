"""Signs the extrinsics of `set_weights`, `serve_axon` and `set_commitment` for SDKs 9 and 10.

The SDK's own versions hide the cause of a failure, and cannot encode a commitment that is long or
not ASCII. Version 9.9 also repeats refused weights forever.
"""

import functools
import ipaddress
from collections.abc import Awaitable, Callable
from typing import Any

from async_substrate_interface.errors import SubstrateRequestException
from bittensor.core import settings

from . import _weights
from ._patch import Arguments, Method, Shim, done
from ._report import differs, warn
from ._sdk import respond
from ._text import printable
from .errors import NodeError, Rejected, UnsupportedCall

_U16_MAX = 65535
_RAW_BYTES_MAX = 128
_COMMITMENT_BYTES_MAX = 512
_ATTEMPTS_MAX = 16
_LIFETIME_BLOCKS = 128
# Substrate's protocol has only this text for a nonce that was used.
_STALE = "Transaction is outdated"


async def _set_weights(arguments: Arguments) -> str:
    if arguments.get("mechid"):
        raise UnsupportedCall(f"mechid={arguments['mechid']}", "there is only mechanism 0")
    # The endpoint checks the uids, because the metagraph may have shrunk since it was read.
    entries = _weights.entries(arguments["uids"], arguments["weights"], _U16_MAX + 1)
    vector = {uid: value for uid, value in entries.items() if value}
    largest = max(vector.values(), default=1)
    values = [round(value / largest * _U16_MAX) for value in vector.values()]
    params = {"dests": list(vector), "weights": values, "version_key": 0}
    # The endpoint answers once the node has stored them.
    await _submit(arguments, "SubtensorModule", "set_weights", params, wait=False)
    return "The node publishes the weights."


async def _serve_axon(arguments: Arguments) -> str:
    if arguments["certificate"] is not None:
        raise UnsupportedCall("serve_axon(certificate=...)")
    axon = arguments["axon"]
    try:
        ip, port = ipaddress.ip_address(str(axon.external_ip)), int(axon.external_port)
        if not 0 < port <= _U16_MAX:
            raise ValueError("expected a port from 1 to 65535")
    except ValueError as error:
        raise Rejected(
            f"invalid axon address: {error}. Set --axon.external_ip and --axon.external_port"
        ) from None
    params = {
        "version": settings.version_as_int,
        "protocol": 4,
        "placeholder1": 0,
        "placeholder2": 0,
    }
    params |= {"ip": int(ip), "ip_type": ip.version, "port": port}
    wait = _waits(arguments)
    await _submit(
        arguments | {"wallet": axon.wallet}, "SubtensorModule", "serve_axon", params, wait
    )
    return "The axon was sent."


async def _set_commitment(arguments: Arguments) -> str:
    try:
        data = arguments["data"].encode()
    except UnicodeError:
        raise Rejected("invalid commitment: expected valid Unicode text") from None
    if len(data) > _COMMITMENT_BYTES_MAX or 0 in data:
        raise Rejected(
            f"invalid commitment: expected at most {_COMMITMENT_BYTES_MAX} bytes and no NUL"
        )
    if len(data) > _RAW_BYTES_MAX:
        differs(f"set_commitment fails in the SDK with more than {_RAW_BYTES_MAX} bytes")
    if not data.isascii():
        differs("set_commitment fails in the SDK with text that is not ASCII")
    field = {f"Raw{len(data)}" if len(data) <= _RAW_BYTES_MAX else "BigRaw": data}
    params = {"info": {"fields": [[field]]}}
    await _submit(arguments, "Commitments", "set_commitment", params, _waits(arguments))
    return "The commitment was sent."


def _waits(arguments: Arguments) -> bool:
    return any(arguments.get(f"wait_for_{stage}", True) for stage in ("inclusion", "finalization"))


async def _submit(arguments: Arguments, pallet: str, name: str, params: Any, wait: bool) -> None:
    client, key = arguments["self"].substrate, arguments["wallet"].hotkey
    call = await done(
        client.compose_call(pallet, name, {"netuid": int(arguments["netuid"]), **params})
    )
    # Only an extrinsic that nobody waits for is refused with a reason. The second changes nothing.
    await _send(client, call, key, wait=False)
    if wait:
        receipt = await _send(client, call, key, wait=True)
        if not await done(receipt.is_success):
            raise Rejected((await done(receipt.error_message))["name"])


async def _send(client: Any, call: Any, key: Any, wait: bool) -> Any:
    for _ in range(_ATTEMPTS_MAX):
        # The client's cache misses what other threads and processes send, and this extrinsic.
        getattr(client, "_nonces", {}).clear()
        nonce = (await done(client.rpc_request("account_nextIndex", [key.ss58_address])))["result"]
        era = {"period": _LIFETIME_BLOCKS}
        extrinsic = await done(client.create_signed_extrinsic(call, key, era=era, nonce=nonce))
        try:
            return await done(client.submit_extrinsic(extrinsic, wait_for_inclusion=wait))
        except Rejected as error:
            if not str(error).startswith(_STALE):
                raise
        except (NodeError, UnsupportedCall):
            raise
        except SubstrateRequestException as error:  # For example, the record was never certified.
            raise NodeError(f"{printable(error)}; check `ganglion status`") from None
    raise Rejected("other processes keep using this hotkey's nonces: try again")


async def _shim(
    change: Callable[[Arguments], Awaitable[str]], original: Method, arguments: Arguments
) -> Any:
    async def reported() -> str:
        try:
            return await change(arguments)
        except (Rejected, UnsupportedCall) as error:
            # The endpoint reports its own refusals.
            if not isinstance(error, SubstrateRequestException):
                warn(f"{original.__name__} was refused: {error}")
            raise

    return await respond(original.__name__, arguments, reported())


SHIMS: dict[str, Shim] = {
    "set_weights": functools.partial(_shim, _set_weights),
    "serve_axon": functools.partial(_shim, _serve_axon),
    **dict.fromkeys(["set_commitment", "commit"], functools.partial(_shim, _set_commitment)),
}
