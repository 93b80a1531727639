"""Always picks the first candidate, which is as good as guessing."""

from task import TASK, Question

import ganglion_sdk


@ganglion_sdk.miner
def answer(question: Question) -> int:
    return 0


if __name__ == "__main__":
    ganglion_sdk.serve(task=TASK, name="first")
