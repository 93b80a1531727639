"""The task of the sandbox tests: add one to a number."""

from random import Random

from ganglion_sdk import make_task, score, serve


@make_task
def make(rng: Random) -> tuple[int, int]:
    number = rng.randrange(1000)
    return number, number + 1


@score
def judge(output: object, secret: int) -> float:
    return float(output == secret)


serve()
