"""Runs deploy/systemd/ganglion@.service and its drop-ins with no setting changed.

The nodes listen on their shipped addresses, inside the test's own namespaces. Unlike
unit.py it needs no container engine, and applies only the restrictions listed in sandbox.py.

It needs systemd's libraries.
"""

import os
import re
import shutil
import socket
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.deploy.sandbox import UID, Unit
from tests.harness import REPOSITORY
from tests.harness.api import Api
from tests.harness.checks import expect_equal, until
from tests.harness.processes import Cli, Process, run

UNITS = REPOSITORY / "deploy/systemd"
# An address of the private network namespace that is not a loopback address.
PUBLIC = "192.0.2.1"
WAIT_SECONDS = 120
WORKER_ANSWERED = r'ganglion_worker_calls_total{.*result="ok"} [1-9]'


def accepts_peers(port: int) -> bool:
    with socket.socket() as peer:
        return peer.connect_ex((PUBLIC, port)) == 0


class Host:
    """A directory with the binary, a subnet's keys, and the files of unit instances."""

    def __init__(self, ganglion: Path, root: Path) -> None:
        root.chmod(0o755)
        self.root = root
        self.cli = Cli(shutil.copy(ganglion, root / "ganglion"))
        self.running: list[Process] = []
        times = ["--epoch-length", "2s", "--genesis-in", "1s"]
        nodes = ["--validators", "1", "--miners", "1"]
        self.cli.call("testnet", "keys", "--out", str(root / "net"), *nodes, *times)

    @contextmanager
    def instance(self, name: str, key: str, *drop_ins: str) -> Iterator[None]:
        """Runs `ganglion@NAME` and requires a clean stop."""
        etc, state = self.root / "etc" / name, self.root / "state" / name
        for directory in (etc, state):
            directory.mkdir(parents=True)
        shutil.copy(self.root / "net/subnet.toml", etc)
        shutil.copy(self.root / f"net/keys/hotkeys/{key}.json", etc / "hotkey.json")
        for path in (state, etc / "hotkey.json"):
            os.chown(path, UID, UID)
        replacements = {
            "/usr/local/bin": str(self.root),
            "/var/lib/ganglion": str(state.parent),
            "/etc/ganglion": str(etc.parent),
            "/run/credentials/%n": str(etc),
            "%i": name,
        }
        files = [UNITS / file for file in ("ganglion@.service", *drop_ins)]
        log = self.root / f"{name}.log"
        process = Unit(files, replacements).start(log)
        self.running.append(process)
        try:
            yield
            process.terminate()
            expect_equal(f"ganglion@{name} stops cleanly", process.wait(WAIT_SECONDS), 0)
        finally:
            process.kill()
            self.running.remove(process)

    def until(self, claim: str, probe: Callable[[], object]) -> None:
        until(claim, probe, WAIT_SECONDS, alive=self.running)


@pytest.mark.namespaces
def test_the_shipped_units_work_unchanged(binary: Path, root: Path) -> None:
    run("ip", "address", "add", f"{PUBLIC}/32", "dev", "lo")
    host = Host(binary, root)

    def epoch() -> int:
        return int(Api(7880).status().get("epoch", 0))

    with host.instance("v1", "validator-1"):
        host.until("the unit accepts peers on all addresses", lambda: accepts_peers(7800))
        host.until("its validator certifies epochs", lambda: epoch() >= 2)
        host.until(
            "its worker runs", lambda: re.search(WORKER_ANSWERED, Api(7880).text("/metrics"))
        )
        host.until(
            "it reports the memory limit that the alerts need",
            lambda: "\nganglion_process_memory_limit_bytes " in Api(7880).text("/metrics"),
        )
    with (
        host.instance("miner", "miner-1", "miner.conf"),
        host.instance("gateway", "observer", "gateway.conf"),
    ):
        host.until("miner.conf accepts peers", lambda: accepts_peers(7800))
        host.until("gateway.conf accepts peers on the same host", lambda: accepts_peers(7801))
        host.until(
            "both serve their API",
            lambda: Api(7880).text("/healthz") and Api(7881).text("/healthz"),
        )
        data = str(host.root / "state/gateway")
        key = host.cli.json("api-key", "create", "app", "--data-dir", data)
        host.until(
            "the gateway accepts a key that root created",
            lambda: Api(8000).text("/v1/models", key=key["key"]),
        )
