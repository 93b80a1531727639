"""Checks the arguments of `set_weights`, and posts a vector to the node."""

import math
from typing import Any

from ._node import Node
from ._text import log
from .errors import Rejected


def entries(uids: Any, weights: Any, n: int) -> dict[int, float]:
    """Returns the weights by uid, from lists, arrays or tensors, for a metagraph of `n` uids."""
    try:
        numbers = [float(uid) for uid in uids]
        values = [float(weight) for weight in weights]
    except (TypeError, ValueError, OverflowError):
        raise Rejected("invalid weights: expected two flat sequences of numbers") from None
    if len(numbers) != len(values):
        raise Rejected(f"invalid weights: {len(numbers)} uids, but {len(values)} values")
    vector: dict[int, float] = {}
    for uid, value in zip(numbers, values, strict=True):
        if not (uid.is_integer() and 0 <= uid < 1 << 16):
            raise Rejected(f"invalid weights: {uid:g} is not a uid")
        if uid in vector:
            raise Rejected(f"invalid weights: uid {uid:g} appears twice")
        if not math.isfinite(value) or value < 0:
            raise Rejected(
                f"invalid weights: uid {uid:g} has {value}; expected a finite number of at least 0"
            )
        if uid < n:
            vector[int(uid)] = value
        elif value > 0:
            raise Rejected(f"invalid weights: uid {uid:g} is not in the metagraph of {n} uids")
    return vector


def post(node: Node, body: dict[str, Any], own_uid: int) -> str:
    """Posts a vector, and says what the node took."""
    taken = node.post("/v1/weights", body)
    for one in taken["dropped"]:
        hint = f". To burn through it, set payout.burn_uid = {own_uid}" * (one["uid"] == own_uid)
        log(f"set_weights: dropped the weight of uid {one['uid']}: {one['reason']}{hint}")
    return f"The node publishes {len(taken['entries'])} weights from epoch {taken['from_epoch']}."
