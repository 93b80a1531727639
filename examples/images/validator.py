"""Asks which of several generated pictures a distorted crop was cut from."""

from random import Random

from pictures import PATTERNS, distorted_crop, make_palette, make_picture, to_ppm
from task import MAX_CANDIDATES, TASK, Question

import ganglion_sdk


def param(ctx: ganglion_sdk.Context, name: str, default: int, low: int, high: int) -> int:
    value = ctx.params.get(name, default)
    if not isinstance(value, int) or not low <= value <= high:
        raise ValueError(f"the param {name} must be an integer from {low} to {high}")
    return value


@ganglion_sdk.make_task
def make_task(rng: Random, ctx: ganglion_sdk.Context) -> tuple[Question, int]:
    count = param(ctx, "candidates", 6, 2, MAX_CANDIDATES)
    palettes = [make_palette(rng) for _ in range(param(ctx, "palettes", 3, 1, MAX_CANDIDATES))]
    # Candidates share palettes, but each has its own pattern.
    pictures = [
        make_picture(rng, palettes[i % len(palettes)], pattern)
        for i, pattern in enumerate(rng.sample(range(len(PATTERNS)), count))
    ]
    correct = rng.randrange(count)
    crop = distorted_crop(rng, pictures[correct], param(ctx, "noise", 24, 0, 255))
    return Question(to_ppm(crop), [to_ppm(picture) for picture in pictures]), correct


@ganglion_sdk.score
def score(answer: int, correct: int) -> float:
    return float(answer == correct)


if __name__ == "__main__":
    ganglion_sdk.serve(task=TASK)
