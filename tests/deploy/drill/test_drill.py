"""Causes incidents on a launched subnet, and checks whom the shipped alerts page.

Each operator has a real Prometheus and Alertmanager, and one more pair watches all nodes.
The incident anchor-chain-down also needs anvil, and an executable with the feature `evm`.
"""

import time
from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.deploy.drill.exercise import FACTOR, OUTPUT, prepared
from tests.deploy.drill.incidents import INCIDENTS, ROUTINE, RUNS, Incident
from tests.deploy.drill.verdict import Outcome, table
from tests.harness.script import time_limit

RUN_SECONDS = 25 * 60

pytestmark = [
    pytest.mark.namespaces,
    pytest.mark.needs("cc", "setpriv", "/usr/bin/python3", "prometheus", "prometheus-alertmanager"),
]


def play(binary: Path, name: str, incidents: Sequence[Incident]) -> None:
    """Plays incidents on one subnet, and prints their table."""
    output = OUTPUT / name
    is_routine = incidents[0] in ROUTINE
    factor = 1 if is_routine else FACTOR
    began = time.monotonic()
    outcomes: list[Outcome] = []
    try:
        with prepared(binary, output, factor) as exercise, time_limit(RUN_SECONDS):
            script = exercise.play_routine if is_routine else exercise.play_shortened
            for outcome in script(incidents):
                outcomes.append(outcome)
                (output / "table.txt").write_text(f"{table(outcomes)}\n")
    finally:
        durations = "shipped durations" if is_routine else f"durations divided by {factor}"
        print(f"\n== {name}, with {durations}: {time.monotonic() - began:.0f} s")
        print(f"{table(outcomes)}\nThe notifications and logs are in {output}.", flush=True)
    assert not [problem for outcome in outcomes for problem in outcome.problems]


@pytest.mark.parametrize("name", RUNS)
def test_run(name: str, binary: Path) -> None:
    play(binary, name, RUNS[name])


@pytest.mark.extra
@pytest.mark.parametrize("name", INCIDENTS)
def test_incident(name: str, binary: Path) -> None:
    play(binary, name, [INCIDENTS[name]])
