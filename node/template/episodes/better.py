# A submission to __NAME__: binary search. Small numbers are likelier, so it can be beaten.


class Agent:
    def __init__(self) -> None:
        self.low = self.high = self.guess = 1

    def act(self, observation: dict[str, int]) -> int:
        if observation["direction"] == 0:
            self.high = observation["largest"]
        elif observation["direction"] > 0:
            self.low = self.guess + 1
        else:
            self.high = self.guess - 1
        self.guess = (self.low + self.high) // 2
        return self.guess
