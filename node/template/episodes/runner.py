# The runner of __NAME__: loads one submission, which then acts in the validator's episodes.
# It runs in a sandbox without a network. Submissions can read this file, but not validator.py.

from collections.abc import Callable
from pathlib import Path

import ganglion_sdk

NewAgent = Callable[[], ganglion_sdk.Agent[dict[str, int], int]]


# A submission is a Python file, or a directory with a main.py. It is imported once, so it can load
# a model at its top level. Each episode gets a new Agent(), whose act() gets each observation.
@ganglion_sdk.runner(episodes=True)
def load(path: Path) -> NewAgent:
    new_agent: NewAgent = ganglion_sdk.import_submission(path).Agent
    return new_agent


if __name__ == "__main__":
    ganglion_sdk.serve(packed_arrays=True)  # numpy arrays travel as bytes, not as digits
