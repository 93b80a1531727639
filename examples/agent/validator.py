"""Asks where a parcel must go. The agent can search notes, and has a budget of model calls."""

from collections.abc import Generator
from dataclasses import dataclass
from random import Random
from typing import Literal

import model

import ganglion_sdk
from ganglion_sdk import Context, Metric, Score

STEPS_MAX = 12
PEOPLE = ("Anna", "Boris", "Clara", "David", "Emma", "Felix", "Grace", "Henry")
CITIES = ("Berlin", "Cairo", "Dublin", "Lima", "Madrid", "Oslo", "Paris", "Rome", "Tokyo")
HOMES = (
    "{name} lives in {home} and once visited {other}.",
    "{name} was born in {other} but now lives in {home}.",
    "{name} moved to {home} after a year in {other}.",
    "{name} left {other} and settled in {home}.",
)
CALLS = Metric("model calls", better="lower")
REFUSED = Metric("refused calls", better="lower")


@dataclass
class Action:
    tool: Literal["search", "model", "answer"]
    text: str
    max_tokens: int = 16


@dataclass
class Tools:
    """The tools of one episode."""

    notes: list[str]
    budget: int
    calls: int = 0
    refused: int = 0

    def search(self, word: str) -> dict[str, str]:
        return {"result": next((note for note in self.notes if word in note.split()[:2]), "")}

    def ask(self, prompt: str, max_tokens: int) -> dict[str, str]:
        if self.calls >= self.budget:
            self.refused += 1
            return {"error": "the budget of model calls is used up"}
        self.calls += 1
        # A ServerFailure ends the episode. The node then runs `check` to see who is at fault.
        try:
            return {"result": model.complete(prompt, max_tokens)}
        except model.BadRequest as error:
            return {"error": str(error)}


def draw(rng: Random) -> tuple[list[str], tuple[int, str, str]]:
    """Returns the notes, and one parcel with its owner and city."""
    notes, parcels = [], []
    for name, parcel in zip(PEOPLE, rng.sample(range(1000, 10_000), len(PEOPLE)), strict=True):
        home, other = rng.sample(CITIES, 2)
        notes.append(f"Parcel {parcel} belongs to {name}.")
        notes.append(rng.choice(HOMES).format(name=name, home=home, other=other))
        parcels.append((parcel, name, home))
    return notes, rng.choice(parcels)


@ganglion_sdk.environment
def play(rng: Random, ctx: Context) -> Generator[dict[str, str], Action, Score]:
    notes, (parcel, owner, home) = draw(rng)
    tools = Tools(notes, ctx.params.get("model_calls", 2))
    observation = {"question": f"Who owns parcel {parcel} and where do they live?"}
    answer = ""
    for _ in range(STEPS_MAX):
        action = yield observation
        if action.tool == "search":
            observation = tools.search(action.text)
        elif action.tool == "model":
            observation = tools.ask(action.text, action.max_tokens)
        else:
            answer = action.text
            break
    name, _, city = map(str.strip, answer.partition(","))
    metrics = {CALLS: tools.calls, REFUSED: tools.refused}
    if name != owner:
        return Score(0, reason="wrong owner" if answer else "no answer", metrics=metrics)
    if city != home:
        return Score(0.25, reason="wrong city", metrics=metrics)
    return Score(1, metrics=metrics)


@ganglion_sdk.check_environment
def check() -> None:
    model.complete("Say yes.", 1)


if __name__ == "__main__":
    ganglion_sdk.serve(task="agent")
