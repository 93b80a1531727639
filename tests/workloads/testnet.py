"""Runs `ganglion testnet up`, and reads the round reports of its nodes."""

import json
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .node import Node, environment, tail
from .scenario import Context, Json, ScenarioError, require, wait_for
from .spec import Spec

# Nodes whose reports and logs are shown after a failure.
DIAGNOSED_NODES = 4


class Testnet:
    """A running testnet. It owns every process that it starts."""

    def __init__(self, binary: Path, directory: Path) -> None:
        self.binary = binary
        self.home = directory / "net"
        self.file = directory / "testnet.toml"
        self.log = directory / "testnet.log"
        self.processes: list[subprocess.Popen[bytes]] = []
        self.nodes: dict[str, Node] = {}
        self.epoch_seconds = 0.0
        self.genesis = 0.0

    def spawn(self, command: list[str | Path], log: Path) -> None:
        with log.open("ab") as output:
            process = subprocess.Popen(
                command,
                env=environment(self.home),
                stdin=subprocess.PIPE,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )
        self.processes.append(process)

    def state(self) -> Json:
        """Returns `testnet.json`, or nothing until it lists the nodes."""
        code = self.processes[0].poll()
        require(code is None, f"`ganglion testnet up` exited with {code}")
        path = self.home / "testnet.json"
        state: Json = json.loads(path.read_text()) if path.exists() else {}
        return state if state.get("nodes") else {}

    def start(self, spec: Spec) -> None:
        self.file.write_text(spec.toml())
        options = ["--dir", str(self.home), "--genesis-in", f"{spec.genesis_in}s"]
        self.spawn([self.binary, "testnet", "up", self.file, *options], self.log)
        state = wait_for("the testnet's directory", self.state, 240)
        self.epoch_seconds = state["epoch_ms"] / 1000
        self.genesis = state["genesis_ms"] / 1000
        for record in state["nodes"]:
            name, port = record["name"], record["api_port"]
            self.nodes[name] = Node(
                name, record["role"], record["hotkey"], port, self.home, self.binary
            )
        wait_for("the bootnode", self.nodes["bootnode"].status, 30, "bootnode")

    def start_manually(self, node: Node, *flags: str) -> None:
        """Starts a node that `testnet up` has set up but does not run."""
        options = ["--exit-with-stdin", "--data-dir", str(node.directory), *flags]
        self.spawn([node.binary, "run", *options], node.directory / "log")

    def stop(self) -> None:
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            try:
                process.communicate(timeout=30)
            except subprocess.TimeoutExpired:
                # The nodes of a killed `testnet up` exit because their standard input closes.
                process.kill()
                process.wait()

    def control(self, *arguments: str) -> None:
        """Runs a `ganglion testnet` command, such as `stop NAME`; it must succeed."""
        result = subprocess.run(
            [self.binary, "testnet", *arguments, "--dir", self.home],
            env=environment(self.home),
            capture_output=True,
            text=True,
            timeout=90,
            check=False,
        )
        require(result.returncode == 0, f"`testnet {' '.join(arguments)}` failed: {result.stderr}")

    def role(self, role: str) -> list[Node]:
        return [node for node in self.nodes.values() if node.role == role]

    def first_round(self, nodes: list[Node] | None = None, seconds: float = 60) -> int:
        """Waits for workers and connections, and returns the first epoch that begins later."""
        nodes = nodes or self.role("validator") + self.role("miner")
        pending = list(nodes)

        def is_ready(node: Node) -> bool:
            status = node.status()
            return bool(status and status["worker"] == "ready" and status["peers"] > 0)

        deadline = time.monotonic() + seconds
        while pending := [node for node in pending if not is_ready(node)]:
            self.state()
            names = [node.name for node in pending]
            require(time.monotonic() < deadline, f"not ready in {seconds} s: {names}", *names)
            time.sleep(0.5)
        return 1 if time.time() < self.genesis else int(nodes[0].get("/v1/status")["epoch"]) + 2

    def finished_round(self, node: Node, epoch: int) -> Json:
        """Waits for a node's final report of an epoch."""
        due = self.genesis + epoch * self.epoch_seconds - time.time()
        return wait_for(
            f"{node.name} to finish round {epoch}",
            lambda: node.finished_round(epoch),
            max(due, 0) + 2 * self.epoch_seconds + 10,
            node.name,
            pause=0.5,
        )

    def results(self, validator: Node, epoch: int) -> dict[str, Json]:
        """Returns a validator's result for each miner that its report lists, by name."""
        report = self.finished_round(validator, epoch)["validator"]
        require(report, f"{validator.name} did not validate in round {epoch}", validator.name)
        names = {node.hotkey: node.name for node in self.nodes.values()}
        return {names[result["hotkey"]]: result for result in report["miners"]}

    def require_no_loss(self, epoch: int, tasks: int) -> int:
        """Requires every answer and a full score for every pair; returns the number of answers."""
        answers = 0
        for validator in self.role("validator"):
            results = self.results(validator, epoch)
            for miner in self.role("miner"):
                result = results.get(miner.name, {})
                require(
                    result.get("answered") == tasks and result.get("score") == 1,
                    f"round {epoch}: {validator.name} expected {tasks} correct answers "
                    f"from {miner.name}, but reports {result or 'none'}",
                    validator.name,
                    miner.name,
                )
                answers += result["answered"]
        return answers

    def diagnostics(self, names: tuple[str, ...]) -> str:
        samples = [node.name for node in self.role("validator")[:1] + self.role("miner")[:1]]
        shown = list(dict.fromkeys([*names, *samples]))[:DIAGNOSED_NODES]
        parts = [self.nodes[name].diagnostics() for name in shown]
        return "\n".join([*parts, f"-- output of testnet up\n{tail(self.log, 15)}"])


@contextmanager
def running(context: Context, spec: Spec, binary: Path | None = None) -> Iterator[Testnet]:
    """Runs a testnet, and adds its reports and logs to a failure before stopping it."""
    net = Testnet(binary or context.binary, context.directory)
    try:
        net.start(spec)
        yield net
    except ScenarioError as error:
        error.details = net.diagnostics(error.nodes)
        raise
    finally:
        net.stop()
