#!/usr/bin/env python3
"""Runs deploy/systemd/ganglion@.service and its drop-ins with no setting changed.

The nodes listen on their shipped addresses, inside namespaces that this script creates. Unlike
unit.py it needs no container engine, and applies only the restrictions listed in sandbox.py.

Usage: defaults.py PATH-OF-ganglion    Needs root, `ip`, `unshare` and systemd's libraries.
"""

import http.client
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from sandbox import UID, Unit

UNITS = Path(__file__).parents[2] / "deploy/systemd"
# An address of the private network namespace that is not a loopback address.
PUBLIC = "192.0.2.1"
PATIENCE = 120
WORKER_ANSWERED = r'ganglion_worker_calls_total{.*result="ok"} [1-9]'


def get(port: int, path: str, key: str = "") -> str:
    """The body of a successful response from a local port; otherwise empty."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=5)
    try:
        connection.request("GET", path, headers={"Authorization": f"Bearer {key}"} if key else {})
        response = connection.getresponse()
        return response.read().decode() if response.status == 200 else ""
    except OSError:
        return ""
    finally:
        connection.close()


def accepts_peers(port: int) -> bool:
    with socket.socket() as peer:
        return peer.connect_ex((PUBLIC, port)) == 0


class Host:
    """A directory with the binary, a subnet's keys, and the files of unit instances."""

    def __init__(self, ganglion: str, root: Path) -> None:
        root.chmod(0o755)
        self.root = root
        self.binary = shutil.copy(ganglion, root / "ganglion")
        self.running: list[subprocess.Popen[bytes]] = []
        times = ["--epoch-length", "2s", "--genesis-in", "1s"]
        nodes = ["--validators", "1", "--miners", "1"]
        self.ganglion("testnet", "keys", "--out", str(root / "net"), *nodes, *times)

    def ganglion(self, *arguments: str) -> str:
        return subprocess.check_output([self.binary, *arguments], text=True)

    @contextmanager
    def instance(self, name: str, key: str, *drop_ins: str) -> Iterator[None]:
        """Runs `ganglion@NAME` and requires a clean stop. Shows its log after a failure."""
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
            if process.wait(PATIENCE) != 0:
                sys.exit(f"FAILED: ganglion@{name} stopped with status {process.returncode}")
        except SystemExit:
            print(f"-- ganglion@{name}\n{log.read_text()[-2000:]}", file=sys.stderr)
            raise
        finally:
            process.kill()
            self.running.remove(process)

    def expect(self, what: str, holds: Callable[[], object]) -> None:
        deadline = time.monotonic() + PATIENCE
        while not holds():
            if time.monotonic() > deadline or any(one.poll() is not None for one in self.running):
                sys.exit(f"FAILED: {what}")
            time.sleep(0.2)
        print(f"ok      {what}", flush=True)


def check(host: Host) -> None:
    def epoch() -> int:
        return int(json.loads(get(7880, "/v1/status") or "{}").get("epoch", 0))

    with host.instance("v1", "validator-1"):
        host.expect("the unit accepts peers on all addresses", lambda: accepts_peers(7800))
        host.expect("its validator certifies epochs", lambda: epoch() >= 2)
        host.expect("its worker runs", lambda: re.search(WORKER_ANSWERED, get(7880, "/metrics")))
        host.expect(
            "it reports the memory limit that the alerts need",
            lambda: "\nganglion_process_memory_limit_bytes " in get(7880, "/metrics"),
        )
    with (
        host.instance("miner", "miner-1", "miner.conf"),
        host.instance("gateway", "observer", "gateway.conf"),
    ):
        host.expect("miner.conf accepts peers", lambda: accepts_peers(7800))
        host.expect("gateway.conf accepts peers on the same host", lambda: accepts_peers(7801))
        host.expect("both serve their API", lambda: get(7880, "/healthz") and get(7881, "/healthz"))
        data = str(host.root / "state/gateway")
        key = json.loads(host.ganglion("api-key", "create", "app", "--data-dir", data, "--json"))
        host.expect(
            "the gateway accepts a key that root created",
            lambda: get(8000, "/v1/models", key["key"]),
        )


def main() -> None:
    if os.getpid() != 1 or sys.argv[2:] != ["inside"]:
        namespaces = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        command = [sys.executable, __file__, sys.argv[1], "inside"]
        os.execvp("unshare", ["unshare", *namespaces, *command])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["ip", "address", "add", f"{PUBLIC}/32", "dev", "lo"], check=True)
    with tempfile.TemporaryDirectory(prefix="ganglion-defaults-") as root:
        check(Host(sys.argv[1], Path(root)))


if __name__ == "__main__":
    main()
