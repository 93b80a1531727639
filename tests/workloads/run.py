#!/usr/bin/env python3
"""Runs acceptance scenarios on local testnets and prints one line of figures for each.

The binary is GANGLION_BINARY, or the release build. The group `mixed` also needs the binary of
the newest release in GANGLION_RELEASE.
Exit code: 0 if all passed, 1 if one failed, 2 for wrong usage.
"""

import argparse
import json
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness.api import Json
from tests.harness.checks import CheckError
from tests.harness.processes import find_binary
from tests.harness.script import interrupt_on_signals, time_limit
from tests.workloads import (
    apps,
    causes,
    crowd,
    downloads,
    flood,
    gpu,
    heats,
    leaders,
    loaded,
    mixed,
    params,
    private,
    restart,
    sizes,
    small,
    traffic,
    transfer,
)
from tests.workloads.scenario import Context, Scenario

SCENARIOS = [
    *sizes.SCENARIOS,
    *restart.SCENARIOS,
    *small.SCENARIOS,
    *traffic.SCENARIOS,
    *causes.SCENARIOS,
    *crowd.SCENARIOS,
    *heats.SCENARIOS,
    *leaders.SCENARIOS,
    *gpu.SCENARIOS,
    *private.SCENARIOS,
    *downloads.SCENARIOS,
    *flood.SCENARIOS,
    *apps.SCENARIOS,
    *loaded.SCENARIOS,
    *mixed.SCENARIOS,
    *params.SCENARIOS,
    *transfer.SCENARIOS,
]


def make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="GROUP_OR_SCENARIO", help="or `all`")
    parser.add_argument("--json", action="store_true", help="print one JSON object at the end")
    parser.add_argument("--list", action="store_true", help="list the scenarios and run none")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the testnets below DIR")
    return parser


def select(parser: argparse.ArgumentParser, names: list[str]) -> list[Scenario]:
    def aliases(scenario: Scenario) -> set[str]:
        return {"all", scenario.group, scenario.name}

    for name in names:
        if not any(name in aliases(one) for one in SCENARIOS):
            parser.error(f"unknown group or scenario {name!r}; see --list")
    return [one for one in SCENARIOS if aliases(one) & set(names)]


def run(scenario: Scenario, context: Context) -> Json:
    began = time.monotonic()
    result: Json = {"name": scenario.name, "group": scenario.group, "figures": {}, "error": None}
    try:
        with time_limit(scenario.limit):
            result["figures"] = scenario.run(context)
    except CheckError as error:
        result["error"] = str(error)
        print(error.details, file=sys.stderr)
    except (OSError, subprocess.TimeoutExpired) as error:
        result["error"] = str(error)
    return {**result, "passed": result["error"] is None, "seconds": round(time.monotonic() - began)}


def run_in_directory(scenario: Scenario, binary: Path, keep: Path | None) -> Json:
    if keep is not None:
        keep.mkdir(parents=True, exist_ok=True)
    directory = Path(tempfile.mkdtemp(prefix=f"{scenario.name}-", dir=keep)).resolve()
    try:
        result = run(scenario, Context(binary, directory))
        return {**result, "directory": str(directory) if keep else None}
    finally:
        if keep is None:
            shutil.rmtree(directory, ignore_errors=True)


def describe(result: Json) -> str:
    figures = " ".join(f"{name}={value}" for name, value in result["figures"].items())
    verdict = "ok" if result["passed"] else "FAILED"
    line = f"{verdict:6} {result['name']:14} {result['seconds']:3} s  {result['error'] or figures}"
    return line + (f"  [{result['directory']}]" if result["directory"] else "")


def main() -> int:
    parser = make_parser()
    options = parser.parse_args()
    if not options.names and not options.list:
        parser.error("name a group, a scenario or `all`; see --list")
    scenarios = select(parser, options.names or ["all"])
    if options.list:
        rows = [{"group": s.group, "name": s.name, "description": s.description} for s in scenarios]
        lines = ["{group:8} {name:15} {description}".format(**row) for row in rows]
        print(json.dumps(rows, indent=2) if options.json else "\n".join(lines))
        return 0
    try:
        binary = find_binary()
    except CheckError as error:
        parser.error(str(error))
    interrupt_on_signals()
    results = []
    for scenario in scenarios:
        results.append(run_in_directory(scenario, binary, options.keep))
        print(describe(results[-1]), file=sys.stderr if options.json else sys.stdout, flush=True)
    passed = all(result["passed"] for result in results)
    if options.json:
        print(json.dumps({"passed": passed, "scenarios": results}, indent=2))
    return 0 if passed else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
