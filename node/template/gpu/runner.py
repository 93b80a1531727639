# The runner of __NAME__: loads submitted weights onto the GPU, and answers the validator's tasks.
# It runs in a sandbox without a network.

from collections.abc import Callable
from pathlib import Path

import torch
from safetensors.torch import load_file

import ganglion_sdk

LENGTH = 32
DEVICE = "cuda"

# Replace this with your architecture. It is built and run before any submission is loaded, so if
# PyTorch cannot use the card, the validator is at fault and no submission is scored. Never fall
# back to the CPU, because validators would then score the same weights differently.
model = torch.nn.Linear(LENGTH, 1, device=DEVICE).eval()


def forecast(series: list[float]) -> float:
    with torch.inference_mode():
        return float(model(torch.tensor([series], dtype=torch.float32, device=DEVICE)).item())


forecast([0.0] * LENGTH)


# A safetensors file has only numbers. Do not use torch.load, whose pickles can contain code, which
# would reach the GPU's driver. After an exception here, such as for a wrong shape, the submission
# scores 0.
@ganglion_sdk.runner
def load(path: Path) -> Callable[[list[float]], float]:
    model.load_state_dict(load_file(path, device=DEVICE))
    return forecast


if __name__ == "__main__":
    ganglion_sdk.serve(packed_arrays=True)  # numpy arrays travel as bytes, not as digits
