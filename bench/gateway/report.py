"""Formats results as text."""

from collections.abc import Sequence
from dataclasses import dataclass

from tests.harness.api import Json


@dataclass(frozen=True)
class Check:
    """A figure and its goal. A figure that could not be computed misses the goal."""

    name: str
    value: float | None
    comparison: str
    goal: float

    @property
    def met(self) -> bool:
        if self.value is None:
            return False
        return self.value <= self.goal if self.comparison == "<=" else self.value >= self.goal


def _table(rows: Sequence[Sequence[object]]) -> str:
    cells = [[str(cell) for cell in row] for row in rows]
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    lines = (
        "  ".join([row[0].ljust(widths[0]), *map(str.rjust, row[1:], widths[1:])]) for row in cells
    )
    return "\n".join(line.rstrip() for line in lines)


def _spread(middle: float, runs: Sequence[float]) -> str:
    return f"{middle:.0f}" + (f" ({min(runs):.0f}-{max(runs):.0f})" if len(runs) > 1 else "")


def overhead(results: dict[str, dict[str, Json]], connections: int) -> str:
    sections = [
        f"Latency at 1 connection; throughput and CPU time at {connections}. "
        "Median (range) of the repetitions."
    ]
    if any("litellm" in targets for targets in results.values()):
        sections[0] += "\nLiteLLM's throughput is an upper bound: it includes unfinished requests."
    for mode, targets in results.items():
        header = "p50 us,added us,p99 us,requests/s,CPU us/request,bytes,events,errors"
        rows: list[Sequence[object]] = [[mode, *header.split(",")]]
        rows += [
            [
                name,
                _spread(row["p50_us"], row["p50_us_runs"]),
                f"{row['added_latency_us']:.0f}",
                f"{row['p99_us']:.0f}",
                _spread(row["requests_per_second"], row["requests_per_second_runs"]),
                " + ".join(map(str, row["cpu_us_per_request"].values())),
                row["response_bytes"],
                row["events"],
                ", ".join(f"{count} x {kind}" for kind, count in row["errors"].items()) or 0,
            ]
            for name, row in targets.items()
        ]
        sections.append(_table(rows))
    return "\n\n".join(sections)


def streams(result: Json) -> str:
    summary = (
        "{completed} of {streams} streams completed ({tokens_per_second} tokens a second for "
        "{seconds} s, epochs {first_epoch} to {last_epoch}).\n"
        "First byte: median {first_byte_p50_ms} ms, slowest {first_byte_max_ms} ms. "
        "Longest stream: {longest_seconds} s."
    ).format(**result)
    errors = [f"{count} x {problem}" for problem, count in result["errors"].items()]
    columns = ("peak_resident_mib", "cpu_seconds", "epoch_certified", "epochs_missed")
    rows = [["node", "peak MiB", "CPU s", "last certified", "epochs missed"]]
    rows += [[name, *(node[key] for key in columns)] for name, node in result["nodes"].items()]
    return "\n".join([summary, *errors, "", _table(rows)])


def verdict(checks: Sequence[Check]) -> str:
    rows = [["check", "value", "goal", ""]]
    for check in checks:
        value = "undefined" if check.value is None else f"{check.value:g}"
        goal = f"{check.comparison} {check.goal:g}"
        rows.append([check.name, value, goal, "met" if check.met else "MISSED"])
    return _table(rows)
