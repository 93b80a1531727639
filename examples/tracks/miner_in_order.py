"""A baseline for either track: takes the cities or items in the order given."""

from typing import Any

import ganglion_sdk


@ganglion_sdk.miner
def solve(task: dict[str, Any], ctx: ganglion_sdk.Context) -> list[int]:
    if ctx.track == "tour":
        return list(range(len(task["cities"])))

    bins, number, load = [], 0, 0
    for item in task["items"]:
        if load + item > task["capacity"]:
            number, load = number + 1, 0
        load += item
        bins.append(number)
    return bins


if __name__ == "__main__":
    ganglion_sdk.serve(task="logistics")
