"""Generates load with wrk."""

import json
import subprocess
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from tests.harness.checks import CheckError

from .processes import find_tool
from .wire import Request

SCRIPT = Path(__file__).resolve().with_name("load.lua")


@dataclass(frozen=True)
class Load:
    succeeded: int
    seconds: float
    errors: Counter[str]
    # Responses by latency in microseconds; empty unless there was one connection.
    latencies: Counter[int]

    def percentile(self, share: float) -> int:
        remaining = share * self.latencies.total()
        for latency, count in sorted(self.latencies.items()):
            remaining -= count
            if remaining <= 0:
                return latency
        raise ValueError("no latency was recorded")


def command(request: Request, connections: int, seconds: int) -> list[str]:
    options = ["-t1", f"-c{connections}", f"-d{seconds}s", "--timeout=60s", "-s", str(SCRIPT)]
    timed = ["timed"] if connections == 1 else []
    return [find_tool("wrk"), *options, request.url, "--", request.body, request.key, *timed]


def run(request: Request, connections: int, seconds: int) -> Load:
    result = subprocess.run(command(request, connections, seconds), capture_output=True, text=True)
    try:
        summary = json.loads(result.stdout.splitlines()[-1])
    except (IndexError, ValueError) as error:
        raise CheckError(f"wrk failed: {result.stderr}{result.stdout}") from error
    failures: Counter[str] = Counter(summary["failures"])
    return Load(
        succeeded=summary["responses"] - failures.total(),
        seconds=summary["microseconds"] / 1e6,
        errors=failures + Counter({"socket error": summary["socket_errors"]}),
        latencies=Counter({int(key): count for key, count in summary["latencies"].items()}),
    )
