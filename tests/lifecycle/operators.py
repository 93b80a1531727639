"""An operator's home and node."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tests.harness.api import Api, free_port
from tests.harness.checks import require, until
from tests.harness.processes import Cli, Process, Word, environment, stop
from tests.harness.script import workspace

UNIT = 10**9


class Operator(Cli):
    """One home with a hotkey, a coldkey and a node."""

    def __init__(self, binary: Path, root: Path, name: str) -> None:
        self.home = root / name
        self.home.mkdir()
        super().__init__(binary, "--home", self.home, cwd=self.home, env=environment())
        self.process: Process | None = None
        self.listen = f"/ip4/127.0.0.1/tcp/{free_port()}"
        for role in ("hotkey", "coldkey"):
            self.call("keys", "new", "--role", role, "--name", role[0], "--no-password")
        shown = [self.json("keys", "show", key)["keys"][0] for key in "hc"]
        self.hotkey, self.coldkey = (key["address"] for key in shown)

    def entry(self, *, is_validator: bool) -> str:
        role = ("validator", "--stake", "1000") if is_validator else ("miner",)
        return self.call("subnet", "entry", "--hotkey", "h", "--coldkey", "c", "--role", *role)

    def init(self, manifest: Word, first: "Operator", *flags: str) -> None:
        """Creates the node, with the node of `first` as its bootnode."""
        settings = ["--hotkey", "h", "--listen", self.listen, "--api", "127.0.0.1:0", *flags]
        if self is not first:
            until("the first node listens", lambda: first.get("status")["listen"])
            settings += ["--bootnode", first.get("status")["listen"][0]]
        self.call("init", "--manifest", manifest, *settings)

    def start(self, *words: str) -> None:
        # A node must not depend on the directory in which it was created.
        self.process = self.spawn(self.home / "log", *words, cwd=None)

    def stop(self) -> None:
        require(not self.process or stop(self.process), f"{self.home.name} did not stop in time")

    def get(self, path: str) -> Any:
        return Api((self.home / "nodes/default/api.addr").read_text().strip()).get(f"/v1/{path}")

    def notices(self) -> dict[str, str]:
        return {notice["code"]: notice["text"] for notice in self.get("status")["notices"]}

    def books(self, operators: dict[str, "Operator"]) -> dict[str, int]:
        """Returns each operator's total in this node's ledger."""
        paths = {name: f"accounts/{one.coldkey}" for name, one in operators.items()}
        return {name: self.get(path)["total_rao"] for name, path in paths.items()}


@contextmanager
def homes(binary: Path, *names: str) -> Iterator[tuple[Path, dict[str, Operator]]]:
    """Yields a temporary directory and its operators, and stops their nodes afterwards."""
    with workspace() as (root, stack):
        operators = {name: Operator(binary, root, name) for name in names}
        for operator in operators.values():
            stack.callback(operator.stop)
        yield root, operators
