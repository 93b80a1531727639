"""Answers with an object."""

import ganglion_sdk


@ganglion_sdk.miner
def double(number: int) -> dict[str, int]:
    return {"value": 2 * number}


ganglion_sdk.serve()
