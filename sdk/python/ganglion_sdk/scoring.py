"""A subnet's own metrics, and their mapping to scores."""

import math
from collections.abc import Mapping
from dataclasses import KW_ONLY, dataclass, field
from typing import Literal, SupportsFloat

METRICS_MAX = 8
_LABEL_CHARS = 32


def _check_label(what: str, text: object, shortest: int) -> None:
    is_text = isinstance(text, str) and text.isprintable() and text == " ".join(text.split())
    if not is_text or not shortest <= len(str(text)) <= _LABEL_CHARS:
        raise ValueError(
            f"a metric's {what} must be {shortest} to {_LABEL_CHARS} printable characters "
            f"without extra spaces, not {text!r}"
        )


@dataclass(frozen=True)
class Metric:
    """A named figure, such as loss or latency, whose mean a competition's leaderboard shows."""

    name: str
    _: KW_ONLY
    better: Literal["higher", "lower"]
    unit: str = ""

    def __post_init__(self) -> None:
        _check_label("name", self.name, 1)
        _check_label("unit", self.unit, 0)
        if self.better not in ("higher", "lower"):
            raise ValueError(f'better must be "higher" or "lower", not {self.better!r}')

    def score(self, value: SupportsFloat, *, half: float, scale: float | None = None) -> float:
        """Maps an unbounded value to a score. `half` is the value that scores 0.5.

        Without `scale`, values start at 0, and negative ones count as 0. With it, they may have
        any sign, and one that is better than `half` by `scale` scores 0.75. NaN scores 0.
        """
        if not (math.isfinite(half) and 0 < (half if scale is None else scale) < math.inf):
            raise ValueError("half must be finite, and scale, or half without it, must be above 0")
        number = float(value)
        if math.isnan(number):
            return 0.0
        if scale is None:
            falling = 1 / (1 + max(number, 0) / half)
        else:
            tail = 0.5 / (1 + abs(number - half) / scale)
            falling = tail if number > half else 1 - tail
        return falling if self.better == "lower" else 1 - falling

    def score_between(self, value: SupportsFloat, low: float, high: float) -> float:
        """Maps a value linearly to a score, which is 1 at the better end. NaN scores 0.

        For values within the range, the better mean of the metric is also the higher mean score.
        """
        if not 0 < high - low < math.inf:
            raise ValueError(f"low must be below high, and both finite, not {low} and {high}")
        number = float(value)
        if math.isnan(number):
            return 0.0
        rising = min(1.0, max(0.0, (number - low) / (high - low)))
        return rising if self.better == "higher" else 1 - rising


@dataclass(frozen=True)
class Score:
    """The result for one answer. Only `value`, from 0 to 1, affects pay."""

    value: SupportsFloat | None
    _: KW_ONLY
    reason: str | None = None
    """For the answer's miner."""
    metrics: Mapping[Metric, SupportsFloat] = field(default_factory=dict)
    """At most 8. Their means are public."""

    def __post_init__(self) -> None:
        if not isinstance(self.metrics, Mapping) or not all(
            isinstance(metric, Metric) and hasattr(value, "__float__")
            for metric, value in self.metrics.items()
        ):
            raise TypeError("metrics must map each ganglion_sdk.Metric to a number")
        if not len({metric.name for metric in self.metrics}) == len(self.metrics) <= METRICS_MAX:
            raise ValueError(f"a score has at most {METRICS_MAX} metrics, with different names")
