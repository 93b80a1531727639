"""Picks the candidate whose colour histogram is closest to the crop's."""

import numpy as np
from task import TASK, Question

import ganglion_sdk


@ganglion_sdk.miner
def answer(question: Question) -> int:
    # Four levels per channel give 64 bins.
    bins = (question.pixels() // 64) @ np.array([16, 4, 1])
    roots = np.sqrt([np.bincount(picture.ravel(), minlength=64) for picture in bins])
    return int(np.argmax(roots[1:] @ roots[0]))  # Bhattacharyya coefficient


if __name__ == "__main__":
    ganglion_sdk.serve(task=TASK, name="histogram")
