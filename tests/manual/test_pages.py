"""Executes the transcripts of the manual, and fails if a command prints something else.

Competitions need bubblewrap.
"""

from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.harness.script import time_limit
from tests.manual.plans import PLANS
from tests.manual.reader import Reader

PAGE_SECONDS = 1200


@pytest.mark.needs("bash", "curl")
@pytest.mark.parametrize("name", PLANS)
def test_page(name: str, binary: Path, root: Path, stack: ExitStack) -> None:
    with time_limit(PAGE_SECONDS):
        checked = Reader(root, binary, stack).follow(PLANS[name])
    assert checked, f"{PLANS[name].page} has no commands"
