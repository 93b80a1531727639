"""Divides the waits of the shipped alert rules and Alertmanager configuration by one factor."""

import re

UNITS = {"s": 1, "m": 60, "h": 3600, "d": 86_400}
DURATION = r"(\d+)([smhd])\b"
# What precedes a duration: a key of either file, an offset, a range, or a subquery's step.
KEYS = r"\b(?:for|keep_firing_for|interval|group_wait|group_interval|repeat_interval): "
BEFORE_DURATION = rf"({KEYS}|\boffset |\[|(?<=\d[smhd]):)"


def seconds(number: str, unit: str) -> int:
    return int(number) * UNITS[unit]


def shortened(text: str, factor: int) -> str:
    """Divides every wait and range. Thresholds stay, such as a number of epochs."""

    def divide(match: re.Match[str]) -> str:
        return f"{match[1]}{seconds(match[2], match[3]) * 1000 // factor}ms"

    return text if factor == 1 else re.sub(BEFORE_DURATION + DURATION, divide, text)


def setting(alertmanager: str, key: str) -> int:
    """Returns the longest value of a wait in Alertmanager's configuration, in seconds."""
    return max(seconds(*found) for found in re.findall(rf"\b{key}: {DURATION}", alertmanager))
