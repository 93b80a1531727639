"""Replaces the validator of the plain template with one that scores on the card.

It refuses to start unless it is confined, so a score proves that the card works under Landlock.
"""

import random
import subprocess
import sys
from pathlib import Path
from typing import Any

import torch

import ganglion_sdk

LENGTH = 32
IN_A_CHILD = "import torch; assert torch.ones(2, device='cuda').sum().item() == 2"


@ganglion_sdk.setup
def setup(params: dict[str, Any]) -> None:
    try:
        Path(params["outside"]).read_bytes()
    except PermissionError:
        # Model servers such as vLLM use the card from a child process.
        subprocess.run([sys.executable, "-c", IN_A_CHILD], check=True)
        score(0, 0)
    else:
        raise RuntimeError("the scorer is not confined: does this kernel have Landlock?")


@ganglion_sdk.make_task
def make_task(rng: random.Random) -> tuple[list[int], int]:
    start, slope = rng.randint(-500, 500), rng.randint(-20, 20)
    return [start + slope * t for t in range(LENGTH)], start + slope * LENGTH


@ganglion_sdk.score(shared=True)
def score(answer: float, secret: int) -> float:
    error = (torch.tensor(float(answer), device="cuda") - secret).abs()
    return float((1 / (1 + error / 5)).item())


if __name__ == "__main__":
    ganglion_sdk.serve()
