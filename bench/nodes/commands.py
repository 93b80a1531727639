"""Times everyday commands against plain tools that do the unavoidable part of the same job."""

import json
import os
import random
import resource
import shutil
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from tests.harness.api import Json
from tests.harness.checks import require
from tests.harness.processes import Cli, attempt, environment, run
from tests.harness.testnet import Node, Testnet, toml

from .histories import copy_of, started
from .nodes import MIB, Setup, Size, hotkey, table

SCALES = (1, 10)
ECHO = """import ganglion_sdk

@ganglion_sdk.miner
def answer(task): return task

@ganglion_sdk.make_task
def make_task(rng): return 1, 1

@ganglion_sdk.score
def score(answer, expected): return 1.0

ganglion_sdk.serve()
"""

Job = Callable[[], object]


def cpu_seconds(job: Job) -> float:
    """Returns the CPU time of this process and of the children that `job` waits for."""

    def now() -> float:
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        return time.process_time() + children.ru_utime + children.ru_stime

    before = now()
    job()
    return now() - before


@dataclass
class Times:
    """The table so far: for each command, input and baseline, its cells at each size."""

    rounds: int
    cells: dict[tuple[str, str, str], list[str]] = field(default_factory=dict)

    def compare(
        self,
        row: tuple[str, str, str],
        ours: Job,
        plain: Job,
        reset: Job = lambda: None,
        once: bool = False,
    ) -> None:
        """Runs both in turn, and takes the least time of each, since other work only adds to it."""
        pairs = []
        for _ in range(1 if once else self.rounds):
            reset()
            pairs.append((cpu_seconds(ours), cpu_seconds(plain)))
        own, baseline = map(min, zip(*pairs, strict=True))
        cells = [f"{own * 1000:.0f} / {baseline * 1000:.0f}", f"{own / baseline:.1f}"]
        self.cells.setdefault(row, []).extend(cells)
        print(" ", *row, *cells, file=sys.stderr)


def shell(directory: Path, script: str) -> Job:
    return partial(run, "sh", "-c", script, cwd=directory)


def write_modules(directory: Path, count: int) -> None:
    """Writes Python files of about 2 kB."""
    rng = random.Random(count)
    for number in range(count):
        path = directory / f"part{number // 100}/module{number}.py"
        path.parent.mkdir(parents=True, exist_ok=True)
        lines = (f"def step{n}(value):\n    return value * {rng.random()}\n" for n in range(40))
        path.write_text("".join(lines))


