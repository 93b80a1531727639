#!/usr/bin/env python3
"""Measures what a node costs per epoch. Use an otherwise idle Linux machine.

Runs each binary as its own subnet on loopback, in turn, and then the plain-TCP floor. Prints
Markdown tables, with ratios to the first binary. docs/TESTING.md describes the method.
"""

import argparse
import json
import sys
import tempfile
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import asdict, fields
from pathlib import Path
from statistics import mean, median

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from bench.nodes import floor, releases
from bench.nodes.counters import Cost, Measurement, Shape
from bench.nodes.nodes import table
from tests.harness.checks import CheckError, progress, require
from tests.harness.processes import find_binary
from tests.harness.script import interrupt_on_signals

EXAMPLES = """examples:
  bench/nodes/cost.py --binary 0.3.0=OLD/ganglion --binary now=target/release/ganglion
  bench/nodes/cost.py --binary dist=target/dist/ganglion --limit 3.5 --keep run
  bench/nodes/cost.py --miners 24 --no-floor --json
  bench/nodes/cost.py --no-floor --keep run --during 'perf record -g -o $NET/perf.data -p $PIDS'
"""
# The figures that have a ratio, and their headings.
COMPARED = {
    "cpu_ms": "CPU ms",
    "segments": "TCP segments",
    "anonymous_mib": "Anonymous MiB",
    "pss_mib": "PSS MiB",
    "peers": "Peers",
    "connections": "Connections",
    "certificate_ms": "Certificate ms",
}
FIGURES = COMPARED | {"void_rounds": "Void rounds", "missed_epochs": "Missed epochs"}
TOTALS = {
    "segments": "TCP segments per node, whole namespace",
    "pss_mib": "Summed PSS MiB, with workers",
    "epoch_seconds": "Real epoch s",
}
# A node reports only its latest rounds.
EPOCHS_MAX = 30

Figures = dict[str, float | None]
# Figures by run and role.
Rows = dict[str, dict[str, Figures]]


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"{text} is not a positive integer")
    return int(text)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, epilog=EXAMPLES, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    for flag, default, meaning in [
        ("--validators", 16, "number of validators"),
        ("--miners", 84, "number of miners"),
        ("--epoch-seconds", 60, "length of an epoch"),
        ("--epochs", 3, "epochs to measure, after one to warm up"),
        ("--tasks", 16, "tasks per validator and epoch"),
    ]:
        text = f"{meaning} (default: {default})"
        parser.add_argument(flag, type=positive, default=default, metavar="N", help=text)
    parser.add_argument(
        "--binary",
        action="append",
        metavar="[NAME=]PATH",
        help="may be repeated (default: GANGLION_BINARY, or the release build)",
    )
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--no-floor", action="store_true", help="leave out the floor")
    choice.add_argument("--floor", metavar="PATH", help="its program (default: built with cargo)")
    parser.add_argument(
        "--bystanders", action="store_true", help="also start a bootnode and an observer"
    )
    parser.add_argument(
        "--keep", type=Path, metavar="DIR", help="create this directory for the nodes, and keep it"
    )
    parser.add_argument(
        "--during",
        metavar="COMMAND",
        help="a shell command to run while each binary is measured; it gets SIGINT at the end. "
        "$PIDS lists the nodes' processes with commas, $NET is the testnet's directory, and "
        "$NET/pids has each node's role and process",
    )
    parser.add_argument(
        "--keep-free",
        type=float,
        default=2,
        metavar="GIB",
        help="stop if less memory than this is available (default: %(default)s)",
    )
    parser.add_argument(
        "--limit",
        type=float,
        metavar="RATIO",
        help="exit with 1 if the first binary uses more than this multiple of the CPU time of the "
        "floor with all messages, or has a void round or a missed epoch; skips the other floor",
    )
    parser.add_argument("--json", action="store_true", help="print JSON, also for every node")
    options = parser.parse_args()
    if options.epochs > EPOCHS_MAX:
        parser.error(f"--epochs must be at most {EPOCHS_MAX}")
    if options.limit is not None and options.no_floor:
        parser.error("--limit needs the floor")
    return options


def named_binaries(values: list[str] | None) -> dict[str, Path]:
    if not values:
        return {"current": find_binary()}
    pairs = [(value.split("=")[0], find_binary(value.split("=", 1)[-1])) for value in values]
    require(len(dict(pairs)) == len(pairs), "give each --binary its own name, as in NAME=PATH")
    return dict(pairs)


@contextmanager
def run_directory(kept: Path | None, number: int) -> Iterator[Path]:
    if kept:
        path = kept.resolve() / str(number)
        path.mkdir()
        progress(f"  in {path}")
        yield path
    else:
        with tempfile.TemporaryDirectory(prefix="ganglion-cost-") as scratch:
            yield Path(scratch)


def kept_directory(path: Path | None) -> Path:
    """Creates a directory that outlasts the run, by default among the temporary files."""
    if path:
        path.mkdir(parents=True)
    path = (path or Path(tempfile.mkdtemp(prefix="ganglion-bench-"))).resolve()
    progress(f"logs and data are kept in {path}")
    return path


