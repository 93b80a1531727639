"""Checks unpatched Bittensor clients against `ganglion subtensor`, on a testnet with 256 uids.

Each interpreter runs client.py, which uses the client that it has. Run this where only loopback is
reachable.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness.checks import WATCHDOG_SECONDS
from tests.harness.processes import find_binary
from tests.harness.testnet import Testnet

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


@contextmanager
def endpoint(binary: str, home: Path) -> Iterator[tuple[Testnet, str]]:
    """Runs the testnet, links the default wallet of `home`, and yields the endpoint's URL."""
    wallets = home / ".bittensor/wallets"
    (wallets / "default/hotkeys").mkdir(parents=True)
    for name in ("hotkeys/default", "coldkey", "coldkeypub.txt"):
        (wallets / "default" / name).write_text(json.dumps(KEY))
        (wallets / "default" / name).chmod(0o600)
    net = Testnet(find_binary(binary), home)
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


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", help="the ganglion executable")
    parser.add_argument("python", nargs="+", help="an interpreter that has a client")
    parser.add_argument(
        "--benchmark",
        action="store_true",
        help="instead, measure the endpoint's share of the time of metagraph() in SDK 9 or 10",
    )
    args = parser.parse_args()
    script = str(Path(__file__).with_name("benchmark.py" if args.benchmark else "client.py"))
    with tempfile.TemporaryDirectory() as home, endpoint(args.binary, Path(home)) as (net, url):
        environment = {"HOME": home, "PATH": os.environ["PATH"], "COLUMNS": "200"}
        for number, python in enumerate(args.python):
            uid = 1 + 2 * number
            words = [python, script, url, str(uid), net.client().metagraph()["rows"][uid]["hotkey"]]
            said = subprocess.check_output(
                words, env=environment, timeout=WATCHDOG_SECONDS, text=True
            )
            print(said, end="", flush=True)
            if json.loads(said.splitlines()[-1]).get("set_weights"):
                wait_for_pay(net, uid)


if __name__ == "__main__":
    main()
