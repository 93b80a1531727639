# A submission to __NAME__ without a model. Keep it the best valid strategy that takes no work.


class Agent:
    def act(self, observation: dict[str, int]) -> int:
        return 1
