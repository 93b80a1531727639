"""Starts nodes on loopback, and reads their API and their resource use (Linux only)."""

import os
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path

from tests.harness.api import Api, free_port
from tests.harness.checks import CheckError, NoResponse
from tests.harness.node import LocalNode
from tests.harness.processes import environment, memory_bytes, run

MIB = 1 << 20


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
        """Returns the binaries to measure: the release, if one is given, and the current build."""
        return ({"release": self.release} if self.release else {}) | {"current": self.binary}

    def generator(self, version: str) -> Path:
        """Returns the `ganglion-soak` that writes directories for a key of `compared`."""
        if version == "current":
            return self.soak
        if self.release_soak is None:
            raise CheckError("--release needs --release-soak, that release's ganglion-soak")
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


def cpu_seconds(pid: int) -> float:
    """Reads a process's CPU clock, which has nanosecond resolution and leaves out workers."""
    return time.clock_gettime(~pid << 3 | 2)


class Node(Api):
    """A running node, and its resource use."""

    def __init__(self, pid: int, port: int) -> None:
        super().__init__(port, timeout=60)
        self.pid, self.port = pid, port

    def epoch(self) -> int:
        """Returns the last certified epoch, or -1 while the node is not listening."""
        try:
            return int(self.get("/v1/status")["epoch"])
        except NoResponse:
            return -1

    def cpu_seconds(self) -> float:
        return cpu_seconds(self.pid)

    def is_idle(self) -> bool:
        """Watches the node for a second."""
        before = self.cpu_seconds()
        time.sleep(1)
        return self.cpu_seconds() - before < 0.02

    def memory_mib(self, field: str = "VmRSS") -> float:
        return memory_bytes(self.pid, field) / MIB


def hotkey(binary: Path, data_dir: Path) -> Path:
    """Returns the home that has the key of an observer in `data_dir`, and creates it if needed."""
    home = data_dir.with_name(f"{data_dir.name}-home")
    if not home.exists():
        command = ["keys", "new", "--role", "hotkey", "--name", "default", "--no-password"]
        run(binary, *command, env=environment(GANGLION_HOME=home))
    return home


@contextmanager
def observer(
    binary: Path, data_dir: Path, manifest: Path, *flags: str, **variables: str
) -> Iterator[Node]:
    """Runs an observer. The node may not be listening yet when it is yielded."""
    home, port = hotkey(binary, data_dir), free_port()
    env = environment(GANGLION_HOME=home, **variables)
    node = LocalNode(binary, data_dir, home / "log", port, env=env)
    addresses = ["--api", node.address, "--listen", "/ip4/127.0.0.1/tcp/0"]
    with node.run("--init", "--manifest", manifest, *addresses, *flags) as process:
        yield Node(process.pid, port)


def disk_mib(path: Path, pattern: str = "**/*") -> float:
    return sum(file.stat().st_size for file in path.glob(pattern) if file.is_file()) / MIB


def table(header: list[str], rows: list[list[str]]) -> None:
    """Prints a Markdown table."""
    for row in [header, ["---"] * len(header), *rows]:
        print(" | ".join(row), flush=True)
    print()
