#!/usr/bin/env python3
"""Runs benchmarks of real nodes, and prints Markdown tables. Use an otherwise idle machine."""

import argparse
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from bench import histories, testnets
from bench.nodes import BenchError, Setup

TARGET = Path(__file__).resolve().parents[2] / "target"
BENCHMARKS = {
    "catch-up": histories.catch_up,
    "age": histories.age,
    "growth": histories.growth,
    "explorer": histories.explorer,
    "idle": testnets.idle,
    "processes": testnets.processes,
    "streams": testnets.streams,
}


def main() -> int:
    names = "\n".join(f"  {name:10} {run.__doc__}" for name, run in BENCHMARKS.items())
    parser = argparse.ArgumentParser(
        description=__doc__,
        epilog=f"benchmarks:\n{names}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("names", nargs="+", choices=BENCHMARKS, metavar="BENCHMARK")
    parser.add_argument("--binary", type=Path, default=TARGET / "release/ganglion")
    parser.add_argument("--soak", type=Path, default=TARGET / "release/ganglion-soak")
    parser.add_argument("--release", type=Path, help="a build of commit 64a8e2b")
    parser.add_argument(
        "--histories",
        type=Path,
        default=TARGET / "histories",
        help="where generated histories are kept; a tmpfs makes them much faster",
    )
    options = parser.parse_args()
    options.histories.mkdir(parents=True, exist_ok=True)
    setup = Setup(options.binary, options.release, options.soak, options.histories)
    try:
        for name in options.names:
            print(f"## {name}\n", flush=True)
            BENCHMARKS[name](setup)
    except (BenchError, OSError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
