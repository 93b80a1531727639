"""Draws queries from the test set, and scores how high an entry ranks the right passage."""

import random

from datafiles import QUERIES, RESULTS, Row, read_rows

import ganglion_sdk

MRR = ganglion_sdk.Metric("MRR", better="higher")
TOP_1 = ganglion_sdk.Metric("top 1", better="higher", unit="%")


@ganglion_sdk.setup
def load(ctx: ganglion_sdk.Context) -> list[Row]:
    if ctx.data is None:
        raise RuntimeError("there is no test set: start this program with `ganglion dev`")
    return read_rows(ctx.data / QUERIES)


@ganglion_sdk.make_task
def make_task(rng: random.Random, ctx: ganglion_sdk.Context) -> tuple[str, str]:
    query, title = rng.choice(ctx.state)
    return query, title


@ganglion_sdk.score
def score(answer: list[str], title: str) -> ganglion_sdk.Score:
    results = answer[:RESULTS]
    reciprocal_rank = 1 / (results.index(title) + 1) if title in results else 0.0
    is_first = results[:1] == [title]
    return ganglion_sdk.Score(
        reciprocal_rank, metrics={MRR: reciprocal_rank, TOP_1: 100.0 * is_first}
    )


if __name__ == "__main__":
    ganglion_sdk.serve()
