"""Starts, awaits and stops one real node."""

import subprocess
from pathlib import Path
from typing import Any

from .api import Api, Headers, Json, token_for
from .checks import require, wait_for
from .processes import Process, Word, stop


class LocalNode(Api):
    """The node with the data directory `directory`. `options` go to `subprocess.Popen`.

    With `port` 0, requests go to the address that the node has written to that directory.
    """

    def __init__(
        self, binary: Path, directory: Path, log: Path, port: int = 0, **options: Any
    ) -> None:
        super().__init__(port)
        self.binary, self.directory, self.log, self.port = binary, directory, log, port
        self.name, self.options = directory.name, options
        self.processes: list[Process] = []

    def start(self, *words: Word, **options: Any) -> Process:
        """Starts a command that runs the node, such as `run` or `join`."""
        self.processes.append(Process([self.binary, *words], self.log, **self.options | options))
        return self.processes[-1]

    def run(self, *flags: Word) -> Process:
        """Starts `ganglion run`, which cannot outlive this process."""
        words = ("run", "--exit-with-stdin", "--data-dir", self.directory, *flags)
        return self.start(*words, stdin=subprocess.PIPE)

    def wait_until_listening(self) -> str:
        """Returns an address for other nodes' `--bootnode`."""
        goal, alive = f"{self.name} to listen", self.processes[-1:]
        return str(wait_for(goal, lambda: self.status().get("listen"), alive=alive)[0])

    def stop(self) -> None:
        require(stop(*self.processes), f"{self.name} did not stop in time")

    def request(self, path: str, body: object = None, headers: Headers = None) -> tuple[int, str]:
        if not self.port:
            try:
                self.address = (self.directory / "api.addr").read_text().strip()
            except FileNotFoundError as error:
                return 0, str(error)
        return super().request(path, body, headers)

    def get(self, path: str, key: str = "") -> Any:
        """Reads scores as the operator. `text` and `request` ask as a stranger."""
        return super().get(path, key or token_for(path, self.directory))

    def finished_rounds(self) -> dict[int, Json]:
        """Returns the node's final reports of recent rounds, by epoch."""
        return {row["epoch"]: row for row in self.get("/v1/rounds")["rounds"] if row["finished"]}
