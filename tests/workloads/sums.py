"""The scorer of the scenario `real-models`: a language model completes a sum."""

import sys
from random import Random

from ganglion_sdk import make_task, score, serve


@make_task
def make(rng: Random) -> tuple[str, str]:
    first, second = rng.randint(1, 4), rng.randint(1, 4)
    return f"Math: {first}+{second}=", str(first + second)


@score
def judge(answer: object, secret: str) -> float:
    """A wrong answer earns a little, so that the weaker model can lead first."""
    return 1.0 if answer == secret else 0.1


if __name__ == "__main__":
    serve(task=sys.argv[1])
