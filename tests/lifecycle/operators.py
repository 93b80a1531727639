"""An operator's home and node."""

from contextlib import ExitStack
from pathlib import Path
from typing import Any

from tests.harness.api import free_port
from tests.harness.node import LocalNode
from tests.harness.processes import Cli, Word, environment

UNIT = 10**9


class Operator(Cli):
    """One home with a hotkey, a coldkey and a node."""

    def __init__(self, binary: Path, root: Path, name: str) -> None:
        self.home = root / name
        self.home.mkdir()
        super().__init__(binary, "--home", self.home, cwd=self.home, env=environment())
        # It runs elsewhere: a node must not depend on the directory in which it was created.
        data, log = self.home / "nodes/default", self.home / "log"
        self.node = LocalNode(binary, data, log, env=environment())
        self.node.name = name
        self.listen = f"/ip4/127.0.0.1/tcp/{free_port()}"
        for role in ("hotkey", "coldkey"):
            self.call("keys", "new", "--role", role, "--name", role[0], "--no-password")
        shown = [self.json("keys", "show", key)["keys"][0] for key in "hc"]
        self.hotkey, self.coldkey = (key["address"] for key in shown)

    def entry(self, *, is_validator: bool, stake: int = 1000) -> str:
        role = ("validator", "--stake", str(stake)) if is_validator else ("miner",)
        return self.call("subnet", "entry", "--hotkey", "h", "--coldkey", "c", "--role", *role)

    def found(self, entries: str, *flags: Word) -> Path:
        """Writes a manifest with these participants beside the home."""
        manifest, file = self.home.with_name("subnet.toml"), self.home.with_name("entries.toml")
        file.write_text(entries)
        self.call("subnet", "new", "--participants", file, "--out", manifest, *flags)
        return manifest

    def init(self, manifest: Word, first: "Operator", *flags: str) -> None:
        """Creates the node, with the node of `first` as its bootnode."""
        settings = ["--hotkey", "h", "--listen", self.listen, "--api", "127.0.0.1:0", *flags]
        if self is not first:
            settings += ["--bootnode", first.node.wait_until_listening()]
        self.call("init", "--manifest", manifest, *settings)

    def start(self, *words: str, **options: Any) -> None:
        self.node.start("--home", self.home, *words, **options)

    def stop(self) -> None:
        self.node.stop()

    def get(self, path: str) -> Any:
        return self.node.get(f"/v1/{path}")

    def notices(self) -> dict[str, str]:
        return {notice["code"]: notice["text"] for notice in self.get("status")["notices"]}

    def books(self, operators: dict[str, "Operator"]) -> dict[str, int]:
        """Returns each operator's total in this node's ledger."""
        paths = {name: f"accounts/{one.coldkey}" for name, one in operators.items()}
        return {name: self.get(path)["total_rao"] for name, path in paths.items()}


def homes(binary: Path, root: Path, stack: ExitStack, *names: str) -> dict[str, Operator]:
    """Returns operators by name, whose nodes stop when `stack` closes."""
    operators = {name: Operator(binary, root, name) for name in names}
    for operator in operators.values():
        stack.callback(operator.stop)
    return operators
