"""The SDK's `Testnet`, extended for tests and benchmarks."""

import json
import os
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from http.client import HTTPException
from pathlib import Path
from typing import Any

from . import REPOSITORY
from .api import Api, Json, token_for
from .checks import WATCHDOG_SECONDS, CheckError, CommandError, NoResponse, T, require, wait_for
from .node import LocalNode
from .processes import Process, Word, environment, run, stop, tail

sys.path.insert(0, str(REPOSITORY / "sdk/python"))

import ganglion_sdk

# What a node causes while it starts.
NOT_LISTENING = (NoResponse, ConnectionError, HTTPException, ganglion_sdk.ApiError)
# The number of nodes whose reports and logs are shown after a failure.
DIAGNOSED_NODES = 4


def toml_value(value: object) -> str:
    """Formats a string, path, number, boolean or list of them; TOML writes these as JSON does."""
    return json.dumps(value, ensure_ascii=False, default=os.fspath)


def toml(tables: Iterable[tuple[str, Mapping[str, object] | None]]) -> str:
    """Renders (header, table) pairs, and leaves out empty tables."""
    lines = []
    for header, table in tables:
        if table:
            lines += [header, *(f"{key} = {toml_value(value)}" for key, value in table.items()), ""]
    return "\n".join(lines)


def faults(report: Json) -> list[str]:
    """Returns a verdict's failures, except for certificates that were only late."""
    return [text for text in report["failures"] if not text.startswith("missed epoch:")]


class Node(LocalNode):
    """A node of a testnet: its API, its command line and its directory."""

    def __init__(self, net: "Testnet", record: Json) -> None:
        directory = net.home / "nodes" / record["name"]
        port = record["api_port"]
        super().__init__(net.binary, directory, directory / "log", port, **net.options)
        self.net = net
        self.role: str = record["role"]
        self.hotkey: str = record["hotkey"]

    @property
    def pid(self) -> int:
        return int(next(row["pid"] for row in self.net.records() if row["name"] == self.name))

    def cli(self, *words: Word, binary: Path | None = None, limit: float = WATCHDOG_SECONDS) -> str:
        """Runs a `ganglion` command against this node; it must succeed."""
        command = (binary or self.binary, *words, "--node", self.name)
        try:
            return run(*command, env=self.net.environment, timeout=limit)
        except CommandError as error:
            error.nodes = (self.name,)
            raise

    def subtensor(self, *flags: str) -> str:
        """Runs a subtensor endpoint for as long as the testnet, and returns its URL."""
        words = ["subtensor", "--json", "--listen=127.0.0.1:0", "--loopback", f"--node={self.name}"]
        command = [str(self.binary), *words, "--until-stdin-closes", *flags]
        process = Process(command, self.net.output, stdout=subprocess.PIPE, **self.options)
        self.net.processes.append(process)
        assert process.stdout
        return str(json.loads(process.stdout.readline())["url"])

    def diagnostics(self) -> str:
        path = "/v1/rounds?limit=3"
        headers = {"authorization": f"Bearer {token_for(path, self.directory)}"}
        _, rounds = Api(self.port, timeout=3).request(path, headers=headers)
        return f"-- rounds of {self.name}\n{rounds[:6000]}\n{tail(self.log)}"


