"""Pays prizes with real nodes, on chains that it starts with anvil.

/usr/bin/python3 needs the module venv.
`competition` and `back_pay` need $GANGLION_DOWNLOADS, as tests/projects/test_fashion.py does.
`accidents`, `releases` and `move` need $GANGLION_RELEASE, 0.7.0 with the feature `evm`.
`requests` and `move` take 15 to 25 minutes each.
"""

from collections.abc import Callable
from pathlib import Path

import pytest

from tests.harness.script import time_limit
from tests.prizes import accidents, competition, move, referees, testnets

SCENARIO_SECONDS = 1500
MOVE_SECONDS = 2400
SCENARIOS = (
    *(testnets.testnet, testnets.tracks, accidents.accidents),
    *(competition.competition, competition.back_pay, referees.releases),
    pytest.param(referees.requests, marks=pytest.mark.extra),
)

pytestmark = [pytest.mark.namespaces, pytest.mark.chain, pytest.mark.needs("setpriv", "bwrap")]


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_prize(scenario: Callable[[Path, Path], None], binary: Path, root: Path) -> None:
    with time_limit(SCENARIO_SECONDS):
        scenario(root, binary)


def test_move(binary: Path, root: Path) -> None:
    with time_limit(MOVE_SECONDS):
        move.move(root, binary)
