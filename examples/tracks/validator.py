"""Draws and scores the tasks of both tracks. `ctx.track` says which one a call is for."""

import math
from random import Random
from typing import Any

import ganglion_sdk
from ganglion_sdk import Context, Score

Task = dict[str, Any]


def draw_cities(rng: Random, size: int) -> Task:
    return {"cities": [divmod(cell, 1000) for cell in rng.sample(range(1000 * 1000), size)]}


def spanning_tree_length(cities: list[list[int]]) -> float:
    distances = {at: math.dist(cities[0], city) for at, city in enumerate(cities)}
    length = 0.0
    while distances:
        nearest = min(distances, key=distances.__getitem__)
        length += distances.pop(nearest)
        for at in distances:
            distances[at] = min(distances[at], math.dist(cities[nearest], cities[at]))
    return length


def score_tour(order: list[int], task: Task) -> Score:
    """No tour is shorter than the minimum spanning tree."""
    cities = task["cities"]
    if sorted(order) != list(range(len(cities))):
        return Score(0, reason="the tour must visit each city once")

    length = sum(math.dist(cities[order[at - 1]], cities[order[at]]) for at in range(len(order)))
    return Score(spanning_tree_length(cities) / length)


def draw_items(rng: Random, size: int) -> Task:
    return {"capacity": 100, "items": [rng.randint(10, 70) for _ in range(size)]}


def score_packing(bins: list[int], task: Task) -> Score:
    """The score is how full the used bins are."""
    items, capacity = task["items"], task["capacity"]
    if len(bins) != len(items):
        return Score(0, reason="each item needs one bin")

    loads = dict.fromkeys(bins, 0)
    for number, item in zip(bins, items, strict=True):
        loads[number] += item
    if max(loads.values()) > capacity:
        return Score(0, reason="a bin is overfull")
    return Score(sum(items) / (capacity * len(loads)))


@ganglion_sdk.make_task
def make_task(rng: Random, ctx: Context) -> tuple[Task, Task]:
    """An answer is checked against its input, so that is also the secret."""
    draw = {"tour": draw_cities, "packing": draw_items}[str(ctx.track)]
    task = draw(rng, ctx.params["size"])
    return task, task


@ganglion_sdk.score
def score(answer: list[int], task: Task, ctx: Context) -> Score:
    return score_tour(answer, task) if ctx.track == "tour" else score_packing(answer, task)


if __name__ == "__main__":
    ganglion_sdk.serve(task="logistics")
