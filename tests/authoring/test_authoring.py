"""Takes projects from `ganglion create` to a public subnet and its upgrades, as their users would.

Every person is an ordinary user in a network namespace, and answers questions on a terminal.
/usr/bin/python3 needs the module venv. The chat scenarios need the model 135m.
"""

from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.authoring import developing, founding, upgrades
from tests.authoring.people import World
from tests.harness.script import time_limit

SCENARIO_SECONDS = 1500
SCENARIOS = (
    *(developing.dev, developing.templates, developing.shares, developing.checks),
    *(founding.launch, founding.late, founding.restore, founding.competition),
    *(upgrades.upgrade, upgrades.admit, upgrades.cancel, upgrades.undo, upgrades.rules),
    pytest.param(developing.chat_template, marks=pytest.mark.llm),
    pytest.param(founding.chat, marks=pytest.mark.llm),
)


@pytest.mark.namespaces
@pytest.mark.needs("setpriv", "bwrap")
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_authoring(
    scenario: Callable[[World], None], binary: Path, root: Path, stack: ExitStack
) -> None:
    with time_limit(SCENARIO_SECONDS):
        world = World(root, binary)
        stack.callback(world.stop)
        scenario(world)
