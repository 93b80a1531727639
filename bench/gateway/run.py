#!/usr/bin/env python3
"""Runs the selected parts of the benchmark and prints their results."""

import json
import os
import resource
import shlex
import shutil
import signal
import sys
import tempfile
import time
from argparse import Namespace
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import asdict
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from bench.gateway import litellm_proxy, nginx, options, overhead, report, streams, subnet, wrk
from bench.gateway.processes import CORES, find_tool, printable, process_tree
from bench.gateway.wire import Target
from tests.harness.api import Json
from tests.harness.checks import CheckError, progress
from tests.harness.processes import find_binary
from tests.harness.script import interrupt_on_signals


def prepare(args: Namespace) -> None:
    """Checks the prerequisites before anything starts."""
    has_streams = args.part in ("all", "streams")
    if has_streams or "ganglion" in args.targets:
        find_binary()
    if args.part != "streams":
        find_tool("nginx")
        find_tool("wrk")
    # This process holds both ends of every stream.
    needed = 2 * (args.streams if has_streams else args.connections) + 256
    _, limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    if limit < needed:
        raise CheckError(f"the limit on open files is {limit}; raise it to {needed} (ulimit -Hn)")
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))


def make_plan(args: Namespace) -> overhead.Plan:
    return overhead.Plan(
        modes=args.modes,
        tokens=[f" {index}" for index in range(args.tokens)],
        repetitions=args.repetitions,
        latency_seconds=args.latency_seconds,
        throughput_seconds=args.throughput_seconds,
        connections=args.connections,
    )


@contextmanager
def start_targets(args: Namespace, directory: Path) -> Iterator[list[Target]]:
    directory.mkdir()
    with ExitStack() as stack:
        address, direct = stack.enter_context(nginx.upstream(directory, make_plan(args).tokens))
        targets = [direct]
        if "nginx" in args.targets:
            targets.append(stack.enter_context(nginx.chain(directory, address)))
        if "litellm" in args.targets:
            progress("starting LiteLLM")
            cache = args.cache.resolve()
            proxy = litellm_proxy.proxy(directory, address, cache, args.litellm_version)
            targets.append(stack.enter_context(proxy))
        if "ganglion" in args.targets:
            progress("starting a testnet")
            net = subnet.running(find_binary(), directory, address, validators=1)
            targets.append(stack.enter_context(net).target)
        yield targets


def serve(args: Namespace, directory: Path) -> None:
    """Keeps the servers running for a profiler, until a signal arrives."""
    plan = make_plan(args)
    with start_targets(args, directory / "overhead") as targets:
        listing: Json = {}
        lines = []
        for target in targets:
            pids = {name: process_tree(pid) for name, pid in target.pids.items()}
            commands = {}
            for mode in plan.modes:
                overhead.verify(target, mode, plan.tokens)
                for kind, connections in ("latency", 1), ("throughput", plan.connections):
                    command = wrk.command(target.requests[mode], connections, 10)
                    commands[f"{mode} {kind}"] = shlex.join(command)
            listing[target.name] = {"pids": pids, "commands": commands}
            lines.append(target.name)
            lines += [f"  {name}: pid {' '.join(map(str, tree))}" for name, tree in pids.items()]
            lines += [f"  {name}:\n    {command}" for name, command in commands.items()]
        document = {"pid": os.getpid(), "directory": str(directory), "targets": listing}
        print(json.dumps(document) if args.json else "\n".join(lines), flush=True)
        progress(f"logs are in {directory}; stop with Ctrl-C or `kill {os.getpid()}`")
        try:
            signal.pause()
        except KeyboardInterrupt:
            progress("stopping")


def benchmark(args: Namespace, directory: Path) -> bool:
    """Prints the results, and returns whether every goal is met."""
    started = time.monotonic()
    result: Json = {"cores": CORES, "load_average_before": round(os.getloadavg()[0], 2)}
    checks: list[report.Check] = []

    def show(text: str) -> None:
        if not args.json:
            print(printable(text), end="\n\n", flush=True)

    show("{cores} cores, load average {load_average_before} before the run".format(**result))
    if args.part in ("all", "overhead"):
        plan = make_plan(args)
        with start_targets(args, directory / "overhead") as targets:
            modes = overhead.measure(targets, plan)
        versions = {target.name: target.version for target in targets}
        settings = {**asdict(plan), "tokens": args.tokens}
        result["overhead"] = {"settings": settings, "versions": versions, "modes": modes}
        checks += overhead.checks(modes)
        show("; ".join(f"{name}: {version}" for name, version in versions.items()))
        show(report.overhead(modes, plan.connections))
    if args.part in ("all", "streams"):
        home = directory / "streams"
        home.mkdir()
        result["streams"] = streams.measure(
            find_binary(), home, args.streams, args.stream_seconds, args.token_rate
        )
        checks += streams.checks(result["streams"])
        show(report.streams(result["streams"]))
    result["checks"] = [{**asdict(check), "met": check.met} for check in checks]
    result["seconds"] = round(time.monotonic() - started)
    show(f"{report.verdict(checks)}\n\nFinished in {result['seconds']} s.")
    if args.json:
        print(json.dumps(result, indent=2))
    return all(check.met for check in checks)


def main() -> int:
    args = options.parse()
    interrupt_on_signals()
    directory = Path(tempfile.mkdtemp(prefix="ganglion-bench-"))
    keep = args.keep
    try:
        prepare(args)
        if args.part == "serve":
            serve(args, directory)
            return 0
        return 0 if benchmark(args, directory) else 1
    except (CheckError, OSError) as error:
        progress(f"error: {printable(str(error))}")
        keep = any(directory.iterdir())
        return 2
    except KeyboardInterrupt:
        return 130
    finally:
        if keep:
            progress(f"configurations and logs are in {directory}")
        else:
            shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