def write_weights(directory: Path, mib: int) -> None:
    """Writes ten files that cannot be compressed."""
    directory.mkdir(parents=True)
    for number in range(10):
        (directory / f"shard{number}.bin").write_bytes(os.urandom(mib * MIB // 10))


def inputs(directory: Path, scale: int, mib: int) -> Iterator[str]:
    """Fills `directory` with each kind of input in turn, and yields its smaller size."""
    for name, write, size in [
        ("900 files", write_modules, 900),
        (f"{mib} MiB", write_weights, mib),
    ]:
        write(directory, size * scale)
        yield name
        shutil.rmtree(directory)


def backups(times: Times, cli: Cli, data: Path, what: str) -> None:
    def reset() -> None:
        shell(data.parent, "rm -rf backup plain.tar restored plain && mkdir plain")()

    file, restored = data.with_name("backup"), data.with_name("restored")
    backup = partial(cli.call, "backup", "--data-dir", data, "--out", file, "--force")
    tar = shell(data.parent, f"tar cf plain.tar {data.name}")
    times.compare(("`backup`", what, "`tar c`"), backup, tar, reset)
    times.compare(("`backup --force`", what, "`tar c`"), backup, tar)
    times.compare(
        ("`restore`", what, "`tar x`"),
        partial(cli.call, "restore", file, "--data-dir", restored, "--yes"),
        shell(data.parent, "tar xf plain.tar -C plain"),
        shell(data.parent, "rm -rf restored plain && mkdir plain"),
    )
    reset()


def histories(times: Times, setup: Setup, scale: int) -> None:
    epochs, what = 100 * scale, "100 epochs"
    with copy_of(setup.history(Size(4, 28, epochs))) as data:
        env = environment(GANGLION_HOME=hotkey(setup.binary, data))
        cli = Cli(setup.binary, env=env)
        with started(setup.binary, data, epochs) as (node, _):
            address = f"127.0.0.1:{node.port}"
            miner = node.get("/v1/metagraph")["rows"][-1]["hotkey"]
            for name, words, route in [
                ("status", [], "status"),
                ("metagraph", [], "metagraph"),
                ("earnings", ["--from=genesis"], "earnings"),
                ("epoch prove", [str(epochs), miner], f"epochs/{epochs}/proof/{miner}"),
            ]:
                ask = partial(cli.call, *name.split(), *words, "--api", address)
                curl = partial(run, "curl", "-fsS", "--noproxy", "*", f"{address}/v1/{route}")
                times.compare((f"`{name}`", what, "`curl`"), ask, curl)

        verify = partial(cli.call, "db", "verify", "--data-dir", data)
        times.compare(
            ("`db verify`", what, "`sha256sum`"), verify, shell(data, "tar c . | sha256sum")
        )
        backups(times, cli, data, what)
        for what in inputs(data / "worker", scale, 30):
            backups(times, cli, data, what)


def packages(times: Times, cli: Cli, scratch: Path, scale: int) -> None:
    project = scratch / "package"
    for what in inputs(project, scale, 6):
        (project / "ganglion.toml").write_text("description = 'A'\ninclude = ['*']\n")
        pack = partial(cli.call, "package", "pack", project)
        plain = shell(project, "tar c . | sha256sum")
        times.compare(("`package pack`", what, "`tar`, `sha256sum`"), pack, plain)


def submit(miner: Node, entry: Path) -> None:
    words = ("submit", entry, "--yes", "--no-wait", "--node", miner.name)
    done = attempt(miner.binary, *words, env=miner.net.environment)
    # The command goes on without its test round if there is no sandbox.
    require(done.returncode == 0 and "Not tested" not in done.stderr, done.stderr)


def submissions(times: Times, binary: Path, cli: Cli, scratch: Path) -> None:
    project, entry = scratch / "contest", scratch / "entry"
    cli.call("create", "--competition", project)
    template = (project / "testnet.toml").read_text().partition("[[node]]")[0]
    validator = {"name": "validator", "role": "validator", "command": ["python3", "validator.py"]}
    # An entry in a heat cannot be replaced, so each needs a miner of its own.
    nodes: list[Json] = [validator, {"name": "miner", "role": "miner", "count": 2 * len(SCALES)}]
    # Each submission waits for a cut, so epochs are short, and its proof of work is left out.
    for old, new in [("work = 10000", "work = 1"), ("trials = 2", "trials = 1"), ('"5s"', '"3s"')]:
        template = template.replace(old, new)
    text = template + toml(("[[node]]", it) for it in nodes)

    net = Testnet(binary, project, start_new_session=True)
    with net.running(text, genesis_in=3):
        net.wait_for(
            "an epoch", lambda: all(it.get("/v1/status")["epoch"] for it in net.role("miner"))
        )
        miners = iter(net.role("miner"))
        for scale in SCALES:
            for what in inputs(entry, scale, 20):
                shutil.copy(project / "baseline.py", entry / "main.py")
                miner = next(miners)
                miner.cli("package", "allow", "--all")
                times.compare(
                    ("`submit --dry-run --skip-test`", what, "`tar`, `sha256sum`"),
                    partial(miner.cli, "submit", entry, "--dry-run", "--skip-test"),
                    shell(scratch, "tar c entry | sha256sum"),
                )
                times.compare(
                    ("`submit`", what, "`tar`, `sha256sum`, `cp -r`"),
                    partial(submit, miner, entry),
                    shell(scratch, "tar c entry | sha256sum && cp -r entry copy && rm -r copy"),
                    once=True,
                )


def tasks(times: Times, binary: Path, scratch: Path) -> None:
    (scratch / "echo.py").write_text(ECHO)
    limits = {"type": "echo", "max_input_bytes": 2 * MIB, "max_output_bytes": 2 * MIB}
    command = [sys.executable, str(scratch / "echo.py")]
    nodes = [{"name": role, "role": role, "command": command} for role in ("validator", "miner")]
    head: list[tuple[str, Json]] = [
        ("[testnet]", {"epoch_length": "10m"}),
        ("[manifest.task]", limits),
    ]
    net = Testnet(binary, scratch / "echo", start_new_session=True)
    with net.running(toml([*head, *(("[[node]]", it) for it in nodes)]), genesis_in=3):
        net.wait_for("the first answer", lambda: net.client("validator").ask(1))
        client, node = net.client("validator"), net.nodes["validator"]
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def post(task: object) -> object:
            body = json.dumps({"input": task}).encode()
            request = urllib.request.Request(url, body, {"content-type": "application/json"})
            with opener.open(request) as response:
                return json.load(response)

        url = f"http://{node.address}/v1/tasks"
        for scale in SCALES:
            task = [{"id": n, "text": f"row {n}", "value": n / 7} for n in range(1500 * scale)]
            (scratch / "task.json").write_text(json.dumps(task))
            (scratch / "body.json").write_text(json.dumps({"input": task}))
            times.compare(
                ("`task submit`", "90 kB", "`curl`"),
                partial(node.cli, "task", "submit", "--json", "--file", scratch / "task.json"),
                shell(scratch, f"curl -fsS --noproxy '*' --json @body.json {url}"),
            )
            ask, plain = partial(client.ask, task), partial(post, task)
            times.compare(("The SDK's `ask`", "90 kB", "`urllib`, `json`"), ask, plain)


def commands(setup: Setup) -> None:
    """CPU time of everyday commands beside plain tools, on two sizes of input."""
    times = Times(setup.rounds)
    with tempfile.TemporaryDirectory(prefix="ganglion-bench-") as directory:
        scratch = Path(directory)
        cli = Cli(setup.binary, env=environment(GANGLION_HOME=scratch / "home"))
        for scale in SCALES:
            histories(times, setup, scale)
            packages(times, cli, scratch, scale)
        submissions(times, setup.binary, cli, scratch)
        tasks(times, setup.binary, scratch)

    figures = ["Ours / baseline, ms", "Ratio", "Ten times the input, ms", "Ratio"]
    rows = [[*row, *cells] for row, cells in times.cells.items()]
    table(["Command", "Input", "Baseline", *figures], rows)
