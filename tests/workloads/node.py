"""One node of a testnet, as seen through its API, its command line and its files."""

import http.client
import json
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import worker
from .scenario import Json, require


def environment(home: Path) -> dict[str, str]:
    """Returns the environment without the caller's own node settings."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("GANGLION_")}
    return {**kept, "GANGLION_HOME": str(home)}


def tail(path: Path, lines: int) -> str:
    text = path.read_text(errors="replace") if path.exists() else ""
    return "\n".join(line[:400] for line in text.splitlines()[-lines:])


@dataclass
class Node:
    name: str
    role: str
    hotkey: str
    port: int
    home: Path
    binary: Path

    @property
    def directory(self) -> Path:
        return self.home / "nodes" / self.name

    def request(self, path: str, body: Json | None = None, timeout: float = 15) -> tuple[int, str]:
        """Sends a GET, or a POST if there is a body. The status is 0 if there is no response."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=timeout)
        try:
            if body is None:
                connection.request("GET", path)
            else:
                headers = {"content-type": "application/json"}
                connection.request("POST", path, json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return 0, str(error)
        finally:
            connection.close()

    def text(self, path: str) -> str:
        status, text = self.request(path)
        require(status == 200, f"GET {path} on {self.name} gave {status}: {text}", self.name)
        return text

    def get(self, path: str) -> Any:
        return json.loads(self.text(path))

    def status(self) -> Json:
        """Returns `/v1/status`, or nothing while the node does not respond."""
        status, text = self.request("/v1/status")
        return dict(json.loads(text)) if status == 200 else {}

    def finished_round(self, epoch: int) -> Json | None:
        rounds: list[Json] = self.get("/v1/rounds")["rounds"]
        return next((one for one in rounds if one["epoch"] == epoch and one["finished"]), None)

    def metrics(self) -> dict[str, float]:
        """Returns every series of `/metrics`. A second call within 0.5 s waits for that long."""
        lines = self.text("/metrics").splitlines()
        pairs = (line.rsplit(" ", 1) for line in lines if line and not line.startswith("#"))
        return {series: float(value) for series, value in pairs}

    def cli(self, *arguments: str, binary: Path | None = None, limit: float = 90) -> str:
        """Runs a `ganglion` command against this node; it must succeed."""
        result = subprocess.run(
            [binary or self.binary, *arguments, "--node", self.name],
            env=environment(self.home),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=limit,
            check=False,
        )
        failed = f"`ganglion {' '.join(arguments)}` on {self.name} exited with {result.returncode}"
        require(result.returncode == 0, f"{failed}: {result.stderr}{result.stdout}", self.name)
        return result.stdout

    def override(self, **settings: object) -> None:
        """Changes settings of the running synthetic worker, from its next call on."""
        draft = self.directory / "worker" / f"{worker.OVERRIDES}.new"
        draft.write_text(json.dumps(settings))
        draft.replace(draft.with_name(worker.OVERRIDES))

    def journal(self, event: str) -> list[Json]:
        """Returns the events of one kind that the synthetic worker has recorded."""
        path = self.directory / "worker" / worker.JOURNAL
        # The text after the last line feed is empty, or still being written.
        lines = path.read_text().split("\n")[:-1] if path.exists() else []
        return [entry for entry in map(json.loads, lines) if entry["event"] == event]

    def diagnostics(self) -> str:
        _, rounds = self.request("/v1/rounds?limit=3", timeout=3)
        log = tail(self.directory / "log", 25)
        return f"-- rounds of {self.name}\n{rounds[:6000]}\n-- log of {self.name}\n{log}"
