#!/usr/bin/env python3
"""Record what a release stores and offers, for the tests in node/tests/it/release.

Usage: record.py BINARY SOURCE_DIR OUT_DIR (see node/tests/fixtures/release/README.md).

Runs a subnet of one validator and one miner on loopback. Needs libfaketime: the subnet lives in
2024, so that its data is never in the future of a machine that runs the tests.
"""

import gzip
import json
import os
import shlex
import shutil
import socket
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import interfaces
from commands import EPOCHS, GROUPS, PASSWORD, SIGN, SNAPSHOT_EPOCH, fields, values

RECORDED_AT = 1_704_067_200  # 2024-01-01
WORKERS = {"v": "digits-scorer", "m": "digits-centroid"}
# The development account //Bob, which receives transfers.
RECEIVER = "5GoNkf6WdbxCFnPdAnYYQyCjAKPJgLNxXwPjwTh6DGg6gN3E"
RULES = {"batch_size": 4, "revision_delay": 2, "min_difficulty": 1000}


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


class Home:
    """A directory in which the release's commands and nodes run."""

    def __init__(self, binary: Path, path: Path, *, past: bool = False) -> None:
        self.binary, self.path = binary, path
        self.api = f"127.0.0.1:{free_port()}"
        self.env = {"PATH": os.environ["PATH"], "GANGLION_HOME": "home", "GANGLION_API": self.api}
        if past:
            library = next(Path("/usr/lib").glob("**/faketime/libfaketimeMT.so.1"), None)
            if library is None:
                sys.exit("libfaketime not found: apt-get install libfaketime")
            self.env |= {"LD_PRELOAD": str(library), "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
            self.env["FAKETIME"] = str(RECORDED_AT - int(time.time()))

    def attempt(self, line: str) -> subprocess.CompletedProcess[str]:
        command = [str(self.binary), *shlex.split(line)]
        return subprocess.run(
            command, cwd=self.path, env=self.env, capture_output=True, text=True, check=False
        )

    def run(self, line: str) -> str:
        ended = self.attempt(line)
        if ended.returncode != 0:
            sys.exit(f"ganglion {line} failed: {ended.stderr}")
        return ended.stdout

    def json(self, line: str) -> Any:
        return json.loads(self.run(f"{line} --json"))

    def write(self, name: str, text: str) -> None:
        (self.path / name).write_text(text)
        (self.path / name).chmod(0o600)

    def epoch(self) -> int:
        ended = self.attempt("status --node v --json")
        return int(json.loads(ended.stdout)["epoch"] or 0) if ended.stdout else 0

    def wait_for_epoch(self, epoch: int) -> None:
        deadline = time.monotonic() + 120
        while self.epoch() < epoch:
            if time.monotonic() > deadline:
                sys.exit(f"epoch {epoch} was not certified in time")
            time.sleep(0.3)

    @contextmanager
    def running(self) -> Iterator[None]:
        """Runs both nodes, and copies the lines to and from their workers into files."""
        listen = f"/ip4/127.0.0.1/tcp/{free_port()}"
        bootnode = f"{listen}/p2p/{self.json('keys show v')['keys'][0]['peer_id']}"
        miner = ["--bootnode", bootnode, "--api", f"127.0.0.1:{free_port()}"]
        with ExitStack() as nodes:
            for name, more in {"v": ["--listen", listen], "m": miner}.items():
                worker = f"tee {name}.in | {self.binary} worker {WORKERS[name]} | tee {name}.out"
                command = [str(self.binary), "run", "--node", name, "--exit-with-stdin", "--quiet"]
                command += [*more, "--worker-command", f"sh -c '{worker}'"]
                node = subprocess.Popen(command, cwd=self.path, env=self.env, stdin=subprocess.PIPE)
                nodes.enter_context(node)
            yield


def create_subnet(home: Home) -> None:
    home.write("password", "public test password\n")
    for name in ("v", "m", "late"):
        home.run(f"keys new --name {name} --no-password")
    home.run(f"keys new --role coldkey --name c {PASSWORD}")
    owner = home.json("keys show c")["keys"][0]["address"]
    entries = home.run("subnet entry --role validator --hotkey v --coldkey c --stake 100")
    entries += home.run("subnet entry --role miner --hotkey m --coldkey c")
    entries += f'[[account]]\ncoldkey = "{owner}"\nbalance = 1000\n'
    home.write("entries.toml", entries)
    options = f"--epoch-length 2s --genesis-in 5s --participants entries.toml --owner {owner}"
    lines = home.run(f"subnet new --name release --out - {options}").splitlines()
    keys = [line.partition(" = ")[0] for line in lines]
    for key, value in RULES.items():
        lines[keys.index(key)] = f"{key} = {value}"
    home.write("subnet.toml", "\n".join(lines) + "\n")
    options = "--manifest subnet.toml --listen /ip4/127.0.0.1/tcp/0 --snapshot-every 4"
    for name in WORKERS:
        home.run(f"init --node {name} --hotkey {name} {options}")


def live(home: Home) -> None:
    """Runs the subnet, with operations and a revision each by the owner and the committee."""
    with home.running():
        home.wait_for_epoch(1)
        home.run(f"subnet revise immunity_period=20 {SIGN}")
        home.run(f"subnet revise unbonding_epochs=200 {SIGN}")
        home.run(f"transfer 3 --to {RECEIVER} {SIGN}")
        home.run(f"stake 5 --hotkey v {SIGN}")
        home.run(f"unstake 1 --hotkey v {SIGN}")
        home.run(f"register --burn --hotkey late {SIGN}")
        if home.epoch() > EPOCHS:
            sys.exit(f"the operations took more than {EPOCHS} epochs: the machine is too busy")
        home.wait_for_epoch(EPOCHS)
        changed = home.run("subnet parameters --changed --node v")
        if "immunity_period" not in changed or "unbonding_epochs" not in changed:
            sys.exit(f"a revision did not take effect: {changed}")
    home.run("db export --node v --out v.archive")
    home.run(f"snapshot export --node v --epoch {SNAPSHOT_EPOCH} --out state.snapshot")
    home.write("proof.json", home.run(f"epoch prove {EPOCHS} m --dir home/nodes/v"))
    home.write("epoch.json", home.run(f"epoch export {EPOCHS} --dir home/nodes/v"))
    # Exporting the history stops a node from signing, so it is taken from a copy.
    shutil.copytree(home.path / "home/nodes/v", home.path / "home/nodes/copy")
    home.write("v.history", home.run("keys history export --node copy"))
    shutil.rmtree(home.path / "home/nodes/copy")


def transcripts(directory: Path) -> dict[str, Any]:
    """For each worker, the last call of every method with its reply; `hello` comes first."""
    found = {}
    for node, worker in WORKERS.items():
        calls, replies = (
            [json.loads(line) for line in (directory / f"{node}.{end}").read_text().splitlines()]
            for end in ("in", "out")
        )
        by_id = {reply.get("id"): reply for reply in replies}
        last = {call["method"]: call for call in calls if call["id"] in by_id}
        last["hello"]["params"]["dir"] = "."
        found[worker] = [
            {"call": call, "call_fields": fields(call), "reply": values(by_id[call["id"]])}
            for call in last.values()
        ]
    return found


def pack(directory: Path, out: Path) -> None:
    def clean(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
        # Without the remembered addresses, a test dials no port that it does not own.
        name = Path(entry.name)
        if name.suffix in (".in", ".out", ".addr") or name.stem in ("peers", "entries"):
            return None
        if entry.isfile() and str(directory).encode() in (directory / name).read_bytes():
            sys.exit(f"{name} contains the path of the recording")
        return entry.replace(uid=0, gid=0, uname="", gname="", mtime=RECORDED_AT, deep=False)

    with gzip.GzipFile(out, "wb", mtime=0) as file, tarfile.open(fileobj=file, mode="w") as archive:
        for path in sorted(directory.iterdir()):
            archive.add(path, path.name, filter=clean)


def record_group(home: Home, group: str, checkpoint: str) -> list[dict[str, Any]]:
    steps = []
    for keep, template in GROUPS[group]:
        line = template.replace("$CHECKPOINT", checkpoint).replace("$COLDKEY", RECEIVER)
        ended = home.attempt(f"{line} --json")
        # The verdict of a testnet with epochs this short depends on the load of the machine.
        code = None if group == "testnet" else ended.returncode
        if bool(code) != ("absent" in line):
            sys.exit(f"ganglion {line} exited with {ended.returncode}: {ended.stderr}")
        text = (ended.stdout or ended.stderr).strip()
        output = json.loads(text) if text.startswith(("{", "[")) else text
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


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    binary, source, out = (Path(argument).resolve() for argument in sys.argv[1:])
    with tempfile.TemporaryDirectory() as directory:
        home = Home(binary, Path(directory), past=True)
        create_subnet(home)
        live(home)
        save(out / "workers.json", transcripts(home.path))
        pack(home.path, out / "files.tar.gz")
        cut = home.json(f"epoch replay {SNAPSHOT_EPOCH} --dir home/nodes/v")["cut"]
        save(out / "flags.json", interfaces.flags(home.run("reference cli"), home.run))
        save(out / "settings.json", interfaces.settings(home.run("reference settings")))
    save(out / "metrics.json", interfaces.metrics((source / "docs/METRICS.md").read_text()))
    groups = {}
    for group in GROUPS:
        with tempfile.TemporaryDirectory() as directory, ExitStack() as nodes:
            shutil.unpack_archive(out / "files.tar.gz", directory)
            home = Home(binary, Path(directory))
            if group == "running":
                nodes.enter_context(home.running())
                home.wait_for_epoch(EPOCHS + 6)
                with urllib.request.urlopen(f"http://{home.api}/v1/openapi.json") as page:
                    save(out / "openapi.json", interfaces.openapi(json.load(page)))
            groups[group] = record_group(home, group, f"{SNAPSHOT_EPOCH}:{cut}")
    save(out / "commands.json", groups)


if __name__ == "__main__":
    main()
