"""What an honest validator with 2 % of the stake earns, when miners divide their time by stake."""

from functools import partial

from tests.harness.checks import require

from .scenario import Context, Figures, Scenario
from .spec import Spec, node, task, times
from .testnet import running

TASKS = 16
SHARE = 0.02
WARM_UP, MEASURED = 8, 8
MARKING = {"tolerance": 0.01, "warm_up": 4, "enforce": True, "excuse_unanswered": True}
# Seconds per task. Each miner has 3 s for the 80 tasks of the five validators.
AMPLE, SHORT = (0.002, 0.005, 0.01), (0.01, 0.05, 0.1)
KEPT_MIN: dict[tuple[float, ...], float] = {AMPLE: 0.97, SHORT: 0.9}


def measure(context: Context, *, speeds: tuple[float, ...], has_marking: bool) -> Figures:
    validators = [
        {**node("large", "validator", 4), "stake": "245"},
        {**node("small", "validator"), "stake": "20"},
    ]
    miners = [node(f"miner{at}", "miner", answer_time=speed) for at, speed in enumerate(speeds)]
    spec = Spec(
        times(3, 1),
        validators + miners,
        task(TASKS),
        marking=MARKING if has_marking else {},
        rules=4 if has_marking else 1,
    )
    with running(context, spec) as net:
        small, large = net.nodes["small"], net.nodes["large-1"]
        first = net.first_round() + WARM_UP
        shares, answered = [], {"small": 0, "large": 0}
        for epoch in range(first, first + MEASURED):
            for name, validator in (("small", small), ("large", large)):
                answered[name] += sum(
                    row["answered"] for row in net.results(validator, epoch).values()
                )
            rows = [row for row in small.get("/v1/metagraph")["rows"] if row["role"] == "validator"]
            paid = {row["hotkey"]: row["paid_rao"] for row in rows}
            shares.append(paid[small.hotkey] / sum(paid.values()))
        kept = sum(shares) / len(shares) / SHARE
        asked = MEASURED * TASKS * len(speeds)
        figures = {f"{name}_answered": round(count / asked, 3) for name, count in answered.items()}
        require(kept >= KEPT_MIN[speeds], f"it keeps {kept:.1%} of its pay: {figures}", small.name)
        return {"pay_kept": round(kept, 3), **figures}


SCENARIOS = [
    Scenario(
        f"small-{time}{'-marking' if has_marking else ''}",
        "small",
        f"pay of a validator with 2 % when the miners' time is {time}",
        partial(measure, speeds=speeds, has_marking=has_marking),
    )
    for time, speeds in (("ample", AMPLE), ("short", SHORT))
    for has_marking in (False, True)
]
