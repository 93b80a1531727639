"""Runs `ganglion testnet up`, and gives access to its nodes.

Unlike the SDK's `Testnet`, it needs no installed package and does not wait for healthy workers.
"""

import json
import subprocess
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from .api import Api, Json
from .checks import CheckError, CommandError, wait_for
from .processes import Process, Word, environment, run, stop, tail

# The number of nodes whose reports and logs are shown after a failure.
DIAGNOSED_NODES = 4


def toml(tables: Iterable[tuple[str, Json | None]]) -> str:
    """Renders (header, table) pairs. JSON strings, numbers, booleans and arrays are valid TOML."""
    lines = []
    for header, table in tables:
        if table:
            lines += [header, *(f"{key} = {json.dumps(value)}" for key, value in table.items()), ""]
    return "\n".join(lines)


class Node(Api):
    """A node of a testnet: its API, its command line and its directory."""

    def __init__(self, net: "Testnet", record: Json) -> None:
        super().__init__(record["api_port"])
        self.name: str = record["name"]
        self.role: str = record["role"]
        self.hotkey: str = record["hotkey"]
        self.port: int = record["api_port"]
        self.net, self.binary, self.directory = net, net.binary, net.home / "nodes" / self.name

    @property
    def pid(self) -> int:
        return int(next(row["pid"] for row in self.net.records() if row["name"] == self.name))

    def cli(self, *words: Word, binary: Path | None = None, limit: float = 90) -> str:
        """Runs a `ganglion` command against this node; it must succeed."""
        command = (binary or self.binary, *words, "--node", self.name)
        try:
            return run(*command, env=self.net.environment, timeout=limit)
        except CommandError as error:
            error.nodes = (self.name,)
            raise

    def finished_rounds(self) -> dict[int, Json]:
        """Returns the node's final reports of recent rounds, by epoch."""
        return {row["epoch"]: row for row in self.get("/v1/rounds")["rounds"] if row["finished"]}

    def diagnostics(self) -> str:
        _, rounds = Api(self.port, timeout=3).request("/v1/rounds?limit=3")
        return f"-- rounds of {self.name}\n{rounds[:6000]}\n{tail(self.directory / 'log')}"


class Testnet:
    """A testnet below `directory`. `options` go to `subprocess.Popen` for each process."""

    node_type = Node

    def __init__(self, binary: Path, directory: Path, **options: Any) -> None:
        self.binary, self.directory, self.home = binary, directory, directory / "net"
        self.file, self.log = directory / "testnet.toml", directory / "testnet.log"
        self.environment = environment(GANGLION_HOME=self.home)
        self.options = {"env": self.environment, "stdin": subprocess.PIPE, **options}
        self.processes: list[Process] = []
        self.nodes: dict[str, Node] = {}
        self.subnet, self.genesis, self.epoch_seconds = "", 0.0, 0.0

    @contextmanager
    def running(self, text: str, genesis_in: int | None) -> Iterator[None]:
        """Runs the text of a testnet file. Yields once the nodes are set up, not started."""
        self.file.write_text(text)
        flags = ["--dir", str(self.home)]
        if genesis_in is not None:
            flags += ["--genesis-in", f"{genesis_in}s"]
        try:
            self._spawn(self.log, self.binary, "testnet", "up", self.file, *flags)
            records = wait_for("the list of nodes", self.records, 240, alive=self.processes)
            self.nodes = {record["name"]: self.node_type(self, record) for record in records}
            state = self._state()
            self.subnet, self.genesis = state["subnet"], state["genesis_ms"] / 1000
            self.epoch_seconds = state["epoch_ms"] / 1000
            yield
        except CheckError as error:
            error.details = self.diagnostics(*error.nodes)
            raise
        finally:
            # The nodes of a killed `testnet up` exit because their standard input closes.
            stop(*self.processes)

    def _spawn(self, log: Path, *command: Word) -> None:
        self.processes.append(Process(command, log, **self.options))

    def _state(self) -> Json:
        path = self.home / "testnet.json"
        return dict(json.loads(path.read_text())) if path.exists() else {}

    def records(self) -> list[Json]:
        return list(self._state().get("nodes", []))

    def wait_until_started(self, seconds: float = 90) -> None:
        """Waits until every node has a process, except those that the file marks as offline."""

        def have_started() -> bool:
            return all(
                row.get("pid") or row["behaviour"]["is"] == "offline" for row in self.records()
            )

        wait_for("the start of the nodes", have_started, seconds, alive=self.processes)

    def start_manually(self, node: Node, *flags: str) -> None:
        """Starts a node that `testnet up` has set up but does not run."""
        words = ["run", "--exit-with-stdin", "--data-dir", str(node.directory), *flags]
        self._spawn(node.directory / "log", node.binary, *words)

    def control(self, *words: str) -> None:
        """Runs a `ganglion testnet` command, such as `stop NAME`; it must succeed."""
        run(self.binary, "testnet", *words, "--dir", self.home, env=self.environment, timeout=90)

    def role(self, role: str) -> list[Node]:
        return [node for node in self.nodes.values() if node.role == role]

    def diagnostics(self, *names: str) -> str:
        """Describes the named nodes, a validator, a miner and `testnet up`."""
        nodes = [self.nodes[name] for name in names if name in self.nodes]
        nodes += self.role("validator")[:1] + self.role("miner")[:1]
        shown = list(dict.fromkeys(nodes))[:DIAGNOSED_NODES]
        return "\n".join([*(node.diagnostics() for node in shown), tail(self.log)])
