"""Finds the note about the parcel's owner, and has the model read it."""

import re


class Agent:
    def __init__(self) -> None:
        self.owner = self.note = ""

    def act(self, observation: dict[str, str]) -> dict[str, object]:
        if "question" in observation:
            return {"tool": "search", "text": observation["question"].split()[3]}
        result = observation.get("result", "")
        if not self.owner:
            self.owner = result.split()[-1].rstrip(".")
            return {"tool": "search", "text": self.owner}
        if not self.note:
            self.note = result
            prompt = f"{self.note} Where does {self.owner} live now?"
            return {"tool": "model", "text": prompt, "max_tokens": 8}
        cities = [word for word in re.findall(r" ([A-Z]\w+)", result) if f" {word}" in self.note]
        return {"tool": "answer", "text": f"{self.owner}, {cities[0] if cities else ''}"}
