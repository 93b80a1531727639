"""Compares Ganglion's costs with Bittensor's."""

from .meter import Costs

LIMITS = {"rounds": 1.25, "calls": 1.5}
SMALL_LIMIT = 1 / 5

Ratios = dict[str, dict[str, float]]


def ratios(results: dict[str, Costs]) -> Ratios:
    """Returns each cost as a multiple of Bittensor's; nothing if that was not measured."""
    base = results.get("bittensor")
    return {
        part: {kind: cost.ms / base[kind].ms for kind, cost in costs.items()}
        for part, costs in results.items()
        if base and part != "bittensor"
    }


def failures(found: Ratios) -> list[str]:
    problems = []
    for part, large_limit in LIMITS.items():
        for kind, ratio in found.get(part, {}).items():
            limit = SMALL_LIMIT if kind == "small" else large_limit
            if not 0 < ratio <= limit:
                problems.append(f"{part}, {kind}: {ratio:.2f} times Bittensor's; limit {limit}")
    return problems
