#!/usr/bin/env python3
"""Compares the CPU time of an answer in Ganglion, Bittensor and FastAPI."""

import argparse
import json
import os
import sys
from contextlib import redirect_stdout
from dataclasses import asdict
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
# Idle threads of numpy's BLAS would use CPU time.
os.environ["OPENBLAS_NUM_THREADS"] = "1"

from bench.peers import others, subnet, verdict
from bench.peers.meter import Costs
from bench.peers.payloads import SMALL_SAMPLES
from tests.harness import REPOSITORY
from tests.harness.checks import CheckError, progress
from tests.harness.processes import find_binary
from tests.harness.script import workspace

PARTS = ("fastapi", "bittensor", "calls", "rounds")
SAMPLES_MIN = 30


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)} (default: all)")
    add("--samples", type=int, default=SAMPLES_MIN, help="answers per large payload (default: 30)")
    add("--phase-seconds", type=int, default=5, help="time to answer, and to score (default: 5)")
    add("--json", action="store_true", help="print one JSON object")
    args = parser.parse_args()
    if unknown := set(args.parts) - set(PARTS):
        parser.error(f"unknown part {min(unknown)}: choose from {', '.join(PARTS)}")
    if not SAMPLES_MIN <= args.samples < SMALL_SAMPLES:
        parser.error(f"--samples must be from {SAMPLES_MIN} to {SMALL_SAMPLES - 1}")
    del sys.argv[1:]  # Bittensor's SDK parses the command line.
    return args


def measure(args: argparse.Namespace) -> dict[str, Costs]:
    parts = args.parts or PARTS
    if "bittensor" in parts:
        others.require_offline()
    binary = find_binary() if {"calls", "rounds"} & set(parts) else Path()
    results = {}
    with workspace() as (root, _), redirect_stdout(sys.stderr):
        # Bittensor's SDK writes to the home directory.
        os.environ.update(HOME=str(root), PYTHONPATH=f"{REPOSITORY}:{REPOSITORY / 'sdk/python'}")
        os.chdir(root)
        for part in dict.fromkeys(parts):
            progress(f"measuring {part}")
            if part == "rounds":
                results[part] = subnet.rounds(binary, root / part, args.samples, args.phase_seconds)
            elif part == "calls":
                results[part] = subnet.calls(binary, root / part, args.samples)
            elif part == "bittensor":
                results[part] = others.bittensor(root, args.samples)
            else:
                results[part] = others.fastapi(root, args.samples)
    return results


def show(results: dict[str, Costs], ratios: verdict.Ratios) -> None:
    print("PART       PAYLOAD  SAMPLES   CPU MS   RATIO  BY PROCESS")
    for part, costs in results.items():
        for kind, cost in costs.items():
            ratio = f"{ratios[part][kind]:.2f}" if part in ratios else "-"
            shares = ", ".join(f"{name} {ms:.2f}" for name, ms in cost.processes.items())
            print(f"{part:10} {kind:8} {cost.samples:7} {cost.ms:8.2f} {ratio:>7}  {shares}")


def main() -> int:
    args = arguments()
    try:
        results = measure(args)
    except (CheckError, ImportError) as error:
        progress(f"cannot measure: {error}")
        return 2
    ratios = verdict.ratios(results)
    failures = verdict.failures(ratios)
    if args.json:
        report = {"costs": results, "ratios": ratios, "failures": failures}
        print(json.dumps({**report, "load": os.getloadavg()[0]}, default=asdict))
    else:
        show(results, ratios)
    for failure in failures:
        progress(f"outside the limit: {failure}")
    if not ratios.keys() & verdict.LIMITS.keys():
        progress("no limit was checked: that needs the part bittensor, and calls or rounds")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
