# A submission to __NAME__ without a model. Keep it the best valid answer that takes no work.


def forecast(series: list[float]) -> float:
    return 0.0
