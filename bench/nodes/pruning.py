"""Benchmarks of subnets under rules 3, which restake, replace their committee and prune."""

import json
import select
import socket
import socketserver
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from tests.harness.api import in_thread
from tests.harness.checks import require, wait_for
from tests.harness.processes import run

from .histories import MANIFEST, copy_of
from .nodes import MIB, Node, Setup, Size, disk_mib, hotkey, observer, table

ERA_EPOCHS = 4096
ERAS_PER_YEAR = 365 * 8640 / ERA_EPOCHS
MB = 1_000_000
FLAG = "replace-every=10000"
# A node would first anchor all of a generated history, and keep it until then.
NO_ANCHORS = {"GANGLION_ANCHOR": "none"}
RATIOS = ["Start, ms", "Memory, MiB", "Return, s", "Return's peak, MiB", "Verification, ms"]

Figures = dict[str, float]


@dataclass
class Relay:
    """The address of a bootnode behind a TCP relay, and the bytes that it has sent through it."""

    address: str = ""
    sent: int = 0


@contextmanager
def counting(bootnode: str) -> Iterator[Relay]:
    port = int(bootnode.split("/")[4])
    relay = Relay()

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with socket.create_connection(("127.0.0.1", port)) as peer, suppress(OSError):
                other = {peer: self.request, self.request: peer}
                for side in other:
                    side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                while True:
                    side = select.select(list(other), [], [])[0][0]
                    data = side.recv(MIB)
                    if not data:
                        return
                    relay.sent += len(data) if side is peer else 0
                    other[side].sendall(data)

    with in_thread(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)) as server:
        server.daemon_threads = True
        relay.address = bootnode.replace(f"/{port}/", f"/{server.server_address[1]}/")
        yield relay


def measure_return(setup: Setup, size: Size, peer: Node) -> Figures:
    """Times a node that left after epoch 1, until it has its only peer's last epoch."""
    own = setup.history(Size(size.validators, size.miners, 1), FLAG)
    status = peer.get("/v1/status")
    with copy_of(own) as data, counting(status["listen"][0]) as relay:
        hotkey(setup.binary, data)
        began = time.monotonic()
        bootnode = f"--bootnode={relay.address}"
        with observer(setup.binary, data, own / MANIFEST, bootnode, **NO_ANCHORS) as node:
            wait_for("the last epoch", lambda: node.epoch() == size.epochs, 300, pause=0.05)
            seconds = time.monotonic() - began
            require(node.get("/v1/status")["cut"] == status["cut"], "the cuts differ")
            return {
                "Return, s": seconds,
                "Return's CPU, s": node.cpu_seconds(),
                "Return's peak, MiB": node.memory_mib("VmHWM"),
                "Download, MB": relay.sent / MB,
            }


def measure_proofs(binary: Path, node: Node, epochs: int, scratch: Path) -> Figures:
    """Proves a miner's pay in the first era, and its payout in the last closed one."""
    miner = node.get("/v1/metagraph")["rows"][-1]
    paths = {
        "Era proof, KB": f"1/proof/{miner['coldkey']}?era=true",
        "Payout proof, KB": f"{epochs - ERA_EPOCHS}/proof/{miner['hotkey']}?at=latest",
    }
    trusted = f"{epochs}:{node.get('/v1/status')['cut']}"
    figures = {}
    times = []
    for name, path in paths.items():
        figures[name] = scratch.write_text(json.dumps(node.get(f"/v1/epochs/{path}"))) / 1000
        require(figures[name] <= 32, f"{name}: {figures[name]}")
        for _ in range(10):
            began = time.monotonic()
            run(binary, "verify", scratch, "--checkpoint", trusted)
            times.append(time.monotonic() - began)
    return figures | {"Verification, ms": median(times) * 1000}


def measure_once(setup: Setup, size: Size) -> Figures:
    history = setup.history(size, FLAG)
    figures = {
        "Directory, MB": disk_mib(history) * MIB / MB,
        "Of which tables, MB": disk_mib(history / "state") * MIB / MB,
        "Files": sum(path.is_file() for path in history.rglob("*")),
    }
    with copy_of(history) as data:
        hotkey(setup.binary, data)
        began = time.monotonic()
        with observer(setup.binary, data, history / MANIFEST, **NO_ANCHORS) as node:
            wait_for("the node", lambda: node.epoch() == size.epochs, 300, pause=0.002)
            figures["Start, ms"] = (time.monotonic() - began) * 1000
            figures |= measure_return(setup, size, node)
            figures["Memory, MiB"] = node.memory_mib()
            figures |= measure_proofs(setup.binary, node, size.epochs, data.with_name("proof"))
    return figures


def measure(setup: Setup, size: Size) -> Figures:
    runs = [measure_once(setup, size) for _ in range(setup.rounds)]
    return {name: median(one[name] for one in runs) for name in runs[0]}


def pruning(setup: Setup) -> None:
    """Disk, start, return and proofs at 4 x 5, after 50,000 and 500,000 epochs."""
    young, old = (measure(setup, Size(4, 5, epochs)) for epochs in [50_000, 500_000])
    rows = [
        [name, f"{young[name]:.2f}", f"{old[name]:.2f}", f"{old[name] / young[name]:.2f}"]
        for name in young
    ]
    table(["", "50,000 epochs", "500,000 epochs", "Ratio"], rows)
    missed = [name for name in RATIOS if old[name] >= 1.5 * young[name]]
    require(not missed, f"these grew by half or more: {missed}")
    require(old["Directory, MB"] - young["Directory, MB"] < 10, "the directory grew by 10 MB")


def years(setup: Setup) -> None:
    """The same at 64 x 192 after three eras, extrapolated to a year of 10 s epochs."""
    eras = 3
    size = Size(64, 192, eras * ERA_EPOCHS + 2)
    figures = measure(setup, size)
    history = setup.history(size, FLAG)
    # The milestone of genesis counts too, so this errs on the high side.
    kept = sum((history / name).stat().st_size for name in ["milestones", "eras"]) / eras
    snapshots = sorted((history / "snapshots").glob("*.snapshot"))
    # Each snapshot has a row of at most 200 bytes for each era.
    growth = (kept + 200 * len(snapshots)) * ERAS_PER_YEAR / MB
    download = kept * ERAS_PER_YEAR / MB + figures["Download, MB"]
    figures |= {"Growth per year, MB": growth, "A year's return, MB": download}
    table(["", str(size)], [[name, f"{value:.2f}"] for name, value in figures.items()])
    require(figures["Directory, MB"] < 1500, "the directory has 1.5 GB")
    require(max(growth, download) < 50, "a year takes 50 MB")
