"""Picks the candidate that shares the most words with the definition."""

import re

from task import TASK, Question

import ganglion_sdk


def keywords(text: str) -> set[str]:
    return set(re.findall(r"[a-z]{3,}", text.lower()))


@ganglion_sdk.miner
def answer(question: Question) -> int:
    wanted = keywords(question.definition)
    shared = [len(wanted & keywords(candidate)) for candidate in question.candidates]
    return shared.index(max(shared))


if __name__ == "__main__":
    ganglion_sdk.serve(task=TASK, name="keywords")
