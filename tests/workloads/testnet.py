"""Runs a scenario's testnet, reads its round reports, and controls its synthetic workers."""

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.harness.api import Json
from tests.harness.checks import CheckError, require, wait_for
from tests.harness.testnet import Node, Testnet

from . import worker
from .scenario import Context
from .spec import Spec


class Workload(Testnet):
    """A testnet, with waits and checks for its rounds."""

    def first_round(self, nodes: list[Node] | None = None, seconds: float = 60) -> int:
        """Waits for workers and connections, and returns the first epoch that begins later."""
        nodes = nodes or self.role("validator") + self.role("miner")
        pending = list(nodes)

        def is_ready(node: Node) -> bool:
            status = node.status()
            return bool(status and status["worker"] == "ready" and status["peers"] > 0)

        def are_ready() -> bool:
            pending[:] = [node for node in pending if not is_ready(node)]
            return not pending

        try:
            wait_for("the workers", are_ready, seconds, pause=0.5, alive=self.processes[:1])
        except CheckError as error:
            names = [node.name for node in pending]
            raise CheckError(f"not ready: {names}: {error}", *names) from None
        return 1 if time.time() < self.genesis else int(nodes[0].get("/v1/status")["epoch"]) + 2

    def finished_round(self, node: Node, epoch: int) -> Json:
        """Waits for a node's final report of an epoch."""
        due = self.genesis + epoch * self.epoch_seconds - time.time()
        return wait_for(
            f"{node.name} to finish round {epoch}",
            lambda: node.finished_rounds().get(epoch),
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


@contextmanager
def running(context: Context, spec: Spec, binary: Path | None = None) -> Iterator[Workload]:
    net = Workload(binary or context.binary, context.directory, start_new_session=True)
    with net.running(spec.toml(), spec.genesis_in):
        wait_for("the bootnode", net.nodes["bootnode"].status, 30, "bootnode")
        yield net


def override(node: Node, **settings: object) -> None:
    """Changes settings of the running synthetic worker, from its next call on."""
    draft = node.directory / "worker" / f"{worker.OVERRIDES}.new"
    draft.write_text(json.dumps(settings))
    draft.replace(draft.with_name(worker.OVERRIDES))


def journal(node: Node, event: str) -> list[Json]:
    """Returns the events of one kind that the synthetic worker has recorded."""
    path = node.directory / "worker" / worker.JOURNAL
    # The text after the last line feed is empty, or still being written.
    lines = path.read_text().split("\n")[:-1] if path.exists() else []
    return [entry for entry in map(json.loads, lines) if entry["event"] == event]
