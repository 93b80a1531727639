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
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from ganglion_sdk.testnet import Testnet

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
    (home / "testnet.toml").write_text(FILE)
    with Testnet(home / "testnet.toml", binary=binary) as net:
        node = [f"--home={net.dir}", "--node=validator"]
        wallet = [f"--wallet-path={wallets}", "--wallet=default", "--wallet-hotkey=default"]
        subprocess.run([binary, "link", *node, *wallet], check=True, timeout=120)
        options = ["--listen=127.0.0.1:0", "--loopback", "--until-stdin-closes", "--json"]
        with subprocess.Popen(
            [binary, "subtensor", *node, *options], stdin=subprocess.PIPE, stdout=subprocess.PIPE
        ) as process:
            assert process.stdout is not None
            yield net, json.loads(process.stdout.readline())["url"]


def wait_for_pay(net: Testnet, uid: int) -> None:
    """Waits until `uid` is paid three times as much as the next uid."""
    node = net.client()
    last = node.status()["epoch"] + 5
    while (graph := node.metagraph())["epoch"] <= last:
        more, less = (int(graph["rows"][one]["paid_rao"]) for one in (uid, uid + 1))
        if less > 0 and abs(more / less - 3) < 0.01:
            print(f"uids {uid} and {uid + 1} were paid {more} and {less} rao", flush=True)
            return
        time.sleep(0.3)
    sys.exit(f"the weights for uids {uid} and {uid + 1} were not paid")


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
            said = subprocess.check_output(words, env=environment, timeout=300, text=True)
            print(said, end="", flush=True)
            if json.loads(said.splitlines()[-1]).get("set_weights"):
                wait_for_pay(net, uid)


if __name__ == "__main__":
    main()
