"""Answers with a number."""

import ganglion_sdk


@ganglion_sdk.miner
def double(number: int) -> int:
    return 2 * number


ganglion_sdk.serve()
