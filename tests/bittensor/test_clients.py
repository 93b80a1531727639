"""Checks unpatched Bittensor clients against `ganglion subtensor`, on a testnet with 256 uids.

Each interpreter in $GANGLION_CLIENT_PYTHONS, a list like PATH, runs client.py, which uses the
client that it has. The default is this interpreter. Run this where only loopback is reachable.
"""

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness.checks import WATCHDOG_SECONDS
from tests.harness.testnet import Testnet

PYTHONS = os.environ.get("GANGLION_CLIENT_PYTHONS", sys.executable).split(os.pathsep)
FILE = """
[testnet]
epoch_length = "3s"
[weights]
external = true
[links]
enabled = true
[records]
per_uid = 4
[payout]
burn_uid = 255
[[node]]
name = "validator"
role = "validator"
[[node]]
name = "miner"
role = "miner"
behaviour = "offline"
"""
# Substrate's public development key.
KEY = {
    "secretSeed": "0xe5be9a5092b81bca64be81d212e7f2f9eba183bb7a90954f7b76361f6edb5c0a",
    "publicKey": "0xd43593c715fdd31c61141abd04a99fd6822c8558854ccde39a5684e7a56da27d",
    "ss58Address": "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY",
}


@pytest.fixture(scope="module")
def endpoint(
    binary: Path, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[tuple[Testnet, str]]:
    """Runs the testnet, links the default wallet of its directory, and yields the URL."""
    home = tmp_path_factory.mktemp("home")
    wallets = home / ".bittensor/wallets"
    (wallets / "default/hotkeys").mkdir(parents=True)
    for name in ("hotkeys/default", "coldkey", "coldkeypub.txt"):
        (wallets / "default" / name).write_text(json.dumps(KEY))
        (wallets / "default" / name).chmod(0o600)
    net = Testnet(binary, home)
    with net.running(FILE, genesis_in=2):
        net.wait_for_epoch(1)
        node = net.nodes["validator"]
        node.cli("link", f"--wallet-path={wallets}", "--wallet=default", "--wallet-hotkey=default")
        yield net, node.subtensor()


def wait_for_pay(net: Testnet, uid: int) -> None:
    """Waits until `uid` is paid three times as much as the next uid."""

    def is_paid() -> bool:
        net.wait_for_epoch(net.client().status()["epoch"] + 1)
        rows = net.client().metagraph()["rows"]
        more, less = (int(rows[one]["paid_rao"]) for one in (uid, uid + 1))
        print(f"uids {uid} and {uid + 1} were paid {more} and {less} rao", flush=True)
        return less > 0 and abs(more / less - 3) < 0.01

    net.wait_for("pay that follows the weights", is_paid)


@pytest.mark.parametrize("number", range(len(PYTHONS)), ids=PYTHONS)
# benchmark.py measures the endpoint's share of the time of metagraph() in SDK 9 or 10.
@pytest.mark.parametrize(
    "program", ["client.py", pytest.param("benchmark.py", marks=pytest.mark.extra)]
)
def test_client(endpoint: tuple[Testnet, str], program: str, number: int) -> None:
    net, url = endpoint
    environment = {"HOME": str(net.directory), "PATH": os.environ["PATH"], "COLUMNS": "200"}
    uid = 1 + 2 * number
    hotkey = net.client().metagraph()["rows"][uid]["hotkey"]
    words = [PYTHONS[number], str(Path(__file__).with_name(program)), url, str(uid), hotkey]
    said = subprocess.check_output(words, env=environment, timeout=WATCHDOG_SECONDS, text=True)
    print(said, end="", flush=True)
    if json.loads(said.splitlines()[-1]).get("set_weights"):
        wait_for_pay(net, uid)
