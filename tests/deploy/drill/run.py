#!/usr/bin/env python3
"""Causes incidents on a launched subnet, and checks whom the shipped alerts page.

Each operator has a real Prometheus and Alertmanager, and one more pair watches all nodes. Without
names, it plays every run. Incidents that are named one by one share a subnet.

Needs root, cc, ip, unshare, setpriv, /usr/bin/python3, prometheus and prometheus-alertmanager.
The incident anchor-chain-down also needs anvil, and a program with the feature `evm`.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from tests.deploy.drill.exercise import Exercise
from tests.deploy.drill.hold import hold
from tests.deploy.drill.inbox import Inbox
from tests.deploy.drill.incidents import ROUTINE, RUNS, Incident
from tests.deploy.drill.monitoring import Monitoring
from tests.deploy.drill.subnet import Subnet
from tests.deploy.drill.verdict import Outcome, table
from tests.harness import REPOSITORY
from tests.harness.api import in_thread
from tests.harness.processes import run
from tests.harness.script import enter_namespaces, interrupt_on_signals, time_limit

INCIDENTS = {incident.name: incident for incidents in RUNS.values() for incident in incidents}
RUN_SECONDS = 25 * 60
# Every run but `routine` divides the durations of the shipped files by this. The shortest range
# in a paging rule, two minutes, then still spans an epoch.
FACTOR = 12
OUTER_PID = "DRILL_OUTER_PID"


def arguments() -> argparse.Namespace:
    runs = [f"  {name}: {', '.join(one.name for one in run)}" for name, run in RUNS.items()]
    parser = argparse.ArgumentParser(
        description=__doc__,
        epilog="\n".join(["runs and their incidents:", *runs]),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("binary", type=Path, metavar="PATH_OF_GANGLION")
    parser.add_argument("names", nargs="*", metavar="NAME", help="a run or an incident")
    parser.add_argument(
        "--hold",
        metavar="INCIDENT",
        choices=[name for name, incident in INCIDENTS.items() if incident not in ROUTINE],
        help="cause this incident, print its page, and wait until you have repaired it",
    )
    parser.add_argument(
        "--output",
        type=Path,
        default=REPOSITORY / "target/ci/drill",
        metavar="DIR",
        help="keep each run's notifications, table and logs here (default: target/ci/drill)",
    )
    parser.add_argument(
        "--anchor-binary",
        type=Path,
        metavar="PATH",
        help="the program of the node that anchors, if PATH_OF_GANGLION lacks the feature `evm`",
    )

    # `enter_namespaces` adds the word "inside".
    options = parser.parse_intermixed_args([word for word in sys.argv[1:] if word != "inside"])
    if unknown := set(options.names) - {*RUNS, *INCIDENTS}:
        parser.error(f"no run or incident is named {', '.join(sorted(unknown))}")
    if options.hold and options.names:
        parser.error("--hold takes the place of other names")
    return options


def batches(names: Sequence[str]) -> list[list[str]]:
    """Splits the names into those that share a subnet."""
    routine = [name for name in names if INCIDENTS.get(name) in ROUTINE]
    shortened = [name for name in names if name in INCIDENTS and name not in routine]
    runs = [[name] for name in names if name in RUNS]
    return [batch for batch in (*runs, shortened, routine) if batch]


@contextmanager
def prepared(options: argparse.Namespace, output: Path, factor: int) -> Iterator[Exercise]:
    """Creates the machines and the project. Only what is written to `output` outlives them."""
    interrupt_on_signals()
    for old in ("logs", "machines"):
        shutil.rmtree(output / old, ignore_errors=True)
    (output / "repair").unlink(missing_ok=True)
    (output / "logs").mkdir(parents=True)

    with ExitStack() as stack:
        root = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="ganglion-")))
        # On a disk that other programs keep busy, alerts about slow writes would be right.
        run("mount", "-t", "tmpfs", "none", root)
        stack.callback(run, "umount", "--lazy", root)
        (root / "logs").mkdir()
        run("mount", "--bind", output / "logs", root / "logs")

        subnet = Subnet(root, options.binary, options.anchor_binary)
        stack.callback(subnet.stop)
        inbox = stack.enter_context(in_thread(Inbox(output / "notifications.txt")))
        monitoring = Monitoring(subnet, inbox, factor)
        stack.callback(monitoring.stop)

        subnet.create()
        yield Exercise(monitoring)


def play(options: argparse.Namespace, name: str, incidents: Sequence[Incident]) -> bool:
    """Plays incidents on one subnet, prints their table, and returns whether all passed."""
    output = options.output.resolve() / name
    is_routine = incidents[0] in ROUTINE
    factor = 1 if is_routine else FACTOR
    began = time.monotonic()
    outcomes: list[Outcome] = []
    try:
        with prepared(options, output, factor) as exercise, time_limit(RUN_SECONDS):
            script = exercise.play_routine if is_routine else exercise.play_shortened
            for outcome in script(incidents):
                outcomes.append(outcome)
                (output / "table.txt").write_text(f"{table(outcomes)}\n")
    finally:
        durations = "shipped durations" if is_routine else f"durations divided by {factor}"
        print(f"\n== {name}, with {durations}: {time.monotonic() - began:.0f} s")
        print(f"{table(outcomes)}\nThe notifications and logs are in {output}.", flush=True)
    return not any(outcome.problems for outcome in outcomes)


def play_each(options: argparse.Namespace, planned: list[list[str]]) -> None:
    """Plays each batch in a process of its own, which gets new namespaces."""
    command = [sys.executable, __file__, options.binary, "--output", options.output]
    if options.anchor_binary:
        command += ["--anchor-binary", options.anchor_binary]
    failed = [name for batch in planned if subprocess.call([*command, *batch]) for name in batch]
    if failed:
        sys.exit(f"failed: {', '.join(failed)}")


def main() -> None:
    options = arguments()
    planned = batches(options.names or list(RUNS))
    if len(planned) > 1 and not options.hold:
        return play_each(options, planned)

    # `unshare` keeps this process's id, by which a person's shell finds the namespaces.
    os.environ.setdefault(OUTER_PID, str(os.getpid()))
    enter_namespaces()
    if options.hold:
        output = options.output.resolve() / "held"
        with prepared(options, output, FACTOR) as exercise:
            return hold(exercise, INCIDENTS[options.hold], output, os.environ[OUTER_PID])

    [names] = planned
    incidents = RUNS.get(names[0]) or [INCIDENTS[name] for name in names]
    sys.exit(0 if play(options, names[0], incidents) else 1)


if __name__ == "__main__":
    main()
