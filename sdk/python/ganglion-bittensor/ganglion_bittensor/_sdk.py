"""The classes of SDKs 9 and 10, and how each version reports a change."""

from collections.abc import Awaitable
from typing import Any

import bittensor

from ._patch import Arguments
from ._text import log
from .errors import NodeError, Rejected

CLASSES: tuple[Any, ...] = (bittensor.Subtensor, bittensor.AsyncSubtensor)
HAS_RESPONSES = int(bittensor.__version__.split(".")[0]) >= 10


async def respond(name: str, arguments: Arguments, change: Awaitable[str]) -> Any:
    """Makes a change, and reports the outcome as this version's extrinsic `name` does."""
    failure = None
    try:
        message = await change
    except (Rejected, NodeError) as error:
        if arguments.get("raise_error"):
            raise
        # Most callers ignore the result of `serve_axon`, and version 9 has no room for a reason.
        log(f"{name} failed: {error}")
        failure, message = error, str(error)
    if HAS_RESPONSES:
        response = bittensor.core.types.ExtrinsicResponse
        return response(failure is None, message, extrinsic_function=name, error=failure)
    return (failure is None, message) if name == "set_weights" else failure is None
