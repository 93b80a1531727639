"""Writes public/ and sample.json from Fashion-MNIST's training part, and a private test set from
its test part."""

import argparse
import gzip
import json
import sys
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

PROJECT = Path(__file__).resolve().parent
# The first pictures of the training part are the stand-in. train.py does not learn from them.
PUBLIC_PICTURES = 2000
SOURCE_HELP = "a directory with the four files *-ubyte.gz, at any depth"

Bytes = NDArray[np.uint8]


def read_idx(source: Path, name: str, header_bytes: int) -> Bytes:
    file = next(source.rglob(name), None)
    if file is None:
        sys.exit(f"error: {source} has no {name}. README.md says how to get it.")
    return np.frombuffer(gzip.decompress(file.read_bytes()), np.uint8, offset=header_bytes)


def read_part(source: Path, part: str) -> tuple[Bytes, Bytes]:
    """Returns the images and labels of the part `train` or `t10k`."""
    images = read_idx(source, f"{part}-images-idx3-ubyte.gz", 16)
    return images.reshape(-1, 28, 28), read_idx(source, f"{part}-labels-idx1-ubyte.gz", 8)


def write_set(directory: Path, images: Bytes, labels: Bytes) -> None:
    directory.mkdir(0o700, parents=True, exist_ok=True)
    np.save(directory / "images.npy", images)
    np.save(directory / "labels.npy", labels)
    print(f"{directory}: {len(labels)} pictures")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("source", type=Path, help=SOURCE_HELP)
    parser.add_argument("private", type=Path, help="the directory for the private set")
    args = parser.parse_args()
    if args.private.resolve().is_relative_to(PROJECT):
        parser.error("the private set must be outside the project")

    images, labels = read_part(args.source, "train")
    write_set(PROJECT / "public", images[:PUBLIC_PICTURES], labels[:PUBLIC_PICTURES])
    (PROJECT / "sample.json").write_text(json.dumps(images[0].tolist(), separators=(",", ":")))
    write_set(args.private, *read_part(args.source, "t10k"))


if __name__ == "__main__":
    main()
