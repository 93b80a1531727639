"""The task's input, shared by the validator and the miners. The answer is a candidate's index."""

from dataclasses import dataclass
from io import BytesIO

import numpy as np
from numpy.typing import NDArray
from pictures import SIDE
from PIL import Image

from ganglion_sdk import InvalidInput

TASK = "crops"
MAX_CANDIDATES = 8
MAX_SIDE = 2048


@dataclass
class Question:
    """Every picture is the content of a PPM, PNG or JPEG file."""

    crop: bytes
    candidates: list[bytes]

    def __post_init__(self) -> None:
        if not 1 <= len(self.candidates) <= MAX_CANDIDATES:
            raise InvalidInput(f"expected 1 to {MAX_CANDIDATES} candidates")

    def pixels(self) -> NDArray[np.uint8]:
        """Returns the crop, then the candidates, with the shape (pictures, SIDE, SIDE, 3)."""
        return np.stack([decode(file) for file in [self.crop, *self.candidates]])


def decode(file: bytes) -> NDArray[np.uint8]:
    try:
        with Image.open(BytesIO(file), formats=["PPM", "PNG", "JPEG"]) as image:
            # A small file can declare a huge picture, so check before decoding.
            if max(image.size) > MAX_SIDE:
                raise ValueError(f"a side is longer than {MAX_SIDE} pixels")
            return np.asarray(image.convert("RGB").resize((SIDE, SIDE)), dtype=np.uint8)
    except (OSError, ValueError, Image.DecompressionBombError) as error:
        raise InvalidInput(f"invalid picture: {error}") from error
