# A submission to __NAME__: goes up in steps of 25, and then down one by one.


class Agent:
    def __init__(self) -> None:
        self.guess = 0

    def act(self, observation: dict[str, int]) -> int:
        self.guess += -1 if observation["direction"] < 0 else 25
        return self.guess
