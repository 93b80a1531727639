"""A miner outside the package, which no upgrade changes."""

import ganglion_sdk


@ganglion_sdk.miner
def double(number: int) -> int:
    return number + number


ganglion_sdk.serve()
