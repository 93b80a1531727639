"""Asks for forecasts, stores them, and weighs the miners once the temperatures are measured."""

from random import Random
from typing import Any

import feed

import ganglion_sdk
from ganglion_sdk import AnswerStore, Context, RegisteredMiner, StoredAnswer

HISTORY_MONTHS = 240
LEAST_HORIZON = 2
WINDOW_EPOCHS = 24


@ganglion_sdk.setup
def open_store(ctx: Context) -> AnswerStore:
    return AnswerStore(ctx.dir, window=WINDOW_EPOCHS)


def epoch_of(ctx: Context) -> int:
    if ctx.epoch is None:
        raise RuntimeError("this node does not support `weigh`; upgrade ganglion")
    return ctx.epoch


@ganglion_sdk.make_task
def make_task(rng: Random, ctx: Context) -> tuple[dict[str, Any], tuple[int, int]]:
    """Each task of a round looks a month further ahead. The secret is that month and its epoch."""
    epoch, horizon = epoch_of(ctx), LEAST_HORIZON + (ctx.index or 0)
    now = feed.current_month(epoch)
    history = [feed.temperature(now - age, epoch) for age in reversed(range(HISTORY_MONTHS))]
    return {"history": history, "horizon": horizon}, (now + horizon, epoch + horizon)


@ganglion_sdk.score
def score(forecast: float, secret: tuple[int, int], ctx: Context) -> None:
    """Nobody knows the truth yet, so the forecast is stored and has no score."""
    month, due = secret
    ctx.state.add(ctx, month, forecast, due=due)


@ganglion_sdk.weigh
def weigh(miners: list[RegisteredMiner], ctx: Context) -> dict[str, float]:
    def judge(stored: StoredAnswer) -> float | None:
        truth = feed.temperature(stored.task, epoch_of(ctx))
        return None if truth is None else 1 / (1 + abs(float(stored.answer) - truth))

    store: AnswerStore = ctx.state
    return {hotkey: total**2 for hotkey, total in store.settle(ctx, miners, judge).items()}


if __name__ == "__main__":
    ganglion_sdk.serve(task="forecast")
