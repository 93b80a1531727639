#!/usr/bin/env python3
"""Record what a release stores and offers, for the tests in node/tests/it/release.

Usage: record.py BINARY SOURCE_DIR OUT_DIR (see node/tests/fixtures/release/README.md).

Runs a subnet of two validators and one miner on loopback, for 13 minutes: a node prunes nothing
before it has 256 epochs. Needs libfaketime: the subnet lives in 2024, so that its data is never in
the future of a machine that runs the tests.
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
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

import interfaces
from commands import (
    EPOCHS,
    GROUPS,
    PASSWORD,
    PROVE,
    PRUNED_AT,
    SIGN,
    SNAPSHOT_EPOCH,
    fields,
    values,
)

RECORDED_AT = 1_704_067_200  # 2024-01-01
WORKERS = {"v": "digits-scorer", "m": "digits-centroid"}
# The second validator exchanges marks with `v`, which is a quorum alone. Its data is not kept.
MARKER = "w"
# The development account //Bob, which receives transfers.
RECEIVER = "5GoNkf6WdbxCFnPdAnYYQyCjAKPJgLNxXwPjwTh6DGg6gN3E"
RULES = {"revision_delay": 2, "min_difficulty": 1000, "unbonding_epochs": 16}
MARKING = {"warm_up": 4, "enforce": "true"}


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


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
        deadline = time.monotonic() + 120 + 4 * (epoch - self.epoch())
        while (left := epoch - self.epoch()) > 0:
            if time.monotonic() > deadline:
                sys.exit(f"epoch {epoch} was not certified in time")
            time.sleep(0.3 if left < 5 else 2)

    def start(self, line: str) -> subprocess.Popen[bytes]:
        command = [str(self.binary), *shlex.split(line)]
        return subprocess.Popen(command, cwd=self.path, env=self.env, stdin=subprocess.PIPE)

    @contextmanager
    def running(self, *names: str) -> Iterator[None]:
        """Runs nodes, and copies the lines to and from their workers into files."""
        bootnode = f"{self.listen}/p2p/{self.json('keys show v')['keys'][0]['peer_id']}"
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
        headers = {"Authorization": f"Bearer {key}"} if key else {}
        request = urllib.request.Request(f"http://{self.api}{path}", headers=headers)
        with urllib.request.urlopen(request, timeout=30) as page:
            return json.load(page)


def init(home: Home, name: str) -> None:
    options = "--manifest subnet.toml --listen /ip4/127.0.0.1/tcp/0 --snapshot-every 64"
    home.run(f"init --node {name} --hotkey {name} {options} --history-epochs 256")
    if name != "v":  # One witness log is enough, and each is large.
        with (home.path / "home/nodes" / name / "node.toml").open("a") as settings:
            settings.write('\nanchor = "none"\n')


def create_subnet(home: Home) -> None:
    home.write("password", "public test password\n")
    for name in ("v", MARKER, "m", "late"):
        home.run(f"keys new --name {name} --no-password")
    home.run(f"keys new --role coldkey --name c {PASSWORD}")
    owner = home.json("keys show c")["keys"][0]["address"]
    entries = home.run("subnet entry --role validator --hotkey v --coldkey c --stake 100")
    entries += home.run(f"subnet entry --role validator --hotkey {MARKER} --coldkey c --stake 10")
    entries += home.run("subnet entry --role miner --hotkey m --coldkey c")
    entries += f'[[account]]\ncoldkey = "{owner}"\nbalance = 1000\n'
    home.write("entries.toml", entries)
    options = f"--epoch-length 2s --genesis-in 5s --participants entries.toml --owner {owner}"
    options += " --marking --batch-size 4 --max-output-bytes 4096 --param model=first"
    lines = home.run(f"subnet new --name release --out - {options}").splitlines()
    keys = [line.partition(" = ")[0] for line in lines]
    for key, value in (RULES | MARKING).items():
        lines[keys.index(key)] = f"{key} = {value}"
    home.write("subnet.toml", "\n".join(lines) + "\n")
    for name in ("v", MARKER, "m"):
        init(home, name)


def age(home: Home) -> None:
    """Runs the subnet until the nodes have pruned results, items and the witness log."""
    with home.running("v", MARKER, "m"):
        home.wait_for_epoch(PRUNED_AT)


def use_api_keys(home: Home) -> dict[str, str]:
    """Creates a key that has made one request, and a revoked one."""
    keys = {
        name: home.json(f"api-key create {name} --rate 600 --concurrency 2 --node v")["key"]
        for name in ("used", "revoked")
    }
    home.run("api-key revoke revoked --node v")
    home.get("/v1/models", keys["used"])
    return keys


def interrupt(home: Home, line: str) -> None:
    """Kills a signing command once its operation is in the journal and at the node."""
    with home.start(line) as command:
        while command.poll() is None:
            for path in home.path.glob("home/operations/*/*.open"):
                with suppress(urllib.error.HTTPError):
                    if home.get(f"/v1/ops/{path.stem.partition('-')[2]}")["state"] == "pending":
                        command.kill()
                        return
            time.sleep(0.02)
    sys.exit(f"ganglion {line} ended before it could be interrupted")


def operate(home: Home) -> None:
    """Sends operations and revisions. The last two transfers stay in the journal."""
    # From here on no items are pruned, so the tests can look up every operation.
    home.run(f"subnet revise unbonding_epochs=200 {SIGN}")
    home.run(f"subnet revise immunity_period=20 {SIGN}")
    home.run(f"subnet revise --param model=second {SIGN}")
    home.run(f"stake 5 --hotkey v {SIGN}")
    home.run(f"unstake 1 --hotkey v {SIGN}")
    home.run(f"register --burn --hotkey late {SIGN}")
    home.run(f"transfer 3 --to {RECEIVER} {SIGN} --no-wait")
    interrupt(home, f"transfer 4 --to {RECEIVER} {SIGN}")
    if home.epoch() > EPOCHS - 2:
        sys.exit(f"the operations ended after epoch {EPOCHS - 2}: the machine is too busy")


def live(home: Home) -> None:
    """Runs the last epochs, and exports their data."""
    with home.running("v", MARKER):
        with home.running("m"):
            home.wait_for_epoch(PRUNED_AT + 1)
            keys = use_api_keys(home)
            operate(home)
            home.wait_for_epoch(EPOCHS)
        # Rounds without the miner fill the trailer of the stored scores.
        home.wait_for_epoch(EPOCHS + 3)
        parameters = home.run("subnet parameters --changed --node v")
        if not all(word in parameters for word in ("immunity_period", "unbonding", "second")):
            sys.exit(f"a revision did not take effect: {parameters}")
        facts = {"api_keys": keys, "receiver": RECEIVER}
        home.write("facts.json", json.dumps(facts))
    shutil.rmtree(home.path / "home/nodes" / MARKER)
    home.run("db export --node v --out v.archive")
    home.run(f"snapshot export --node v --epoch {SNAPSHOT_EPOCH} --out state.snapshot")
    home.write("proof.json", home.run(PROVE))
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
        output = json.loads(text) if text.startswith(("{", "[", '"')) else text
        if group == "testnet" and isinstance(output, dict):
            output |= {key: [] for key in ("failures", "problems") if key in output}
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
        age(home)
        live(home)
        save(out / "workers.json", transcripts(home.path))
        checkpoint = home.json("snapshot list --node v")[-1]["checkpoint"]
        # The miner starts again from the snapshot, which halves the size of the files.
        shutil.rmtree(home.path / "home/nodes/m")
        init(home, "m")
        home.run(f"snapshot import --node m state.snapshot --checkpoint {checkpoint}")
        pack(home.path, out / "files.tar.gz")
        save(out / "flags.json", interfaces.flags(home.run("reference cli"), home.run))
        save(out / "settings.json", interfaces.settings(home.run("reference settings")))
    save(out / "metrics.json", interfaces.metrics((source / "docs/METRICS.md").read_text()))
    groups = {}
    for group in GROUPS:
        with tempfile.TemporaryDirectory() as directory, ExitStack() as nodes:
            shutil.unpack_archive(out / "files.tar.gz", directory)
            home = Home(binary, Path(directory))
            if group == "running":
                nodes.enter_context(home.running("v", "m"))
                home.wait_for_epoch(EPOCHS + 9)
                save(out / "openapi.json", interfaces.openapi(home.get("/v1/openapi.json")))
            groups[group] = record_group(home, group, checkpoint)
    save(out / "commands.json", groups)


if __name__ == "__main__":
    main()