class Testnet(ganglion_sdk.Testnet):
    """A testnet whose files stay in `directory`. `options` go to each `subprocess.Popen`.

    Unlike the SDK's, it does not wait for its workers, which a test may have broken on purpose.
    """

    node_type = Node

    def __init__(self, binary: Path, directory: Path, home: str = "net", **options: Any) -> None:
        super().__init__(dir=directory / home, binary=binary, timeout=WATCHDOG_SECONDS)
        self.binary, self.directory, self.home = binary, directory, self.dir
        self.file, self.output = directory / "testnet.toml", directory / "testnet.log"
        self.report = directory / "report.json"
        self.environment = environment(GANGLION_HOME=self.home)
        self.options = {"env": self.environment, "stdin": subprocess.PIPE, **options}
        self.processes: list[Process] = []
        self.nodes: dict[str, Node] = {}
        self.subnet, self.genesis, self.epoch_seconds = "", 0.0, 0.0

    @contextmanager
    def running(self, file: Path | str, genesis_in: int | None, *flags: str) -> Iterator[None]:
        """Runs a testnet file, or the text of one. Yields once nodes are set up, not started."""
        self.directory.mkdir(parents=True, exist_ok=True)
        if isinstance(file, str):
            self.file.write_text(file, encoding="utf-8")
            file = self.file
        self._arguments = [str(file), *flags]
        if genesis_in is not None:
            self._arguments.append(f"--genesis-in={genesis_in}s")
        self.subnet = self._state().get("subnet", "")

        try:
            self.start()
            yield
        except CheckError as error:
            error.details = self.diagnostics(*error.nodes)
            raise
        finally:
            self.stop()

    def stop(self) -> None:
        # The nodes of a killed `testnet up` exit because their standard input closes.
        stop(*self.processes)
        super().stop()

    def _spawn(self, command: list[str]) -> Process:
        with self.report.open("wb") if "--json" in command else self.output.open("ab") as stdout:
            self.processes.append(Process(command, self.output, stdout=stdout, **self.options))
        return self.processes[-1]

    def _is_ready(self) -> bool:
        state = self._state()
        # The directory may still have the state of an earlier run.
        if not state.get("nodes") or state["subnet"] == self.subnet:
            return False
        self.subnet, self.genesis = state["subnet"], state["genesis_ms"] / 1000
        self.epoch_seconds, self.nodes = state["epoch_ms"] / 1000, self.read_nodes()
        self.hotkeys = {name: node.hotkey for name, node in self.nodes.items()}
        return True

    def _wait(self, condition: Callable[[], bool], timeout: float, goal: str) -> None:
        self.wait_for(f"the testnet to {goal}", condition, timeout)

    def wait_for(
        self, goal: str, probe: Callable[[], T | None], seconds: float = WATCHDOG_SECONDS
    ) -> T:
        """Like `wait_for`, but allows nodes to refuse connections, and fails if a process ends."""
        return wait_for(goal, probe, seconds, retry=NOT_LISTENING, alive=self.processes)

    def verdict(self) -> tuple[int, Json]:
        """Waits for the end of a run with `--epochs` and `--json`: its exit code and report."""
        up = self.processes[0]
        # A run needs time for its epochs, however fast the machine is.
        wait_for("the verdict", lambda: up.poll() is not None, 2 * WATCHDOG_SECONDS)
        report = self.report.read_text()
        require(report, f"the testnet exited with {up.returncode} and no report")
        return up.returncode, json.loads(report)

    def _state(self) -> Json:
        path = self.home / "testnet.json"
        return dict(json.loads(path.read_text())) if path.exists() else {}

    def records(self) -> list[Json]:
        return list(self._state().get("nodes", []))

    def read_nodes(self) -> dict[str, Node]:
        return {record["name"]: self.node_type(self, record) for record in self.records()}

    def wait_until_started(self, seconds: float = WATCHDOG_SECONDS) -> None:
        """Waits until every node has a process, except those that the file marks as offline."""

        def have_started() -> bool:
            return all(
                row.get("pid") or row["behaviour"]["is"] == "offline" for row in self.records()
            )

        self.wait_for("the start of the nodes", have_started, seconds)

    def start_manually(self, node: Node, *flags: str) -> None:
        """Starts a node that `testnet up` has set up but does not run."""
        self.processes.append(node.run(*flags))

    def control(self, *words: str) -> str:
        """Runs a `ganglion testnet` command, such as `stop NAME`; it must succeed."""
        command = (str(self.binary), "testnet", *words, f"--dir={self.home}")
        return run(*command, env=self.options["env"], timeout=WATCHDOG_SECONDS)

    def role(self, role: str) -> list[Node]:
        return [node for node in self.nodes.values() if node.role == role]

    def diagnostics(self, *names: str) -> str:
        """Describes the named nodes, a validator, a miner and `testnet up`."""
        nodes = [self.nodes[name] for name in names if name in self.nodes]
        nodes += self.role("validator")[:1] + self.role("miner")[:1]
        shown = list(dict.fromkeys(nodes))[:DIAGNOSED_NODES]
        return "\n".join([*(node.diagnostics() for node in shown), tail(self.output)])
