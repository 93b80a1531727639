"""Answers correctly, or with its argument if it has one."""

import sys

import ganglion_sdk


@ganglion_sdk.miner
def double(number: int) -> object:
    return sys.argv[1] if sys.argv[1:] else 2 * number


ganglion_sdk.serve()
