"""Benchmark of a statement of earnings over a long period."""

import json
import os
import subprocess
import time

from tests.harness.checks import CheckError
from tests.harness.processes import environment

from .histories import copy_of, started
from .nodes import Setup, Size, table

# A result has one row per uid whatever its role, and few validators are quicker to generate.
SIZE = Size(4, 252, 10_000)
POOL = 5000
MEMORY_MIB_MAX = 256


def earnings(setup: Setup) -> None:
    """Time and peak memory of `ganglion earnings` over 10,000 epochs at 256 uids."""
    history = setup.history(SIZE)
    with copy_of(history) as data, started(setup.binary, data, SIZE.epochs) as (node, _):
        command = [str(setup.binary), "earnings", "--from=genesis", f"--pool={POOL}", "--json"]
        command.append(f"--api=127.0.0.1:{node.port}")
        before, began = node.memory_mib("VmHWM"), time.monotonic()
        path = data.with_name("statement.json")
        with path.open("wb") as output:
            child = subprocess.Popen(
                command, env=environment(GANGLION_HOME=data.parent), stdout=output
            )
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
        if child.returncode:
            raise subprocess.CalledProcessError(child.returncode, command)
        seconds = time.monotonic() - began
        peaks = [usage.ru_maxrss / 1024, node.memory_mib("VmHWM")]
        statement = json.loads(path.read_bytes())
    figures = [len(statement["rows"]), seconds, *peaks, before]
    header = ["Coldkeys", "Seconds", "Peak memory, MiB: command", "Node", "Node before"]
    table(header, [[f"{figure:.0f}" for figure in figures]])
    parts = sum(row["pool_rao"] for row in statement["rows"]) + statement["pool"]["left_over_rao"]
    if (statement["period"]["epochs"], parts) != (SIZE.epochs, POOL * 10**9):
        raise CheckError("the statement does not cover every epoch and the whole pool")
    if sum(peaks) >= MEMORY_MIB_MAX:
        raise CheckError(f"the command and the node must need less than {MEMORY_MIB_MAX} MiB")
