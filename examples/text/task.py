"""The task's input, shared by the validator and the miners. The answer is a candidate's index."""

from dataclasses import dataclass

from ganglion_sdk import InvalidInput

TASK = "definitions"
MAX_CANDIDATES = 32


@dataclass
class Question:
    definition: str
    candidates: list[str]

    def __post_init__(self) -> None:
        if not 1 <= len(self.candidates) <= MAX_CANDIDATES:
            raise InvalidInput(f"expected 1 to {MAX_CANDIDATES} candidates")
