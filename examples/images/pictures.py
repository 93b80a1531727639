"""Generates pictures and distorted crops from a seeded generator.

Only integer arithmetic and an uncompressed file format are used, so a seed gives the same
bytes on every machine. Floating point and PNG or JPEG encoders do not guarantee that.
"""

from collections.abc import Callable
from random import Random

import numpy as np
from numpy.typing import NDArray

SIDE = 96

Grid = NDArray[np.int64]
Mask = NDArray[np.bool_]

# Each pattern tiles the plane with cells of 64 by 64 units. Its arguments are the distances
# from the centre of the cell along both axes, 0 to 32.
PATTERNS: list[Callable[[Grid, Grid], Mask]] = [
    lambda u, v: u < 12,  # stripes
    lambda u, v: (u < 16) ^ (v < 16),  # checks
    lambda u, v: u * u + v * v < 20 * 20,  # dots
    lambda u, v: abs(u * u + v * v - 500) < 200,  # rings
    lambda u, v: (u < 6) | (v < 6),  # grid
    lambda u, v: (np.minimum(u, v) < 7) & (np.maximum(u, v) < 23),  # crosses
    lambda u, v: abs(u - v) < 7,  # lattice
    lambda u, v: (u < 22) & (v < 8),  # dashes
]


def make_palette(rng: Random) -> Grid:
    """Returns a dark, a light and an accent colour as rows of RGB values."""
    ranges = [(0, 110), (140, 256), (0, 256)]
    return np.array([[rng.randrange(*r) for _ in range(3)] for r in ranges], dtype=np.int64)


def triangle_wave(x: Grid) -> Grid:
    return np.abs(x % 64 - 32)


def make_picture(rng: Random, palette: Grid, pattern: int) -> Grid:
    """Draws a rotated, scaled and bent pattern with a few discs on top."""
    y, x = np.indices((SIDE, SIDE), dtype=np.int64)
    cos, sin, bend = rng.randint(36, 56), rng.randint(-32, 32), rng.randrange(5)
    u = (cos * x + sin * y + bend * triangle_wave(2 * y)) // 16 + rng.randrange(64)
    v = (cos * y - sin * x + bend * triangle_wave(2 * x)) // 16 + rng.randrange(64)
    colour = PATTERNS[pattern](triangle_wave(u), triangle_wave(v)).astype(np.int64)
    for _ in range(5):
        dx, dy, radius = x - rng.randrange(SIDE), y - rng.randrange(SIDE), rng.randint(4, 9)
        colour[dx * dx + dy * dy < radius * radius] = 2
    return palette[colour]


def distorted_crop(rng: Random, picture: Grid, noise: int) -> Grid:
    """Enlarges a part of the picture, then changes its colours and adds noise."""
    side = rng.randint(SIDE * 5 // 8, SIDE * 7 // 8)
    steps = np.arange(SIDE) * side // SIDE
    rows, columns = steps + rng.randint(0, SIDE - side), steps + rng.randint(0, SIDE - side)
    crop = picture[np.ix_(rows, columns)]
    gain = np.array([rng.randint(85, 115) for _ in range(3)], dtype=np.int64)
    uniform = np.frombuffer(rng.randbytes(crop.size), dtype=np.uint8).astype(np.int64)
    offsets = (uniform.reshape(crop.shape) - 128) * noise // 128
    distorted: Grid = np.clip(crop * gain // 100 + offsets, 0, 255)
    return distorted


def to_ppm(picture: Grid) -> bytes:
    """Encodes a picture as a binary PPM file."""
    height, width, _ = picture.shape
    return b"P6 %d %d 255\n" % (width, height) + picture.astype(np.uint8).tobytes()
