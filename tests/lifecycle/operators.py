"""An operator's home and node, and the checks that the scripts in this directory share."""

import contextlib
import json
import socket
import subprocess
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

UNIT = 10**9
WAIT_SECONDS = 180
LOCAL = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def until(what: str, holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + WAIT_SECONDS
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if holds():
                print(f"ok: {what}", flush=True)
                return
        time.sleep(0.5)
    raise TimeoutError(what)


def expect(what: str, found: object, expected: object) -> None:
    if found != expected:
        raise AssertionError(f"{what}: {found!r} instead of {expected!r}")
    print(f"ok: {what}", flush=True)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


class Operator:
    """One home with a hotkey, a coldkey and a node."""

    def __init__(self, binary: Path, root: Path, name: str) -> None:
        self.home = root / name
        self.home.mkdir()
        self.command = [str(binary), "--home", str(self.home)]
        self.process: subprocess.Popen[bytes] | None = None
        self.listen = f"/ip4/127.0.0.1/tcp/{free_port()}"
        for role in ("hotkey", "coldkey"):
            self.call("keys", "new", "--role", role, "--name", role[0], "--no-password")
        shown = [self.json("keys", "show", key)["keys"][0] for key in "hc"]
        self.hotkey, self.coldkey = (key["address"] for key in shown)

    def attempt(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [*self.command, *words],
            cwd=self.home,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=2 * WAIT_SECONDS,
            check=False,
        )

    def call(self, *words: str) -> str:
        ended = self.attempt(*words)
        if ended.returncode != 0:
            raise AssertionError(f"ganglion {' '.join(words)}: {ended.stdout}{ended.stderr}")
        return ended.stdout

    def json(self, *words: str) -> Any:
        return json.loads(self.call(*words, "--json"))

    def start(self, *words: str) -> None:
        with (self.home / "log").open("ab") as log:
            self.process = subprocess.Popen(
                [*self.command, *words], stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait()

    def get(self, path: str) -> Any:
        address = (self.home / "nodes/default/api.addr").read_text().strip()
        with LOCAL.open(f"http://{address}/v1/{path}", timeout=10) as answer:
            return json.load(answer)

    def books(self, operators: dict[str, "Operator"]) -> dict[str, int]:
        """Each operator's total, as this node has it."""
        paths = {name: f"accounts/{one.coldkey}" for name, one in operators.items()}
        return {name: self.get(path)["total_rao"] for name, path in paths.items()}
