#!/usr/bin/env python3
"""Takes projects from `ganglion create` to a public subnet and its upgrades, as their users would.

Every person is an ordinary user in a network namespace, and answers questions on a terminal.

Usage: run.py PATH-OF-ganglion [SCENARIO...]
Needs root, `ip`, `unshare`, `setpriv`, bubblewrap, and /usr/bin/python3 with the module venv.
The chat scenarios also need llama-server, and in $GANGLION_MODELS the model 135m of
examples/chat/models.py. Without a name, all of these run:
"""

import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.authoring import developing, founding, upgrades
from tests.authoring.people import World
from tests.harness.script import binary_argument, enter_namespaces, time_limit, workspace

SCENARIO_SECONDS = 1500
SCENARIOS = {
    scenario.__name__: scenario
    for scenario in (
        *(developing.dev, developing.templates, developing.chat_template, developing.shares),
        developing.checks,
        *(founding.launch, founding.late, founding.restore, founding.competition, founding.chat),
        *(upgrades.upgrade, upgrades.admit, upgrades.cancel, upgrades.undo, upgrades.rules),
    )
}


def play(binary: Path, name: str) -> None:
    enter_namespaces()
    print(f"== {name}: {SCENARIOS[name].__doc__}", flush=True)
    began = time.monotonic()
    with workspace() as (root, stack), time_limit(SCENARIO_SECONDS):
        world = World(root, binary)
        stack.callback(world.stop)
        SCENARIOS[name](world)
    print(f"== {name} passed in {time.monotonic() - began:.0f} s", flush=True)


def main() -> None:
    listed = "".join(f"\n  {name:14} {scenario.__doc__}" for name, scenario in SCENARIOS.items())
    usage = f"{__doc__}{listed}"
    binary = binary_argument(usage)
    # `enter_namespaces` adds this word.
    names = [word for word in sys.argv[2:] if word != "inside"] or list(SCENARIOS)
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
