#!/usr/bin/env python3
"""Measures what cheating miners earn, relative to an honest miner in the same testnet.

Each scenario takes a few minutes. The exit code is 1 if any result misses its limit.
"""

import argparse
import json
import sys
import time
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Any

import localnet
import prerequisites
from demo import ENVIRONMENT
from localnet import Localnet
from prerequisites import ExampleError, progress
from scenarios import QUIZ, SCENARIOS, SHARED, Plan, Scenario, plans

from tests.harness.script import interrupt_on_signals

QUIZ_REQUESTS = 20


@dataclass
class Miner:
    incentive: float
    answered: int
    tasks: int
    service: float | None
    last_problem: str | None


@dataclass
class Result:
    scenario: str
    ratio: float | None
    limit: float
    epochs: int
    seconds: int
    miners: dict[str, Miner]
    failures: list[str]
    # Of QUIZ_REQUESTS gateway requests; quiz only.
    requests_to_honest: int | None = None


def summarize(incentive: float, rows: list[dict[str, Any]]) -> Miner:
    return Miner(
        incentive,
        answered=sum(row["answered"] for row in rows),
        tasks=sum(row["tasks"] for row in rows),
        service=next((row["service"] for row in reversed(rows) if row["score"] is not None), None),
        last_problem=localnet.last_problem(rows),
    )


def judge(scenario: Scenario, miners: dict[str, Miner], epochs: int, seconds: int) -> Result:
    honest, others = miners["honest"], {name: miners[name] for name in scenario.miners}
    earned = sum(miner.incentive for miner in others.values())
    ratio = earned / honest.incentive if honest.incentive else None
    # A miner that is down earns nothing either, which would prove nothing.
    failures = [f"{name} answered no task" for name, one in others.items() if not one.answered]
    if ratio is None:
        failures.append("the honest miner earned nothing")
    elif ratio > scenario.limit or (scenario is QUIZ and ratio == scenario.limit):
        failures.append("the ratio misses its limit")
    if scenario is SHARED and honest.answered == honest.tasks:
        failures.append("the server was not saturated")
    shown = {"honest": honest, **others}
    return Result(scenario.name, ratio, scenario.limit, epochs, seconds, shown, failures)


def count_requests_to_honest(net: Localnet) -> int:
    # The prompts begin differently, because requests with a common prefix prefer one miner.
    prompts = [f"{number} plus 1 is what?" for number in range(QUIZ_REQUESTS)]
    hotkeys = [net.chat(prompt, max_tokens=1)["ganglion"]["hotkey"] for prompt in prompts]
    return sum(net.miners[hotkey] == "honest" for hotkey in hotkeys)


def run(plan: Plan, args: argparse.Namespace) -> list[Result]:
    name = "+".join(scenario.name for scenario in plan.scenarios)
    epochs = args.epochs or max(scenario.epochs for scenario in plan.scenarios)
    if args.probes is not None:
        plan = replace(plan, params={**plan.params, "probes": args.probes})
    ganglion, file = prerequisites.ganglion(), plan.render(args.models, args.time_factor)
    began, epoch = time.monotonic(), 0
    with localnet.running(ganglion, file, args.dir and args.dir / name) as net:
        progress(f"{name}: {epochs} epochs of {net.epoch_seconds:.0f} s; logs in {net.directory}")
        while epoch < epochs:
            epoch, incentives = net.next_epoch(epoch)
            progress(f"  {net.epoch_line(epoch, incentives)}")
        rows = net.outcomes(epoch)
        miners = {miner: summarize(share, rows[miner]) for miner, share in incentives.items()}
        seconds = round(time.monotonic() - began)
        results = [judge(scenario, miners, epoch, seconds) for scenario in plan.scenarios]
        if plan.scenarios == [QUIZ]:
            results[0].requests_to_honest = count = count_requests_to_honest(net)
            if 2 * count <= QUIZ_REQUESTS:
                results[0].failures.append("the 360M model did not get most requests")
    return results


def show(result: Result) -> None:
    ratio = "undefined" if result.ratio is None else f"{result.ratio:.3f}"
    verdict = "FAILED: " + "; ".join(result.failures) if result.failures else "passed"
    print(f"{result.scenario}: ratio {ratio}, limit {result.limit:g}: {verdict}")
    print(f"  {'miner':<18} {'incentive':>9} {'answers':>9} {'service':>8}  last problem")
    for name, miner in result.miners.items():
        answers = f"{miner.answered}/{miner.tasks}"
        service = "-" if miner.service is None else f"{miner.service:.3f}"
        problem = miner.last_problem or "-"
        print(f"  {name:<18} {miner.incentive:>9.1%} {answers:>9} {service:>8}  {problem}")
    if result.requests_to_honest is not None:
        print(f"  the 360M model got {result.requests_to_honest} of {QUIZ_REQUESTS} requests")
    sys.stdout.flush()


def parse_arguments() -> argparse.Namespace:
    listing = [f"  {s.name:<18} {s.about} (limit {s.limit:g})" for s in SCENARIOS.values()]
    parser = argparse.ArgumentParser(
        description=__doc__,
        epilog="\n".join(["scenarios:", *listing, "", ENVIRONMENT]),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("scenarios", nargs="*", metavar="SCENARIO", help="see below (default: all)")
    add("--together", action="store_true", help="run the chat-fidelity cheats in one testnet")
    add("--epochs", type=int, metavar="N", help="1 to 30 (default: 3 to 8, by scenario)")
    add("--probes", type=int, metavar="N", help="per miner, gateway and epoch (default: 1; quiz 0)")
    add(
        "--time-factor",
        type=float,
        default=1.0,
        metavar="F",
        help="multiply the answer and scoring times by 0.1 to 10; raise it if miners are late",
    )
    add(
        "--models",
        type=Path,
        default=prerequisites.DEFAULT_MODELS,
        metavar="DIR",
        help="directory of the converted models (default: %(default)s)",
    )
    add("--dir", type=Path, help="keep the nodes' data and logs in this directory")
    add("--json", action="store_true", help="print the results as JSON")
    args = parser.parse_args()
    for name in args.scenarios:
        if name not in SCENARIOS:
            parser.error(f"unknown scenario {name!r}: expected one of {', '.join(SCENARIOS)}")
    if args.epochs is not None and not 1 <= args.epochs <= 30:
        parser.error("--epochs must be 1 to 30")
    if args.probes is not None and not 0 <= args.probes <= 64:
        parser.error("--probes must be 0 to 64")
    if not 0.1 <= args.time_factor <= 10:
        parser.error("--time-factor must be 0.1 to 10")
    return args


def main() -> int:
    args = parse_arguments()
    interrupt_on_signals()
    chosen = [SCENARIOS[name] for name in dict.fromkeys(args.scenarios or SCENARIOS)]
    results: list[Result] = []
    errors: list[str] = []
    try:
        for plan in plans(chosen, args.together):
            for result in run(plan, args):
                results.append(result)
                if not args.json:
                    show(result)
    except (ExampleError, OSError) as error:
        errors.append(str(error))
    except KeyboardInterrupt:
        errors.append("interrupted")
    passed = not errors and not any(result.failures for result in results)
    if args.json:
        report = {"passed": passed, "errors": errors, "results": [asdict(one) for one in results]}
        print(json.dumps(report, indent=2))
    for message in errors:
        progress(f"error: {message}")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
