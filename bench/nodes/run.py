#!/usr/bin/env python3
"""Runs benchmarks of real nodes, and prints Markdown tables. Use an otherwise idle machine."""

import argparse
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from bench.nodes import (
    commands,
    disk,
    earnings,
    histories,
    migration,
    profiles,
    pruning,
    returning,
    steps,
    testnets,
)
from bench.nodes.nodes import Setup, Size
from tests.harness import REPOSITORY
from tests.harness.checks import CheckError
from tests.harness.processes import find_binary
from tests.harness.script import interrupt_on_signals

TARGET = REPOSITORY / "target"
BENCHMARKS = {
    "catch-up": histories.catch_up,
    "returning": returning.returning,
    "age": histories.age,
    "pruning": pruning.pruning,
    "years": pruning.years,
    "growth": histories.growth,
    "disk": disk.disk,
    "migration": migration.migration,
    "explorer": histories.explorer,
    "earnings": earnings.earnings,
    "commands": commands.commands,
    "steps": steps.steps,
    "idle": testnets.idle,
    "profile": profiles.profile,
    "processes": testnets.processes,
    "streams": testnets.streams,
}


def size(text: str) -> Size:
    return Size(*map(int, text.split("x")))


def main() -> None:
    names = "\n".join(f"  {name:10} {run.__doc__}" for name, run in BENCHMARKS.items())
    parser = argparse.ArgumentParser(
        description=__doc__,
        epilog=f"benchmarks:\n{names}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("names", nargs="+", choices=BENCHMARKS, metavar="BENCHMARK")
    parser.add_argument("--binary", help="default: GANGLION_BINARY, or the release build")
    parser.add_argument("--soak", type=Path, default=TARGET / "release/ganglion-soak")
    parser.add_argument("--release", type=Path, help="an earlier ganglion to compare with")
    parser.add_argument("--release-soak", type=Path, help="the ganglion-soak of that release")
    parser.add_argument("--rounds", type=int, default=3, help="repetitions, for a median")
    parser.add_argument(
        "--disk-size",
        type=size,
        default=Size(64, 192, 10_000),
        metavar="VALIDATORSxMINERSxEPOCHS",
        help="the history of `disk` and `migration` (default: %(default)s)",
    )
    parser.add_argument(
        "--scratch",
        type=Path,
        default=TARGET,
        help="where `disk` and `migration` put their histories; not a tmpfs",
    )
    parser.add_argument(
        "--histories",
        type=Path,
        default=TARGET / "histories",
        help="where generated histories are kept; a tmpfs makes them much faster",
    )
    options = parser.parse_args()
    options.histories.mkdir(parents=True, exist_ok=True)
    setup = Setup(
        binary=find_binary(options.binary),
        release=options.release,
        soak=options.soak,
        release_soak=options.release_soak,
        directory=options.histories,
        scratch=options.scratch,
        rounds=options.rounds,
        disk_size=options.disk_size,
    )
    interrupt_on_signals()
    for name in options.names:
        print(f"## {name}\n", flush=True)
        BENCHMARKS[name](setup)


if __name__ == "__main__":
    try:
        main()
    except CheckError as error:
        sys.exit(f"error: {error}\n{error.details}".strip())
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"error: {error}")
