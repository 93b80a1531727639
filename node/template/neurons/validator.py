"""A Bittensor validator that pays miners for short round trips. Put your task in `evaluate`."""

import argparse
import asyncio
import random

import bittensor as bt
from protocol import STEP, VERSION, Route, configure, length

CITIES = 40
TASKS = 4
# A trip that is 10 % longer than the best one scores about half as much.
SHARPNESS = 7


async def evaluate(dendrite: bt.Dendrite, axons: list[bt.AxonInfo]) -> list[float]:
    """Sends one task to all axons, and scores each answer against the shortest."""
    cities = [(random.random(), random.random()) for _ in range(CITIES)]
    replies = await dendrite(list(axons), Route(cities=cities), timeout=5, deserialize=False)
    for axon, reply in zip(axons, replies, strict=True):
        if not reply.is_success:
            bt.logging.warning(f"{axon.hotkey} did not answer: {reply.dendrite.status_message}")
    orders = [reply.order or [] for reply in replies]
    lengths = [length(cities, one) if sorted(one) == list(range(CITIES)) else 0 for one in orders]
    best = min(filter(None, lengths), default=0)
    return [(best / one) ** SHARPNESS if one else 0.0 for one in lengths]


async def score(
    dendrite: bt.Dendrite, metagraph: bt.Metagraph, commitments: dict[str, str]
) -> dict[int, float]:
    """The mean score of every uid that serves an axon and has committed to this protocol."""
    promised = [commitments.get(hotkey, "") for hotkey in metagraph.hotkeys]
    uids = [
        uid
        for uid, axon in enumerate(metagraph.axons)
        if axon.is_serving and promised[uid].startswith(f"{VERSION} ")
    ]
    axons = [metagraph.axons[uid] for uid in uids]
    results = [await evaluate(dendrite, axons) for _ in range(TASKS)]
    # Axons close idle connections, and the dendrite would remember every request.
    await dendrite.aclose_session()
    dendrite.synapse_history.clear()
    scores = {uid: sum(one[at] for one in results) / TASKS for at, uid in enumerate(uids)}
    for uid, value in scores.items():
        bt.logging.info(f"uid {uid} committed {promised[uid]!r} and scores {value:.3f}")
    return scores


async def main() -> None:
    config = configure(argparse.ArgumentParser(description=__doc__))
    wallet, netuid = bt.Wallet(config=config), config.netuid
    subtensor = bt.Subtensor(config=config)
    uid = subtensor.get_uid_for_hotkey_on_subnet(wallet.hotkey.ss58_address, netuid)
    if uid is None:
        raise SystemExit(f"{wallet.hotkey.ss58_address} is not registered")
    dendrite = bt.Dendrite(wallet)
    bt.logging.info(f"validating as uid {uid}")
    while True:
        waited = subtensor.blocks_since_last_update(netuid, uid) or 0
        if waited >= (subtensor.weights_rate_limit(netuid) or 0):
            metagraph = subtensor.metagraph(netuid)
            scores = await score(dendrite, metagraph, subtensor.get_all_commitments(netuid))
            if any(scores.values()):
                done = subtensor.set_weights(wallet, netuid, list(scores), list(scores.values()))
                bt.logging.info("set weights" if done.success else f"no weights: {done.message}")
        subtensor.wait_for_block(subtensor.block + STEP)


if __name__ == "__main__":
    asyncio.run(main())