def measure(options: argparse.Namespace, shape: Shape) -> dict[str, Measurement]:
    binaries = named_binaries(options.binary)
    settings = releases.Options(options.bystanders, options.during, options.keep_free)
    if options.keep:
        options.keep.mkdir(parents=True)
    # Built first, so that a failure wastes no measurement.
    program = None
    if not options.no_floor:
        program = find_binary(options.floor) if options.floor else floor.build()
    runs: dict[str, Measurement] = {}
    for name, binary in binaries.items():
        progress(f"{name}: {binary}")
        with run_directory(options.keep, len(runs) + 1) as directory:
            runs[name] = releases.measure(binary, shape, settings, directory)
    if program:
        for routing in floor.ROUTINGS if options.limit is None else ["everything"]:
            progress(name := f"floor, {routing}")
            with run_directory(options.keep, len(runs) + 1) as directory:
                runs[name] = floor.measure(program, routing, shape, directory)
    return runs


def combined(how: Callable[[list[float]], float], values: Iterable[float | None]) -> float | None:
    known = [value for value in values if value is not None]
    return how(known) if known else None


def figures(nodes: list[Cost]) -> Figures:
    averaged = [name for name in COMPARED if name != "certificate_ms"]
    return {
        **{name: combined(mean, (getattr(node, name) for node in nodes)) for name in averaged},
        "certificate_ms": combined(median, (ms for node in nodes for ms in node.certificates_ms)),
        "void_rounds": combined(sum, (node.void_rounds for node in nodes)),
        "missed_epochs": combined(max, (node.missed_epochs for node in nodes)),
    }


def by_role(run: Measurement) -> dict[str, Figures]:
    def having(*roles: str) -> list[Cost]:
        return [node for node in run.nodes if node.role in roles]

    groups = {role: having(role) for role in ("validator", "miner")}
    groups["both"] = having("validator", "miner")
    groups |= {role: having(role) for role in ("bootnode", "observer")}
    rows = {role: figures(nodes) for role, nodes in groups.items() if nodes}
    # The namespace's counter includes closed connections, but cannot tell nodes apart.
    if len(groups["both"]) == len(run.nodes) or rows["both"]["segments"] is None:
        rows["both"]["segments"] = run.segments
    return rows


def totals(run: Measurement) -> Figures:
    pss = sum(node.pss_mib + node.workers_pss_mib for node in run.nodes)
    return {"segments": run.segments, "pss_mib": pss, "epoch_seconds": run.epoch_seconds}


def ratios(rows: Rows) -> Rows:
    """Divides the figures of each later run by those of the first."""
    (_, first), *later = rows.items()

    def ratio(new: float | None, old: float | None) -> float | None:
        return new / old if new is not None and old else None

    return {
        run: {
            role: {name: ratio(row[name], first[role][name]) for name in COMPARED}
            for role, row in roles.items()
        }
        for run, roles in later
    }


def cell(value: float | None, digits: int) -> str:
    if value is None:
        return "-"
    return f"{value:,}" if isinstance(value, int) and digits == 1 else f"{value:,.{digits}f}"


def show(rows: Rows, headings: dict[str, str], digits: int) -> None:
    lines = [
        [run, role, *(cell(row[name], digits) for name in headings)]
        for run, roles in rows.items()
        for role, row in roles.items()
    ]
    table(["Run", "Role", *headings.values()], lines)


def print_tables(shape: Shape, runs: dict[str, Measurement], rows: Rows) -> None:
    print(f"{shape.validators} validators, {shape.miners} miners, {shape.tasks} tasks, ", end="")
    print(f"{shape.epochs} epochs of {shape.epoch_seconds} s. CPU and segments are per epoch.\n")
    show(rows, FIGURES, 1)
    lines = [[name, *(cell(one, 1) for one in totals(run).values())] for name, run in runs.items()]
    table(["Run", *TOTALS.values()], lines)
    if len(rows) > 1:
        print(f"Ratios to {next(iter(rows))}:\n")
        show(ratios(rows), COMPARED, 3)


def print_json(shape: Shape, runs: dict[str, Measurement], rows: Rows) -> None:
    details = {
        name: {"roles": rows[name], "totals": totals(run), "nodes": list(map(asdict, run.nodes))}
        for name, run in runs.items()
    }
    print(json.dumps({"size": asdict(shape), "runs": details, "ratios": ratios(rows)}, indent=2))


def check_limit(rows: Rows, limit: float) -> None:
    """Reports each binary's multiple of the floor, which is the last run, and checks the first."""
    *binaries, (_, base) = ((name, roles["both"]) for name, roles in rows.items())
    multiples = {}
    for name, row in binaries:
        if not row["cpu_ms"] or not base["cpu_ms"]:
            raise CheckError(f"no CPU time was measured for {name} or the floor")
        multiples[name] = row["cpu_ms"] / base["cpu_ms"]
        progress(f"{name} uses {multiples[name]:.2f} times the CPU time of the floor")

    name, row = binaries[0]
    failures = row["void_rounds"] or row["missed_epochs"]
    require(not failures, f"{name} had a void round or missed an epoch")
    require(multiples[name] <= limit, f"{name} is above the limit of {limit:g}")


def main() -> None:
    options = arguments()
    shape = Shape(*(getattr(options, one.name) for one in fields(Shape)))
    interrupt_on_signals()
    runs = measure(options, shape)
    rows = {name: by_role(run) for name, run in runs.items()}
    (print_json if options.json else print_tables)(shape, runs, rows)
    if options.limit is not None:
        check_limit(rows, options.limit)


def exit_on_failure(script: Callable[[], None]) -> None:
    try:
        script()
    except CheckError as error:
        sys.exit(f"error: {error}\n{error.details}".strip())
    except OSError as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit("error: interrupted")


if __name__ == "__main__":
    exit_on_failure(main)
