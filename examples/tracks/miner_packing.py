"""A specialist for the track `packing`: puts each item, largest first, in the first bin it fits."""

from typing import Any

import ganglion_sdk


@ganglion_sdk.miner
def pack(task: dict[str, Any]) -> list[int]:
    items = task["items"]
    if any(item > task["capacity"] for item in items):
        raise ValueError("an item is larger than a bin")

    free = [task["capacity"]] * len(items)
    bins = [0] * len(items)
    for at in sorted(range(len(items)), key=lambda at: -items[at]):
        bins[at] = next(number for number, space in enumerate(free) if space >= items[at])
        free[bins[at]] -= items[at]
    return bins


if __name__ == "__main__":
    ganglion_sdk.serve(task="logistics")
