#!/usr/bin/env python3
"""Pays prizes with real nodes, on chains that it starts with anvil.

Usage: run.py PATH-OF-ganglion [SCENARIO...]
The program needs the feature `evm`. Needs anvil on PATH, root, `ip`, `unshare`, `setpriv`,
bubblewrap, and /usr/bin/python3 with the module venv.
`competition` and `back_pay` need the files of tests/projects/fashion.py in $GANGLION_DOWNLOADS.
`accidents`, `releases` and `move` need $GANGLION_RELEASE, 0.7.0 with the feature `evm`.
Without a name, all of these run except `requests` and `move`, which take 15 to 25 minutes each:
"""

import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness.processes import run
from tests.harness.script import binary_argument, enter_namespaces, time_limit, workspace
from tests.prizes.accidents import accidents
from tests.prizes.competition import back_pay, competition
from tests.prizes.move import move
from tests.prizes.referees import releases, requests
from tests.prizes.testnets import testnet, tracks

SCENARIO_SECONDS = 1500
MOVE_SECONDS = 2400
USUAL = (testnet, tracks, accidents, competition, back_pay, releases)
SCENARIOS = {scenario.__name__: scenario for scenario in (*USUAL, requests, move)}


def play(binary: Path, name: str) -> None:
    enter_namespaces()
    run("ip", "link", "set", "lo", "up")
    print(f"== {name}: {SCENARIOS[name].__doc__}", flush=True)
    began = time.monotonic()
    seconds = MOVE_SECONDS if name == "move" else SCENARIO_SECONDS
    with workspace() as (root, _), time_limit(seconds):
        SCENARIOS[name](root, binary)
    print(f"== {name} passed in {time.monotonic() - began:.0f} s", flush=True)


def main() -> None:
    listed = "".join(f"\n  {name:12} {scenario.__doc__}" for name, scenario in SCENARIOS.items())
    usage = f"{__doc__}{listed}"
    binary = binary_argument(usage)
    # `enter_namespaces` adds this word.
    names = [word for word in sys.argv[2:] if word != "inside"]
    names = names or [scenario.__name__ for scenario in USUAL]
    if not set(names) <= set(SCENARIOS):
        sys.exit(usage)
    if len(names) == 1:
        return play(binary, names[0])

    command = [sys.executable, __file__, str(binary)]
    failed = [name for name in names if subprocess.call([*command, name]) != 0]
    if failed:
        sys.exit(f"failed: {', '.join(failed)}")


if __name__ == "__main__":
    main()
