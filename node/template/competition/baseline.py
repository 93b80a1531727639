# A submission to __NAME__: continues the line through the last two points.


def forecast(series: list[float]) -> float:
    return 2 * series[-1] - series[-2]
