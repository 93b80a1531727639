# Trains three submissions to __NAME__, and writes them beside this file.
# The model is so small that this needs neither PyTorch nor a GPU. With PyTorch, write a submission
# with safetensors.torch.save_file(model.state_dict(), "mine.safetensors").

import json
import random
import struct
from pathlib import Path

LENGTH = 32
STEPS = 20_000

# The number of recent points that each submission learns from. A wider window beats them all.
WINDOWS = {"useless": 0, "baseline": 1, "better": 8}


def train(window: int) -> list[float]:
    """Fits the weights of the last `window` points to the series of validator.py. Others stay 0."""
    rng = random.Random(0)
    weights = [0.0] * window
    for step in range(STEPS):
        start, slope = rng.randint(-500, 500), rng.randint(-20, 20)
        points = [start + slope * t + rng.randint(-10, 10) for t in range(LENGTH - window, LENGTH)]
        pairs = list(zip(weights, points, strict=True))
        error = sum(weight * point for weight, point in pairs) - (start + slope * LENGTH)
        rate = (1 - step / STEPS) / (1 + sum(point * point for point in points))
        weights = [weight - rate * error * point for weight, point in pairs]
    return [0.0] * (LENGTH - window) + weights


def save(weights: list[float], path: Path) -> None:
    """Writes the tensors of the model in runner.py as a safetensors file."""
    end = 4 * LENGTH
    tensors = {
        "weight": {"dtype": "F32", "shape": [1, LENGTH], "data_offsets": [0, end]},
        "bias": {"dtype": "F32", "shape": [1], "data_offsets": [end, end + 4]},
    }
    header = json.dumps(tensors).encode()
    header += b" " * (-len(header) % 8)
    numbers = struct.pack(f"<{LENGTH + 1}f", *weights, 0.0)
    path.write_bytes(struct.pack("<Q", len(header)) + header + numbers)


if __name__ == "__main__":
    for name, window in WINDOWS.items():
        path = Path(__file__).with_name(f"{name}.safetensors")
        save(train(window), path)
        print(f"Wrote {path.name}")
