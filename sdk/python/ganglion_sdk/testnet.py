"""Runs a whole subnet on this machine, for pytest and notebooks."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import weakref
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ._files import read_tail
from ._text import printable
from .client import Client
from .errors import ApiError, TestnetError

_POLL_SECONDS = 0.25
_STOP_SECONDS = 30
_COMMAND_SECONDS = 60
_INCENTIVE_MAX = 65535

_Path = str | os.PathLike[str]


def find_binary(binary: _Path | None = None) -> str:
    """Returns the path of `binary`, of $GANGLION, or of `ganglion` in this environment or PATH."""
    name = os.path.expanduser(binary or os.environ.get("GANGLION") or "ganglion")
    found = shutil.which(name, path=_search_path())
    if found is None:
        raise TestnetError(
            f"cannot find the executable {name}: install the ganglion-node wheel, "
            "or set GANGLION to the path of the binary"
        )
    return os.path.abspath(found)


def _search_path() -> str:
    # A notebook's environment is often not activated, yet `python3` must be its interpreter.
    return os.pathsep.join([os.path.dirname(sys.executable), os.environ.get("PATH", os.defpath)])


class Testnet:
    """A context manager around `ganglion testnet up`.

    Entering it waits until every node runs and every worker is ready; leaving it stops them.

    Args:
        file: A testnet file. Default: the built-in digits testnet.
        validators, miners, epoch_length, genesis_in: The options of `ganglion testnet up`.
        dir: Where to keep the nodes' data and logs. Default: a temporary directory.
        binary: The `ganglion` executable. Default: see `find_binary`.
        timeout: Seconds to wait for the start, and by default for an epoch.
    """

    __test__ = False  # Keeps pytest from collecting this class.

    def __init__(
        self,
        file: _Path | None = None,
        *,
        validators: int | None = None,
        miners: int | None = None,
        epoch_length: str | None = None,
        genesis_in: str | None = None,
        dir: _Path | None = None,
        binary: _Path | None = None,
        timeout: float = 900.0,
    ) -> None:
        options = {
            "--validators": validators,
            "--miners": miners,
            "--epoch-length": epoch_length,
            "--genesis-in": genesis_in,
        }
        self._arguments = [
            f"{flag}={value}" for flag, value in options.items() if value is not None
        ]
        if file is not None:
            self._arguments.append(os.path.abspath(os.path.expanduser(file)))
        self._binary, self._timeout = find_binary(binary), timeout
        self._kept_dir = None if dir is None else Path(dir).expanduser().absolute()
        self._process: subprocess.Popen[bytes] | None = None
        self._scratch = Path()
        self._finalizer: Callable[[], object] = lambda: None
        self.hotkeys: dict[str, str] = {}
        """The hotkey of each node, by name."""

    def __enter__(self) -> "Testnet":
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()

    @property
    def dir(self) -> Path:
        """The testnet's directory, for `ganglion testnet ... --dir`."""
        return self._kept_dir or self._scratch / "testnet"

    def start(self) -> "Testnet":
        """Starts the testnet and waits until it is ready."""
        if self._process is not None:
            raise TestnetError("the testnet is already running")
        self._scratch = Path(tempfile.mkdtemp(prefix="ganglion-"))
        command = [self._binary, "testnet", "up", f"--dir={self.dir}", *self._arguments]
        self._process = self._spawn(command)
        self._finalizer = weakref.finalize(self, _shut_down, self._process, self._scratch)
        try:
            self._wait(self._is_ready, self._timeout, "become ready")
        except BaseException:
            self.stop()
            raise
        return self

    def stop(self) -> None:
        """Stops all nodes and removes the temporary directory."""
        self._finalizer()
        self._process = None

    def client(self, node: str | None = None, *, packed_arrays: bool = False) -> Client:
        """Returns a client for the named node. Default: a node that is not a miner."""
        return Client.from_data_dir(self._node_dir(node), packed_arrays=packed_arrays)

    def wait_for_epoch(self, epoch: int, timeout: float | None = None) -> None:
        """Waits until `epoch` is certified. With commit-reveal, miners earn from epoch 2 on."""
        self._wait(
            lambda: self.client().status()["epoch"] >= epoch,
            self._timeout if timeout is None else timeout,
            f"certify epoch {epoch}",
        )

    def incentives(self) -> dict[str, float]:
        """Returns each miner's share of the miners' reward in the last epoch, by node name."""
        names = {hotkey: name for name, hotkey in self.hotkeys.items()}
        return {
            names.get(row["hotkey"], row["hotkey"]): row["incentive"] / _INCENTIVE_MAX
            for row in self.client().metagraph()["rows"]
            if row["role"] == "miner"
        }

    def tracks(self) -> dict[str, str]:
        """Returns each miner's track by node name; nothing in a subnet without tracks."""
        names = {hotkey: name for name, hotkey in self.hotkeys.items()}
        graph = self.client().metagraph()
        nodes = {row["uid"]: names.get(row["hotkey"], row["hotkey"]) for row in graph["rows"]}
        miners = graph.get("miner_tracks", [])
        return {nodes[miner["uid"]]: miner["track"] for miner in miners if miner["uid"] in nodes}

    def log(self, node: str) -> str:
        """Returns the last 64 MiB of a node's log, which includes what its worker printed."""
        return read_tail(self._node_dir(node) / "log", 64 << 20)

    def _spawn(self, command: list[str]) -> "subprocess.Popen[bytes]":
        env = {**os.environ, "PATH": _search_path()}
        with open(self._scratch / "output", "wb") as output:
            return subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=env
            )

    def _node_dir(self, node: str | None) -> Path:
        if self._process is None:
            raise TestnetError("the testnet is not running")
        if node is not None and node not in self.hotkeys:
            raise TestnetError(f"unknown node {node!r}; the nodes are {', '.join(self.hotkeys)}")
        return self.dir / "nodes" / (node or next(iter(self.hotkeys)))

    def _is_ready(self) -> bool:
        command = [self._binary, "testnet", "status", "--json", f"--dir={self.dir}"]
        done = subprocess.run(command, capture_output=True, timeout=_COMMAND_SECONDS, check=False)
        if done.returncode != 0:
            return False
        nodes: list[dict[str, Any]] = json.loads(done.stdout)["testnet"]["nodes"]
        nodes.sort(key=lambda node: node["record"]["role"] not in ("observer", "bootnode"))
        self.hotkeys = {node["record"]["name"]: node["record"]["hotkey"] for node in nodes}
        online = [node for node in nodes if node["record"]["behaviour"]["is"] != "offline"]
        # A miner with `stop_when_fetched` may be stopped before the others are ready.
        online = [node for node in online if node["life"]["is"] != "stopped" or not node["starts"]]
        return bool(online) and all(
            node["status"] and node["status"]["worker"] in ("ready", "none") for node in online
        )

    def _wait(self, condition: Callable[[], bool], timeout: float, goal: str) -> None:
        deadline = time.monotonic() + timeout
        while self._process is not None and self._process.poll() is None:
            try:
                if condition():
                    return
            except ApiError:
                pass  # A node that is starting or restarting does not answer yet.
            if time.monotonic() > deadline:
                raise TestnetError(f"the testnet did not {goal} in {timeout:g} s{self._output()}")
            time.sleep(_POLL_SECONDS)
        if self._process is None:
            raise TestnetError("the testnet is not running")
        raise TestnetError(f"the testnet exited with code {self._process.poll()}{self._output()}")

    def _output(self) -> str:
        lines = read_tail(self._scratch / "output", 1 << 20).splitlines()
        return "".join(f"\n  {printable(line, 1000)}" for line in lines[-20:])


def _shut_down(process: "subprocess.Popen[bytes]", scratch: Path) -> None:
    process.terminate()
    try:
        process.wait(_STOP_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()
    shutil.rmtree(scratch, ignore_errors=True)
