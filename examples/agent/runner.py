"""Loads a submitted Python file that defines the class `Agent`."""

from collections.abc import Callable
from pathlib import Path

import ganglion_sdk

NewAgent = Callable[[], ganglion_sdk.Agent[dict[str, str], dict[str, object]]]


@ganglion_sdk.runner(episodes=True)
def load(path: Path) -> NewAgent:
    new_agent: NewAgent = ganglion_sdk.import_submission(path).Agent
    return new_agent


if __name__ == "__main__":
    ganglion_sdk.serve(task="agent")
