"""One operator's machine, with its disk, its node and its link to the monitoring network."""

import os
import shutil
from collections.abc import Callable
from pathlib import Path

from tests.authoring.people import SHARED, WAIT_SECONDS, Person
from tests.harness.api import Json
from tests.harness.checks import RequestError, wait_for
from tests.harness.processes import Process, Word, run, stop

FILES = Path(__file__).with_name("files")
# The files in this directory switch the faults of files/faults.c on.
FAULTS = SHARED / "faults"
# Every alert on free space must be quiet on the empty disk. Filling it takes this much memory.
DISK_SIZE = "3g"
# A node that starts writes `api.addr` before it answers there.
STARTING = (RequestError, FileNotFoundError)


class Operator(Person):
    """A person who runs one node. Prometheus has its own link, which a partition leaves alone."""

    def __init__(self, root: Path, name: str, number: int) -> None:
        super().__init__(root, name, number)
        self.log = root / "logs" / f"{name}.log"
        self.metrics_address = f"198.51.100.{number}:9780"
        # On all interfaces, the nodes would reach each other over the monitoring network too.
        listen = f"/ip4/{self.address}/tcp/7800"
        self.addresses = ["--listen", listen, "--metrics", self.metrics_address]
        self.reference = SHARED / f"reference-{self.uid}"
        self.processes: dict[str, Process] = {}

        # The log is not on the operator's disk, so that it also records how that disk fails.
        self.write(self.log, "")

        options = f"size={DISK_SIZE},uid={self.uid},gid={self.uid},mode=0700"
        run("mount", "-t", "tmpfs", "-o", options, "none", self.home)

        link = f"monitored{number}"
        run("ip", "link", "add", link, "type", "veth", "peer", "name", "eth1", "netns", name)
        run("ip", "link", "set", link, "master", "monitoring", "up")
        run("ip", "-n", name, "address", "add", f"198.51.100.{number}/24", "dev", "eth1")
        run("ip", "-n", name, "link", "set", "eth1", "up")

    def shell(self) -> list[Word]:
        return [*super().shell(), f"LD_PRELOAD={self.bin}/faults.so"]

    def write(self, path: Path, text: str) -> None:
        """Writes a file that belongs to this operator and that nobody else can read."""
        path.write_text(text)
        path.chmod(0o600)
        os.chown(path, self.uid, self.uid)

    def spawn(self, name: str, *command: Word) -> None:
        log = self.log if name == "node" else self.log.with_name(f"{self.name}-{name}.log")
        self.processes[name] = Process([*self.shell(), *command], log)

    def start(self, *words: str) -> None:
        """Starts the node with `ganglion run`, or with a command that also sets it up."""
        self.spawn("node", "ganglion", *(words or ["run"]), *self.addresses)
        self.wait_for("to listen", lambda: self.status()["listen"])

    def stop(self, name: str = "node") -> None:
        stop(self.processes.pop(name))

    def restart(self) -> None:
        self.stop()
        self.start()

    def status(self) -> Json:
        return dict(self.get("status"))

    def last_round(self) -> Json:
        """Returns the report of the last finished round, which is empty if there is none."""
        return next((report for report in self.get("rounds")["rounds"] if report["finished"]), {})

    def fault(self, kind: str) -> Path:
        return FAULTS / f"{self.uid}.{kind}"

    def wait_for(self, goal: str, probe: Callable[[], object]) -> None:
        goal = f"the node of {self.name} {goal}"
        alive = [self.processes["node"]]
        wait_for(goal, probe, WAIT_SECONDS, pause=1, retry=STARTING, alive=alive)

    def configure(self, **settings: object) -> None:
        """Sets top-level values in node.toml, which take effect at the next start."""
        path = self.data / "node.toml"
        lines = path.read_text().splitlines()
        kept = [line for line in lines if line.partition(" = ")[0] not in settings]
        added = [f'{name} = "{value}"' for name, value in settings.items()]
        path.write_text("\n".join([*added, *kept, ""]))

    def install_reference(self) -> None:
        """Creates the file that this validator's scorer reads for each answer."""
        self.reference.mkdir()
        os.chown(self.reference, self.uid, self.uid)
        self.write(self.reference / "scale.txt", "1\n")

    def install_model(self) -> None:
        for name in ("model_server.py", "my_miner.py"):
            self.write(self.home / name, (FILES / name).read_text())
        self.write(self.home / "model.json", '{"bias": 0}\n')

    def start_model_server(self) -> None:
        self.spawn("model-server", "python3", "model_server.py")

    def copy_keys_of(self, other: "Operator") -> None:
        shutil.rmtree(self.home / ".ganglion", ignore_errors=True)
        shutil.copytree(other.home / ".ganglion/keys", self.home / ".ganglion/keys")
        run("chown", "-R", f"{self.uid}:{self.uid}", self.home)

    def child_pids(self) -> list[int]:
        """Returns the node's child processes. Any of its threads may have started them."""
        threads = Path(f"/proc/{self.processes['node'].pid}/task")
        lists = [children.read_text() for children in threads.glob("*/children")]
        return [int(pid) for pid in " ".join(lists).split()]
