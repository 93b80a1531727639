#!/usr/bin/env python3
"""Executes the transcripts of the manual, and fails if a command prints something else.

Usage: run.py PATH-OF-ganglion [PAGE...]
Needs bash, curl and, for competitions, bubblewrap. Without a name, it follows all of these:
"""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness.checks import require
from tests.harness.script import binary_argument, time_limit, workspace
from tests.manual.plans import PLANS
from tests.manual.reader import Reader

PAGE_SECONDS = 1200


def main() -> None:
    usage = f"{__doc__}" + "".join(f"\n  {name:12} {plan.page}" for name, plan in PLANS.items())
    binary = binary_argument(usage)
    names = sys.argv[2:] or list(PLANS)
    if not set(names) <= set(PLANS):
        sys.exit(usage)

    for plan in map(PLANS.__getitem__, names):
        with workspace() as (root, stack), time_limit(PAGE_SECONDS):
            checked = Reader(root, binary, stack).follow(plan)
        require(checked, f"{plan.page} has no commands")
        print(f"== {plan.page}: {checked} commands print what the page shows", flush=True)


if __name__ == "__main__":
    main()
