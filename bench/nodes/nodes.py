"""Starts nodes on loopback, and reads their API and their resource use (Linux only)."""

import http.client
import json
import os
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

MIB = 1 << 20


class BenchError(Exception):
    """The benchmark could not be carried out."""


@dataclass(frozen=True)
class Size:
    """The size of a generated history."""

    validators: int
    miners: int
    epochs: int

    def __str__(self) -> str:
        return f"{self.validators}x{self.miners}x{self.epochs}"

    def flags(self) -> list[str]:
        return [f"--{name}={value}" for name, value in asdict(self).items()]


@dataclass(frozen=True)
class Setup:
    """The programs under test, and a directory that keeps generated histories between runs."""

    binary: Path
    release: Path | None
    soak: Path
    release_soak: Path | None
    directory: Path
    scratch: Path
    rounds: int
    disk_size: Size

    def compared(self) -> dict[str, Path]:
        if self.release is None:
            raise BenchError("this benchmark needs --release, the ganglion of commit 3beb3b8f")
        return {"release": self.release, "current": self.binary}

    def generator(self, version: str) -> Path:
        """Returns the `ganglion-soak` that writes directories for a key of `compared`."""
        if version == "current":
            return self.soak
        if self.release_soak is None:
            raise BenchError("this benchmark needs --release-soak, the ganglion-soak of 3beb3b8f")
        return self.release_soak

    def history(self, size: Size, *flags: str, version: str = "current") -> Path:
        """Returns a generated data directory. Copy it before starting a node on it."""
        path = self.directory / "-".join([version, str(size), *flags])
        if not path.exists():
            draft = path.with_name(f"{path.name}.{os.getpid()}")
            options = [*size.flags(), *(f"--{flag}" for flag in flags)]
            subprocess.run([self.generator(version), "generate", draft, *options], check=True)
            draft.rename(path)
        return path


def environment(home: Path) -> dict[str, str]:
    """Returns the environment without the caller's own node settings."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("GANGLION_")}
    return {**kept, "GANGLION_HOME": str(home)}


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def wait_for(what: str, is_done: Callable[[], bool], seconds: float, pause: float = 0.01) -> None:
    deadline = time.monotonic() + seconds
    while not is_done():
        if time.monotonic() > deadline:
            raise BenchError(f"waited {seconds:.0f} s for {what}")
        time.sleep(pause)


@dataclass(frozen=True)
class Node:
    """A running node."""

    pid: int
    port: int

    def text(self, path: str) -> str:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            body = response.read().decode()
        finally:
            connection.close()
        if response.status != 200:
            raise BenchError(f"GET {path} gave {response.status}: {body}")
        return body

    def get(self, path: str) -> Any:
        return json.loads(self.text(path))

    def epoch(self) -> int:
        """Returns the last certified epoch, or -1 while the node is not listening."""
        try:
            return int(self.get("/v1/status")["epoch"])
        except ConnectionError:
            return -1

    def metrics(self) -> dict[str, float]:
        lines = self.text("/metrics").splitlines()
        pairs = (line.rsplit(" ", 1) for line in lines if line and not line.startswith("#"))
        return {series: float(value) for series, value in pairs}

    def cpu_seconds(self) -> float:
        """Reads the process's CPU clock, which has nanosecond resolution and leaves out workers."""
        return time.clock_gettime(~self.pid << 3 | 2)

    def is_idle(self) -> bool:
        """Watches the node for a second."""
        before = self.cpu_seconds()
        time.sleep(1)
        return self.cpu_seconds() - before < 0.02

    def memory_mib(self, field: str = "VmRSS") -> float:
        lines = Path(f"/proc/{self.pid}/status").read_text().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith(field)) / 1024


@contextmanager
def process(command: list[str | Path], home: Path, log: Path) -> Iterator[int]:
    """Runs a command, yields its process id, and then stops it."""
    with log.open("ab") as output:
        child = subprocess.Popen(
            command, env=environment(home), stdin=subprocess.PIPE, stdout=output, stderr=output
        )
    try:
        yield child.pid
    finally:
        child.terminate()
        try:
            child.communicate(timeout=60)
        except subprocess.TimeoutExpired:
            child.kill()
            child.wait()


def hotkey(binary: Path, data_dir: Path) -> Path:
    """Returns the home that has the key of an observer in `data_dir`, and creates it if needed."""
    home = data_dir.with_name(f"{data_dir.name}-home")
    if not home.exists():
        command = ["keys", "new", "--role", "hotkey", "--name", "default", "--no-password"]
        subprocess.run([binary, *command], env=environment(home), check=True, capture_output=True)
    return home


@contextmanager
def observer(binary: Path, data_dir: Path, manifest: Path, *flags: str) -> Iterator[Node]:
    """Runs an observer. The node may not be listening yet when it is yielded."""
    home, port = hotkey(binary, data_dir), free_port()
    command: list[str | Path] = [binary, "run", "--init", "--exit-with-stdin", *flags]
    command += ["--data-dir", data_dir, "--manifest", manifest, "--api", f"127.0.0.1:{port}"]
    command += ["--listen", "/ip4/127.0.0.1/tcp/0"]
    with process(command, home, home / "log") as pid:
        yield Node(pid, port)


def disk_mib(path: Path, pattern: str = "**/*") -> float:
    return sum(file.stat().st_size for file in path.glob(pattern) if file.is_file()) / MIB


def table(header: list[str], rows: list[list[str]]) -> None:
    """Prints a Markdown table."""
    for row in [header, ["---"] * len(header), *rows]:
        print(" | ".join(row), flush=True)
    print()
