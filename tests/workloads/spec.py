"""Builds testnet files."""

import json
import sys
from dataclasses import dataclass, field

from tests.harness.api import Json
from tests.harness.testnet import toml

from . import worker


def command(**settings: object) -> list[str]:
    """Returns the command line of a synthetic worker; see `worker.Settings`."""
    arguments = [f"{name}={json.dumps(value)}" for name, value in settings.items()]
    return [sys.executable, "-I", "-S", worker.__file__, *arguments]


def node(name: str, role: str, count: int = 1, **settings: object) -> Json:
    """Returns a `[[node]]` table with a synthetic worker. Several are called NAME-1, NAME-2..."""
    table: Json = {"name": name, "role": role, "command": command(**settings)}
    if role == "validator":
        table["stake"] = "100"
    if count > 1:
        table["count"] = count
    return table


def task(batch_size: int, **fields: object) -> Json:
    """Returns the `[manifest.task]` table of the synthetic task, in round format 2."""
    names = {"type": worker.TASK, "scorer": f"{worker.TASK}-scorer"}
    return {**names, "batch_size": batch_size, "max_output_bytes": 65_536, **fields}


def times(answer: int, scoring: int) -> Json:
    """Returns a `[testnet]` table that derives the schedule from these seconds."""
    return {"answer_time": f"{answer}s", "scoring_time": f"{scoring}s"}


@dataclass(frozen=True)
class Spec:
    """A testnet file. Nodes in `manual` are registered, but `testnet up` does not start them."""

    testnet: Json
    nodes: list[Json]
    task: Json = field(default_factory=dict)
    params: Json = field(default_factory=dict)
    hyperparameters: Json = field(default_factory=dict)
    marking: Json = field(default_factory=dict)
    manual: list[Json] = field(default_factory=list)
    # Seconds until the first round. If the nodes need longer, a scenario waits for the second.
    genesis_in: int = 10
    # Optional tables of the manifest, such as `committee`, by name.
    extensions: dict[str, Json] = field(default_factory=dict)
    # Always written, so that this build and an older release create the same subnet.
    rules: int = 1

    def toml(self) -> str:
        tables = [
            ("", {"rules": self.rules}),
            ("[testnet]", self.testnet),
            ("[manifest.task]", self.task),
            ("[manifest.task.params]", self.params),
            ("[manifest.hyperparameters]", self.hyperparameters),
            ("[marking]", self.marking),
            *((f"[{name}]", table) for name, table in self.extensions.items()),
            *(("[[node]]", table) for table in self.nodes),
            *(("[[node]]", {**table, "behaviour": "offline"}) for table in self.manual),
        ]
        return toml(tables)
