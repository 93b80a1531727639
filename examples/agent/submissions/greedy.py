"""Like reader.py, but asks the model five times, which exceeds the budget."""

import re


class Agent:
    def __init__(self) -> None:
        self.results: list[str] = []

    def act(self, observation: dict[str, str]) -> dict[str, object]:
        if "question" in observation:
            return {"tool": "search", "text": observation["question"].split()[3]}
        self.results.append(observation.get("result", ""))
        owner = self.results[0].split()[-1].rstrip(".")
        if len(self.results) == 1:
            return {"tool": "search", "text": owner}
        _, note, *replies = self.results
        if len(replies) < 5:
            prompt = f"{note} Where does {owner} live now?"
            return {"tool": "model", "text": prompt, "max_tokens": 8}
        words = re.findall(r" ([A-Z]\w+)", "\n".join(replies))
        cities = [word for word in words if f" {word}" in note]
        return {"tool": "answer", "text": f"{owner}, {cities[0] if cities else ''}"}
