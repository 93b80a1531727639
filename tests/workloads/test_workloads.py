"""Runs acceptance scenarios on local testnets, and prints one line of figures for each.

The group `mixed` needs $GANGLION_RELEASE. Competitions need bubblewrap.
"""

from pathlib import Path

import pytest

from tests.harness.script import time_limit
from tests.workloads import (
    apps,
    causes,
    crowd,
    downloads,
    flood,
    gpu,
    heats,
    leaders,
    loaded,
    mixed,
    params,
    private,
    restart,
    sizes,
    small,
    traffic,
    transfer,
)
from tests.workloads.scenario import Context, Scenario

SCENARIOS = [
    *sizes.SCENARIOS,
    *restart.SCENARIOS,
    *small.SCENARIOS,
    *traffic.SCENARIOS,
    *causes.SCENARIOS,
    *crowd.SCENARIOS,
    *heats.SCENARIOS,
    *leaders.SCENARIOS,
    *gpu.SCENARIOS,
    *private.SCENARIOS,
    *downloads.SCENARIOS,
    *flood.SCENARIOS,
    *apps.SCENARIOS,
    *loaded.SCENARIOS,
    *mixed.SCENARIOS,
    *params.SCENARIOS,
    *transfer.SCENARIOS,
]


@pytest.mark.parametrize(
    "scenario",
    [pytest.param(one, id=one.name, marks=pytest.mark.group(name=one.group)) for one in SCENARIOS],
)
def test_workload(scenario: Scenario, binary: Path, root: Path) -> None:
    print(scenario.description, flush=True)
    with time_limit(scenario.limit):
        figures = scenario.run(Context(binary, root))
    print(*(f"{name}={value}" for name, value in figures.items()), flush=True)
