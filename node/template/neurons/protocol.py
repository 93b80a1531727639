"""What miners and validators share: the request, the commitment and the command line."""

import argparse
import math
import os

import bittensor as bt

# A miner commits this word, a space and its method. Validators ask only miners that did.
VERSION = "route/1"
# Blocks between two looks at the chain.
STEP = 100


class Route(bt.Synapse):
    """Asks for a short round trip through all cities."""

    cities: list[tuple[float, float]]
    # The answer: every index of `cities` once, in the order of the trip.
    order: list[int] | None = None


def length(cities: list[tuple[float, float]], order: list[int]) -> float:
    """The length of the round trip."""
    return sum(math.dist(cities[order[at - 1]], cities[city]) for at, city in enumerate(order))


def configure(parser: argparse.ArgumentParser) -> bt.Config:
    """Reads the command line, with the SDK's usual options, and starts logging."""
    os.environ.setdefault("BT_NO_PARSE_CLI_ARGS", "false")
    parser.add_argument("--netuid", type=int, default=1, help="The subnet.")
    bt.Wallet.add_args(parser)
    bt.Subtensor.add_args(parser)
    bt.Axon.add_args(parser)
    bt.logging.add_args(parser)
    config = bt.Config(parser)
    bt.logging.set_config(config.logging)
    if not (config.logging.debug or config.logging.trace):
        bt.logging.set_info()
    return config
