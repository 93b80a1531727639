# The environment of __NAME__: hides a number, and says whether it is above or below each guess.
# It runs outside the sandbox, so a submission learns only what it yields.

import random
from collections.abc import Generator

import ganglion_sdk
from ganglion_sdk import Context, Metric, Score

GUESSES_MAX = 40  # at most max_steps in testnet.toml

# The leaderboard shows each submission's mean of this.
GUESSES = Metric("guesses", better="lower")


# Replace this generator with your task. Each yield sends an observation and receives an action.
# The hint names the observation, the action and the result; an action of another type scores 0.
# Take all randomness from rng, so that every submission plays the same episodes.
@ganglion_sdk.environment
def play(rng: random.Random, ctx: Context) -> Generator[dict[str, int], int, Score]:
    largest = ctx.params.get("largest", 200)  # from [manifest.task.params] in testnet.toml
    hidden = rng.randint(1, rng.randint(1, largest))
    direction = 0
    for count in range(1, GUESSES_MAX + 1):
        guess = yield {"largest": largest, "direction": direction}
        if guess == hidden:
            return Score(GUESSES.score(count, half=5), metrics={GUESSES: count})
        direction = 1 if hidden > guess else -1
    return Score(0, reason="did not find the number", metrics={GUESSES: GUESSES_MAX})


if __name__ == "__main__":
    ganglion_sdk.serve(packed_arrays=True)  # numpy arrays travel as bytes, not as digits
