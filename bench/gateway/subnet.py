"""A testnet with one gateway, and one miner that serves an upstream by URL."""

import json
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from . import wire
from .processes import HOST, BenchError, Server, clean_environment, serve

# The upstream fails every quiz, so no miner has incentive and the gateway uses any of them.
TESTNET = """\
[testnet]
epoch_length = "{epoch_seconds}s"
validators = {validators}

[manifest.task]
type = "chat"
scorer = "chat-quiz"

[manifest.task.params]
model = "{model}"
probes = 0

[[node]]
name = "miner"
role = "miner"
url = "http://{upstream}"

[[node]]
name = "gateway"
role = "observer"
"""
EPOCH_SECONDS = 10


@dataclass(frozen=True)
class Node:
    pid: int
    port: int

    def metrics(self) -> dict[str, float]:
        lines = wire.fetch(f"http://{HOST}:{self.port}/metrics").splitlines()
        pairs = (line.rsplit(" ", 1) for line in lines if line and not line.startswith("#"))
        return {series: float(value) for series, value in pairs}


@dataclass(frozen=True)
class Subnet:
    server: Server
    nodes: dict[str, Node]
    genesis: float
    target: wire.Target

    def epoch(self) -> int:
        """Returns the epoch that is open now; the first is 1."""
        return int((time.time() - self.genesis) // EPOCH_SECONDS) + 1


def _cli(binary: Path, *arguments: str | Path) -> str:
    result = subprocess.run(
        [binary, *arguments], env=clean_environment({}), capture_output=True, text=True, timeout=60
    )
    if result.returncode != 0:
        raise BenchError(f"`ganglion {arguments[0]}` failed: {result.stderr.strip()}")
    return result.stdout.strip()


def _started(path: Path) -> wire.Json | None:
    state: wire.Json = json.loads(path.read_text()) if path.exists() else {}
    return state if state.get("nodes") and all(node["pid"] for node in state["nodes"]) else None


@contextmanager
def running(binary: Path, directory: Path, upstream: str, validators: int) -> Iterator[Subnet]:
    """Yields once the gateway has answered a request. Node settings keep their defaults."""
    file, home = directory / "testnet.toml", directory / "net"
    file.write_text(
        TESTNET.format(
            epoch_seconds=EPOCH_SECONDS, validators=validators, model=wire.MODEL, upstream=upstream
        )
    )
    command: list[str | Path] = [binary, "testnet", "up", file, "--dir", home, "--genesis-in", "3s"]
    with serve("testnet", command, directory, {"GANGLION_HOME": str(home)}) as server:
        state = server.wait_for("the testnet", lambda: _started(home / "testnet.json"), 90)
        nodes = {node["name"]: Node(node["pid"], node["api_port"]) for node in state["nodes"]}
        key = _cli(binary, "api-key", "create", "bench", "--data-dir", home / "nodes/gateway")
        url = f"http://{HOST}:{nodes['gateway'].port}{wire.ROUTE}"
        requests = {
            "stream": wire.Request(url, wire.request_body(True), key),
            "plain": wire.Request(url, wire.request_body(False), key),
        }
        server.wait_for("the gateway's first answer", requests["plain"].send, 60)
        pids = {name: nodes[name].pid for name in ("gateway", "miner")}
        target = wire.Target("ganglion", requests, pids, _cli(binary, "--version").split("\n")[0])
        yield Subnet(server, nodes, state["genesis_ms"] / 1000, target)
