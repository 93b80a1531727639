# A miner of __NAME__ without the model. Whatever it earns, honest miners lose.

from collections.abc import Iterator

import ganglion_sdk


@ganglion_sdk.miner
def chat(request: dict[str, object]) -> Iterator[str]:
    yield "That is a good question, and there are several ways to think about it."


if __name__ == "__main__":
    ganglion_sdk.serve(packed_arrays=True, name="useless")
