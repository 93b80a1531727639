"""Runs a release's commands and nodes in one directory, and saves what they wrote."""

import gzip
import json
import os
import shlex
import subprocess
import sys
import tarfile
import time
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from commands import fields, values

from tests.harness.api import Api, free_port
from tests.harness.checks import RequestError, wait_for
from tests.harness.processes import Completed, attempt, run

RECORDED_AT = 1_704_067_200  # 2024-01-01
WORKERS = {"v": "digits-scorer", "m": "digits-centroid"}
# The development account //Bob, which receives transfers.
RECEIVER = "5GoNkf6WdbxCFnPdAnYYQyCjAKPJgLNxXwPjwTh6DGg6gN3E"


class Home:
    """A directory in which the release's commands and nodes run."""

    def __init__(self, binary: Path, path: Path, *, past: bool = False) -> None:
        self.binary, self.path = binary, path
        self.api = f"127.0.0.1:{free_port()}"
        self.listen = f"/ip4/127.0.0.1/tcp/{free_port()}"
        self.env = {"PATH": os.environ["PATH"], "GANGLION_HOME": "home", "GANGLION_API": self.api}
        if past:
            library = next(Path("/usr/lib").glob("**/faketime/libfaketimeMT.so.1"), None)
            if library is None:
                sys.exit("libfaketime not found: apt-get install libfaketime")
            self.env |= {"LD_PRELOAD": str(library), "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
            self.env["FAKETIME"] = str(RECORDED_AT - int(time.time()))

    def attempt(self, line: str) -> Completed:
        return attempt(self.binary, *shlex.split(line), cwd=self.path, env=self.env)

    def run(self, line: str) -> str:
        return run(self.binary, *shlex.split(line), cwd=self.path, env=self.env)

    def json(self, line: str) -> Any:
        return json.loads(self.run(f"{line} --json"))

    def write(self, name: str, text: str) -> None:
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        (self.path / name).write_text(text)
        (self.path / name).chmod(0o600)

    def write_manifest(self, options: str, changes: Mapping[str, object]) -> None:
        """Writes the manifest of `subnet new`, with other values for some fields.

        A key of the form `TABLE.FIELD` adds a field that the command leaves out.
        """
        if "--no-preset" in self.run("subnet new --help"):
            options += " --no-preset"
        lines = self.run(f"subnet new --name release --out - {options}").splitlines()
        for key, value in changes.items():
            table, _, field = key.rpartition(".")
            if table:
                lines.insert(lines.index(f"[{table}]") + 1, f"{field} = {value}")
            else:
                keys = [line.partition(" = ")[0] for line in lines]
                lines[keys.index(key)] = f"{key} = {value}"
        self.write("subnet.toml", "\n".join(lines) + "\n")

    def address(self, key: str) -> str:
        return str(self.json(f"keys show {key}")["keys"][0]["address"])

    def bootnode(self) -> str:
        return f"{self.listen}/p2p/{self.json('keys show v')['keys'][0]['peer_id']}"

    def epoch(self) -> int:
        try:
            return int(self.get("/v1/status")["epoch"] or 0)
        except RequestError:
            return 0

    def wait_for_epoch(self, epoch: int) -> None:
        seconds = 120 + 4 * max(0, epoch - self.epoch())
        wait_for(f"epoch {epoch}", lambda: self.epoch() >= epoch, seconds, pause=0.3)

    def start(self, line: str) -> subprocess.Popen[bytes]:
        command = [str(self.binary), *shlex.split(line)]
        return subprocess.Popen(command, cwd=self.path, env=self.env, stdin=subprocess.PIPE)

    @contextmanager
    def running(self, *names: str) -> Iterator[None]:
        """Runs nodes, and copies the lines to and from their workers into files."""
        bootnode = self.bootnode()
        with ExitStack() as nodes:
            for name in names:
                worker = f"{self.binary} worker {WORKERS.get(name, WORKERS['v'])}"
                worker = f"tee {name}.in | {worker} | tee {name}.out"
                line = f"run --node {name} --exit-with-stdin --quiet"
                line += f" --worker-command \"sh -c '{worker}'\""
                if name == "v":
                    line += f" --listen {self.listen}"
                else:
                    line += f" --bootnode {bootnode} --api 127.0.0.1:{free_port()}"
                nodes.enter_context(self.start(line))
            yield

    def get(self, path: str, key: str = "") -> Any:
        return Api(self.api, timeout=30).get(path, key)


def pack(directory: Path, out: Path) -> None:
    def clean(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
        # Without the remembered addresses, a test dials no port that it does not own.
        name = Path(entry.name)
        if name.suffix in (".in", ".out", ".addr") or name.stem in ("peers", "entries"):
            return None
        # A node's file `python` has the path of an interpreter that only this machine may have.
        if name.name == "python" and entry.isfile():
            return None
        if entry.isfile() and str(directory).encode() in (directory / name).read_bytes():
            sys.exit(f"{name} contains the path of the recording")
        return entry.replace(uid=0, gid=0, uname="", gname="", mtime=RECORDED_AT, deep=False)

    with gzip.GzipFile(out, "wb", mtime=0) as file, tarfile.open(fileobj=file, mode="w") as archive:
        for path in sorted(directory.iterdir()):
            archive.add(path, path.name, filter=clean)


def record_steps(
    home: Home, commands: list[tuple[str, str]], checkpoint: str = ""
) -> list[dict[str, Any]]:
    steps = []
    for keep, template in commands:
        line = template.replace("$CHECKPOINT", checkpoint).replace("$COLDKEY", RECEIVER)
        ended = home.attempt(f"{line} --json")
        is_testnet = line.startswith("testnet up")
        # The verdict of a testnet with epochs this short depends on the load of the machine.
        code = None if is_testnet else ended.returncode
        if bool(code) != ("absent" in line):
            sys.exit(f"ganglion {line} exited with {ended.returncode}: {ended.stderr}")
        text = (ended.stdout or ended.stderr).strip()
        output = json.loads(text) if text.startswith(("{", "[", '"')) else text
        if is_testnet and isinstance(output, dict):
            # So does whether a miner has a rank yet.
            lists = ("failures", "problems", "leaderboards")
            output |= {key: [] for key in lists if key in output}
        output = values(output) if keep == "values" else fields(output)
        steps.append({"command": line, "exit": code, "output": output})
    return steps


def save(path: Path, entries: dict[str, Any]) -> None:
    """Writes JSON with one line for each entry, or for each element of an entry that is a list."""

    def text(value: Any) -> str:
        if isinstance(value, list):
            return "[\n" + ",\n".join(json.dumps(one, sort_keys=True) for one in value) + "\n]"
        if isinstance(value, dict) and len(value) > 30:
            return table(value)
        return json.dumps(value, sort_keys=True)

    def table(value: dict[str, Any]) -> str:
        return "{\n" + ",\n".join(f'"{key}": {text(one)}' for key, one in value.items()) + "\n}"

    path.write_text(table(entries) + "\n")
