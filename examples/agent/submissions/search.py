"""Finds the parcel's owner, but not the city."""


class Agent:
    def act(self, observation: dict[str, str]) -> dict[str, object]:
        if "question" in observation:
            return {"tool": "search", "text": observation["question"].split()[3]}
        return {"tool": "answer", "text": observation["result"].split()[-1].rstrip(".")}
