"""A Bittensor miner that plans round trips. Put your model in `plan`."""

import argparse
import itertools
import math
from typing import Tuple  # noqa: UP035 - Axon.attach does not accept the built-in tuple

import bittensor as bt
from protocol import STEP, VERSION, Route, configure


def plan(cities: list[tuple[float, float]], method: str) -> list[int]:
    """Always goes to the nearest city; "2-opt" then reverses parts of the trip while that helps."""

    def distance(one: int, other: int) -> float:
        return math.dist(cities[one], cities[other])

    if method == "none":
        return list(range(len(cities)))
    order: list[int] = []
    left = set(range(len(cities)))
    while left:
        order.append(min(left, key=lambda city: distance(order[-1], city) if order else city))
        left.remove(order[-1])
    improving = method == "2-opt"
    while improving:
        improving = False
        for start, end in itertools.combinations(range(1, len(order)), 2):
            a, b, c, d = order[start - 1], order[start], order[end], order[(end + 1) % len(order)]
            if distance(a, c) + distance(b, d) < distance(a, b) + distance(c, d) - 1e-9:
                order[start : end + 1] = reversed(order[start : end + 1])
                improving = True
    return order


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--method", choices=["none", "nearest", "2-opt"], default="2-opt")
    config = configure(parser)
    wallet = bt.Wallet(config=config)
    subtensor = bt.Subtensor(config=config)
    metagraph = subtensor.metagraph(config.netuid)
    if wallet.hotkey.ss58_address not in metagraph.hotkeys:
        raise SystemExit(f"{wallet.hotkey.ss58_address} is not registered")

    def forward(synapse: Route) -> Route:
        synapse.order = plan(synapse.cities, config.method)
        return synapse

    def blacklist(synapse: Route) -> Tuple[bool, str]:  # noqa: UP006
        caller = synapse.dendrite.hotkey if synapse.dendrite else None
        if caller not in metagraph.hotkeys:
            return True, "not in the metagraph"
        if not metagraph.validator_permit[metagraph.hotkeys.index(caller)]:
            return True, "not a validator"
        return False, "a validator"

    axon = bt.Axon(wallet=wallet, config=config)
    axon.attach(forward_fn=forward, blacklist_fn=blacklist).start()
    subtensor.serve_axon(config.netuid, axon, raise_error=True)
    subtensor.set_commitment(wallet, config.netuid, f"{VERSION} {config.method}", raise_error=True)
    bt.logging.info(f"serving {config.method} at {axon.external_ip}:{axon.external_port}")
    while True:
        subtensor.wait_for_block(subtensor.block + STEP)
        metagraph = subtensor.metagraph(config.netuid)


if __name__ == "__main__":
    main()
