#!/usr/bin/env python3
"""Counts how many answers of differently set-up servers a validator rejects.

The reference is SmolLM2-360M-Instruct in llama-server, with the default thresholds. An answer takes
about 10 CPU-seconds. The exit code is 1 if more than 1 in 50 honest answers is rejected, or if the
substitute passes half of its greedy ones.
"""

import argparse
import json
import secrets
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

import prerequisites
import servers
from demo import ENVIRONMENT
from prerequisites import ExampleError, progress

from tests.harness.processes import printable
from tests.harness.script import interrupt_on_signals

SETUPS = {
    "ollama": "Ollama with the Modelfile of this directory",
    "penalty": "llama-server with a default repetition penalty of 1.1",
    "reasoning": "llama-server with reasoning.jinja, as the reference has too",
    "substitute": "llama-server with the 135M model, on at most 12 prompts",
}
SUBSTITUTE_PROMPTS = 12


@dataclass
class Result:
    setup: str
    answers: int
    reasons: list[str]
    greedy_answers: int
    greedy_rejected: int
    worst_greedy_gap: float
    seconds: int
    passed: bool


@contextmanager
def running(setup: str, models: dict[str, Path]) -> Iterator[tuple[str, str]]:
    """Yields the URLs of the reference and of the miner's server."""
    template: list[str | Path] = []
    if setup == "reasoning":
        template = ["--jinja", "--chat-template-file", prerequisites.HERE / "reasoning.jinja"]
    if setup == "ollama":
        miner = servers.ollama(models["360m"], {"smollm2": servers.MODELFILE.read_text()})
    elif setup == "penalty":
        miner = servers.llama_server(models["360m"], "--repeat-penalty", "1.1")
    else:
        miner = servers.llama_server(models["135m" if setup == "substitute" else "360m"], *template)
    with ExitStack() as stack:
        reference = stack.enter_context(servers.llama_server(models["360m"], *template))
        yield reference, stack.enter_context(miner)


def calibrate(*flags: str) -> Any:
    """Returns the measurements of `worker calibrate`, even if no thresholds follow from them."""
    command = [str(prerequisites.ganglion()), "worker", "calibrate", "--json", *flags]
    error = ""
    with tempfile.TemporaryFile() as output:
        with subprocess.Popen(command, stdout=output, stderr=subprocess.PIPE, text=True) as process:
            try:
                for line in process.stderr or ():
                    if line.startswith("{"):
                        error = json.loads(line)["errors"][0]["message"]
                    else:
                        progress(f"  {line.rstrip()}")
            except KeyboardInterrupt:
                process.terminate()
                raise
        if output.tell() == 0:
            raise ExampleError(printable(error) or f"ganglion exited with {process.returncode}")
        output.seek(0)
        return json.load(output)


def measure(setup: str, models: dict[str, Path], prompts: int, seed: int) -> Result:
    prompts = min(prompts, SUBSTITUTE_PROMPTS) if setup == "substitute" else prompts
    began = time.monotonic()
    with running(setup, models) as (reference, miner):
        flags = ["--reference", reference, "--honest", miner]
        rows = calibrate(*flags, "--prompts", str(prompts), "--seed", str(seed))["honest"]
    reasons = [printable(row["rejected"]) for row in rows if row["rejected"]]
    greedy = [row for row in rows if row["kind"] == "greedy"]
    caught = sum(bool(row["rejected"]) for row in greedy)
    passed = 2 * caught > len(greedy) if setup == "substitute" else 50 * len(reasons) <= len(rows)
    worst = max((row["worst"] for row in greedy), default=0.0)
    seconds = round(time.monotonic() - began)
    return Result(setup, len(rows), reasons, len(greedy), caught, worst, seconds, passed)


def show(result: Result) -> None:
    print(
        f"{result.setup}: {len(result.reasons)} of {result.answers} answers rejected, "
        f"{result.greedy_rejected} of {result.greedy_answers} greedy ones; "
        f"worst greedy gap {result.worst_greedy_gap:.3f}; {result.seconds} s: "
        + ("passed" if result.passed else "FAILED")
    )
    for reason in result.reasons[:3]:
        print(f"  {reason}")
    sys.stdout.flush()


def parse_arguments() -> argparse.Namespace:
    listing = [f"  {name:<11} {about}" for name, about in SETUPS.items()]
    ollama = "  OLLAMA           Ollama (default: ollama on PATH)"
    parser = argparse.ArgumentParser(
        description=__doc__,
        epilog="\n".join(["set-ups:", *listing, "", ENVIRONMENT, ollama]),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("setups", nargs="*", metavar="SETUP", help="see below (default: all)")
    add("--prompts", type=int, default=50, metavar="N", help="per set-up (default: %(default)s)")
    add("--seed", type=int, metavar="N", help="selects the prompts (default: random)")
    add(
        "--models",
        type=Path,
        default=prerequisites.DEFAULT_MODELS,
        metavar="DIR",
        help="directory of the converted models (default: %(default)s)",
    )
    add("--json", action="store_true", help="print the results as JSON")
    args = parser.parse_args()
    for name in args.setups:
        if name not in SETUPS:
            parser.error(f"unknown set-up {name!r}: expected one of {', '.join(SETUPS)}")
    if not 2 <= args.prompts <= 10_000:
        parser.error("--prompts must be 2 to 10000")
    if args.seed is not None and not 0 <= args.seed < 1 << 63:
        parser.error("--seed must be 0 to 2^63 - 1")
    return args


def main() -> int:
    args = parse_arguments()
    interrupt_on_signals()
    seed = secrets.randbits(32) if args.seed is None else args.seed
    setups = list(dict.fromkeys(args.setups or SETUPS))
    results: list[Result] = []
    errors: list[str] = []
    try:
        if "ollama" in setups:
            servers.ollama_executable()
        models = prerequisites.models(args.models, "360m", "135m")
        for setup in setups:
            progress(f"{setup}: {SETUPS[setup]}; seed {seed}")
            results.append(measure(setup, models, args.prompts, seed + list(SETUPS).index(setup)))
            if not args.json:
                show(results[-1])
    except (ExampleError, OSError) as error:
        errors.append(str(error))
    except KeyboardInterrupt:
        errors.append("interrupted")
    passed = not errors and all(result.passed for result in results)
    if args.json:
        report = {"passed": passed, "seed": seed, "errors": errors}
        print(json.dumps({**report, "results": [asdict(one) for one in results]}, indent=2))
    for message in errors:
        progress(f"error: {message}")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
