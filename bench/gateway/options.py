"""The command line."""

import argparse
import os
from collections.abc import Callable, Sequence
from pathlib import Path

from . import litellm_proxy

TARGETS = ("direct", "nginx", "litellm", "ganglion")
MODES = ("stream", "plain")

DESCRIPTION = """\
Benchmark the gateway on loopback. README.md beside this script describes the method.

parts:
  all       overhead, then streams (the default; under 4 minutes)
  overhead  latency and throughput beside two nginx proxies and LiteLLM
  streams   memory and epochs with many slow streams
  serve     start the servers of `overhead`, print pids and load commands, wait for Ctrl-C
"""
EPILOG = """\
The node is GANGLION_BINARY, or target/release/ganglion. Needs Linux, nginx and wrk.
Exit code: 0 if every goal is met, 1 if one is missed, 2 if the benchmark could not run.

examples:
  %(prog)s --json > result.json
  %(prog)s overhead --targets nginx,ganglion --modes stream --repetitions 1
  %(prog)s serve --targets ganglion
"""

# Flag, default, minimum, maximum and help.
OVERHEAD_NUMBERS = [
    ("--repetitions", 3, 1, 100, "turns of each target in each mode"),
    ("--latency-seconds", 1, 1, 600, "length of a run at one connection"),
    ("--throughput-seconds", 2, 1, 600, "length of a run at many; LiteLLM gets 3 times as long"),
    ("--connections", 64, 2, 1000, "connections of a throughput run"),
    ("--tokens", 16, 1, 1000, "tokens in the upstream's answer"),
]
STREAMS_NUMBERS = [
    ("--streams", 1000, 1, 4096, "concurrent streams"),
    ("--stream-seconds", 30, 2, 300, "length of each stream"),
    ("--token-rate", 5, 1, 100, "tokens per second and stream"),
]


def _between(low: int, high: int) -> Callable[[str], int]:
    def integer(text: str) -> int:
        if not low <= int(text) <= high:
            raise argparse.ArgumentTypeError(f"must be from {low} to {high}")
        return int(text)

    return integer


def _subset(choices: Sequence[str]) -> Callable[[str], list[str]]:
    def parse_list(text: str) -> list[str]:
        names = text.split(",")
        if not set(names) <= set(choices):
            raise argparse.ArgumentTypeError(f"expected one or more of {','.join(choices)}")
        return [name for name in choices if name in names]

    return parse_list


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="bench/gateway/run.py",
        usage="%(prog)s [PART] [OPTIONS]",
        description=DESCRIPTION,
        epilog=EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parts = ("all", "overhead", "streams", "serve")
    parser.add_argument("part", nargs="?", default="all", choices=parts, help=argparse.SUPPRESS)
    parser.add_argument("--json", action="store_true", help="print one JSON object")
    parser.add_argument("--keep", action="store_true", help="keep configurations and logs")
    overhead, streams = map(parser.add_argument_group, ("overhead and serve", "streams"))
    for flag, choices, note in (
        ("--targets", TARGETS, "; direct always runs"),
        ("--modes", MODES, ""),
    ):
        text = f"some of {','.join(choices)} (default: all{note})"
        overhead.add_argument(
            flag, type=_subset(choices), default=choices, metavar="LIST", help=text
        )
    for group, numbers in (overhead, OVERHEAD_NUMBERS), (streams, STREAMS_NUMBERS):
        for flag, default, low, high, text in numbers:
            text = f"{text} (default: {default})"
            group.add_argument(
                flag, type=_between(low, high), default=default, metavar="N", help=text
            )
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "ganglion-bench"
    overhead.add_argument(
        "--cache",
        type=Path,
        default=os.environ.get("GANGLION_BENCH_CACHE") or cache,
        metavar="DIR",
        help="where LiteLLM is installed (default: GANGLION_BENCH_CACHE, or "
        "~/.cache/ganglion-bench)",
    )
    overhead.add_argument(
        "--litellm-version",
        default=litellm_proxy.VERSION,
        metavar="VERSION",
        help="release to compare with (default: %(default)s)",
    )
    return parser.parse_args()
