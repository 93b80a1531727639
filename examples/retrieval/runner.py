"""Loads an entry in the sandbox, and searches the passages with it. It runs none of its code."""

from collections.abc import Callable
from pathlib import Path

import numpy as np
from datafiles import RESULTS, read_passages
from encoder import Encoder

import ganglion_sdk


@ganglion_sdk.runner
def load(path: Path) -> Callable[[str], list[str]]:
    encoder = Encoder(path)
    titles, texts = read_passages()
    passages = encoder.embed(texts)

    def search(query: str) -> list[str]:
        # `einsum` stays on one thread, whereas `@` may start more.
        similarities = np.einsum("pd,d->p", passages, encoder.embed([query])[0])
        return [titles[index] for index in np.argsort(-similarities, kind="stable")[:RESULTS]]

    return search


if __name__ == "__main__":
    ganglion_sdk.serve()
