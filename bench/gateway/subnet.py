"""A testnet with one gateway, and one miner that serves an upstream by URL."""

import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.harness.processes import run
from tests.harness.testnet import Testnet

from . import wire

# The upstream fails every quiz, so no miner has incentive and the gateway uses any of them.
TESTNET = """\
[testnet]
epoch_length = "{epoch_seconds}s"
validators = {validators}

[manifest.task]
type = "chat"
scorer = "chat-quiz"

[manifest.task.params]
model = "{model}"
probes = 0

[[node]]
name = "miner"
role = "miner"
url = "http://{upstream}"

[[node]]
name = "gateway"
role = "observer"
"""
EPOCH_SECONDS = 10


class Subnet(Testnet):
    target: wire.Target

    def epoch(self) -> int:
        """Returns the epoch that is open now; the first is 1."""
        return int((time.time() - self.genesis) // EPOCH_SECONDS) + 1


@contextmanager
def running(binary: Path, directory: Path, upstream: str, validators: int) -> Iterator[Subnet]:
    """Yields once the gateway has answered a request. Node settings keep their defaults."""
    text = TESTNET.format(
        epoch_seconds=EPOCH_SECONDS, validators=validators, model=wire.MODEL, upstream=upstream
    )
    net = Subnet(binary, directory, start_new_session=True)
    with net.running(text, genesis_in=3):
        net.wait_until_started()
        key = net.nodes["gateway"].cli("api-key", "create", "bench").strip()
        url = f"http://{net.nodes['gateway'].address}{wire.ROUTE}"
        requests = {
            "stream": wire.Request(url, wire.request_body(True), key),
            "plain": wire.Request(url, wire.request_body(False), key),
        }
        net.processes[0].wait_until_ready(requests["plain"].send, 60)
        pids = {name: net.nodes[name].pid for name in ("gateway", "miner")}
        version = run(binary, "--version").split("\n")[0]
        net.target = wire.Target("ganglion", requests, pids, version)
        yield net
