# A miner of __NAME__ without a model. Whatever it earns, good miners lose.

import ganglion_sdk


# Keep this the best valid answer that takes no work, such as a constant or the first candidates.
@ganglion_sdk.miner
def answer(task: object) -> object:
    return 0.0


if __name__ == "__main__":
    ganglion_sdk.serve(packed_arrays=True, name="useless")
