"""Starts the benchmark's servers, and reads their resource use from /proc."""

import os
import shutil
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from tests.harness.checks import CheckError
from tests.harness.processes import Process, Word, memory_bytes

CORES = len(os.sched_getaffinity(0))


def printable(text: str) -> str:
    return "".join(c if c.isprintable() or c == "\n" else " " for c in text)


def find_tool(name: str) -> str:
    # Debian installs nginx outside an ordinary user's PATH.
    path = shutil.which(name) or shutil.which(name, path="/usr/sbin:/usr/local/sbin")
    if path is None:
        raise CheckError(
            f"{name} is not installed. On Debian or Ubuntu: sudo apt-get install {name}"
        )
    return path


def serve(name: str, command: Sequence[Word], directory: Path, env: Mapping[str, str]) -> Process:
    """Starts a server in its own process group, without the user's proxies and provider keys."""
    kept = {key: os.environ[key] for key in ("PATH", "HOME", "LANG") if key in os.environ}
    log = directory / f"{name}.log"
    return Process(command, log, cwd=directory, env={**kept, **env}, start_new_session=True)


def _stat(pid: int) -> list[str]:
    """Returns the fields of /proc/PID/stat after the command name; none if the process ended."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except OSError:
        return []


def process_tree(root: int) -> list[int]:
    """Returns a process and its descendants."""
    children: dict[int, list[int]] = {}
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        if fields := _stat(pid):
            children.setdefault(int(fields[1]), []).append(pid)
    tree = [root]
    for pid in tree:
        tree.extend(children.get(pid, []))
    return tree


def cpu_seconds(pids: Sequence[int]) -> float:
    ticks = sum(int(field) for pid in pids for field in _stat(pid)[11:13])
    return ticks / os.sysconf("SC_CLK_TCK")


def peak_resident_mib(pids: Sequence[int]) -> float:
    """Returns the sum of the kernel's high-water marks, which no short peak can escape."""
    total = 0
    for pid in pids:
        with suppress(OSError):
            total += memory_bytes(pid, "VmHWM")
    return total / (1 << 20)
