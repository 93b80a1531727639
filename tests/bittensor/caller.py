"""Calls every axon of a testnet as a validator and as an outsider, and writes the outcomes as JSON.

check.py runs this through the launcher, which keeps the Dendrite from looking up its address.
Usage: caller.py WALLETS VALIDATOR AXONS OUTPUT
"""

import asyncio
import json
import sys
from pathlib import Path

import bittensor as bt


class Route(bt.Synapse):
    """The request of the project that `ganglion create --bittensor` writes."""

    cities: list[tuple[float, float]]
    order: list[int] | None = None


async def call(key: bt.Keypair, axons: list[bt.AxonInfo]) -> list[dict[str, object]]:
    request = Route(cities=[(0, 0), (1, 1), (0, 1)])
    async with bt.Dendrite(key) as dendrite:
        replies = await dendrite(axons, request, timeout=600, deserialize=False)
    return [{"status": reply.dendrite.status_code, "order": reply.order} for reply in replies]


def main() -> None:
    wallets, validator, count, output = sys.argv[1:]
    subtensor = bt.Subtensor()
    while len(axons := [one for one in subtensor.metagraph(1).axons if one.is_serving]) < int(
        count
    ):
        subtensor.wait_for_block(subtensor.block + 100)
    while len(subtensor.get_all_commitments(1)) < int(count):
        subtensor.wait_for_block(subtensor.block + 100)
    if any(axon.ip != "127.0.0.1" for axon in axons):
        sys.exit(f"an axon is not on loopback: {axons}")
    outsider = bt.Wallet(name="outsider", path=str(Path(output).with_name("wallets")))
    outsider.create_new_hotkey(use_password=False, suppress=True)
    keys = {
        "validator": bt.Wallet(name=validator, path=wallets).hotkey,
        "outsider": outsider.hotkey,
    }
    outcomes = {name: asyncio.run(call(key, axons)) for name, key in keys.items()}
    Path(output).write_text(json.dumps(outcomes))


if __name__ == "__main__":
    main()
