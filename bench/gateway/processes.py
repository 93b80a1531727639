"""Starts and stops the benchmark's servers, and reads their resource use from /proc."""

import os
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

T = TypeVar("T")

HOST = "127.0.0.1"
CORES = len(os.sched_getaffinity(0))


class BenchError(Exception):
    """A failure that ends the benchmark; the message is shown to the user."""


def progress(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def printable(text: str) -> str:
    return "".join(c if c.isprintable() or c == "\n" else " " for c in text)


def find_tool(name: str) -> str:
    # Debian installs nginx outside an ordinary user's PATH.
    path = shutil.which(name) or shutil.which(name, path="/usr/sbin:/usr/local/sbin")
    if path is None:
        raise BenchError(
            f"{name} is not installed. On Debian or Ubuntu: sudo apt-get install {name}"
        )
    return path


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind((HOST, 0))
        return int(listener.getsockname()[1])


def clean_environment(extra: Mapping[str, str]) -> dict[str, str]:
    """Returns an environment without the caller's node settings, proxies and provider keys."""
    kept = {name: os.environ[name] for name in ("PATH", "HOME", "LANG") if name in os.environ}
    return {**kept, **extra}


@dataclass
class Server:
    name: str
    process: subprocess.Popen[bytes]
    log: Path

    def wait_for(self, what: str, attempt: Callable[[], T | None], seconds: float) -> T:
        """Repeats `attempt` until it returns something, while the server runs."""
        deadline = time.monotonic() + seconds
        problem = ""
        while self.process.poll() is None:
            try:
                if result := attempt():
                    return result
            except BenchError as error:
                problem = f": {error}"
            if time.monotonic() > deadline:
                raise BenchError(f"timed out after {seconds:g} s waiting for {what}{problem}")
            time.sleep(0.25)
        tail = "\n".join(self.log.read_text(errors="replace").splitlines()[-15:])
        raise BenchError(f"{self.name} exited with {self.process.returncode}:\n{tail}")


@contextmanager
def serve(
    name: str, command: Sequence[str | Path], directory: Path, environment: Mapping[str, str]
) -> Iterator[Server]:
    """Runs a server in a process group of its own, with its output in `directory`."""
    log = directory / f"{name}.log"
    with log.open("wb") as output:
        process = subprocess.Popen(
            command,
            cwd=directory,
            env=clean_environment(environment),
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )
    try:
        yield Server(name, process, log)
    finally:
        process.terminate()
        try:
            process.wait(15)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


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
    kib = 0
    for pid in pids:
        with suppress(OSError):
            lines = Path(f"/proc/{pid}/status").read_text().splitlines()
            kib += sum(int(line.split()[1]) for line in lines if line.startswith("VmHWM:"))
    return kib / 1024
