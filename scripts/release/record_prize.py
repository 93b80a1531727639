#!/usr/bin/env python3
"""Record a competition whose prize has paid its leader, and waits for a challenger's trial.

Usage: record_prize.py BINARY OUT_DIR (see node/tests/fixtures/release/README.md).

The binary needs the feature `evm`, and `anvil` must be on the PATH. The chain is not recorded.
"""

import copy
import json
import shutil
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from commands import fields
from home import Home
from record_small import (
    RUN,
    create,
    follow,
    has_trial,
    joined,
    observe_trial,
    record,
    wait_until_synced,
    write_project,
)

from tests.harness.api import Api, free_port
from tests.harness.checks import require, wait_for
from tests.harness.processes import Process
from tests.prizes.chain import CHAIN_ID, COIN, Chain, Prize, bytecode, words

TOKENS = 7200
DECIMALS = 6
DEPOSIT = TOKENS * 10**DECIMALS
# The commands for the stopped nodes.
COMMANDS = [
    "db verify --node w",
    "earnings --from genesis --pool 100 --from-submission --payees --dir home/nodes/v",
]


@contextmanager
def anvil(home: Home) -> Iterator[Chain]:
    """Runs a chain on the nodes' clock. Its blocks take a second, and are final two later."""
    port = free_port()
    flags = f"--host 127.0.0.1 --port {port} --chain-id {CHAIN_ID} --block-time 1 --quiet"
    flags += " --slots-in-an-epoch 1 --auto-impersonate"
    with tempfile.TemporaryDirectory() as directory:
        log = Path(directory) / "anvil.log"
        with Process(["anvil", *flags.split()], log, env=home.env | {"HOME": directory}) as process:
            chain = Chain(port)
            process.wait_until_ready(chain.time, 60)
            yield chain


def create_competition(home: Home) -> None:
    """Creates the nodes of two equal validators, `v` and `w`."""
    digest = write_project(home, "first")
    options = "--rules 5 --competition --package first --batch-size 1 --hold 2 --time-limit 500ms"
    rules = {"epoch_length": '"3s"', "trials": 1, "fetch_epochs": 1, "work": 1000}
    settings = "--package-worker validator --sandbox-command env"
    create(home, options, rules, settings, validators="v w")

    settings += " --listen /ip4/127.0.0.1/tcp/0"
    home.run(f"init --node w --hotkey w --manifest subnet.toml {settings}")
    for name in ("v", "w"):
        home.run(f"package allow {digest} --node {name}")


def fund(home: Home, chain: Chain, second: Api) -> Prize:
    """Creates and funds a prize whose referees are both validators."""
    # With the flag `--api`, the commands would take `w` for a node on another machine.
    home_w = copy.copy(home)
    home_w.env = home.env | {"GANGLION_API": second.address}
    for name, own in (("v", home), ("w", home_w)):
        account = own.json(f"prize referee --rpc {chain.url} --node {name}")["account"]
        chain.set_coins(account, 100 * COIN)
    wait_for("the referees' records", lambda: len(home.get("/v1/prizes")["referees"]) == 2, 120)

    sponsor = chain.account("sponsor")
    chain.set_coins(sponsor, COIN)
    code = f"0x{bytecode('TestToken')}{words(DECIMALS, DEPOSIT)}"
    token = chain.send(sponsor, None, code)["contractAddress"]

    terms = f"{TOKENS} --token {token} --sponsor {sponsor} --for 1h --slice 10s"
    created = Prize(chain, home.json(f"prize create {terms} --yes --no-wait --node v"))
    home_w.run(f"prize accept {created.address} --yes --node w")
    created.deposit(DEPOSIT)
    return created


@contextmanager
def entered(home: Home, chain: Chain, name: str, score: float) -> Iterator[None]:
    """Runs a miner with its own coldkey, a submission and a payout note."""
    home.write(f"{name}.txt", str(score))
    home.run(f"keys new --role coldkey --name {name}-owner --no-password")
    options = f"--hotkey {name} --submit {name}.txt --payee {CHAIN_ID}:{chain.account(name)}"
    with joined(home, name, options, coldkey=f"{name}-owner"):
        yield
    shutil.rmtree(home.path / "home/nodes" / name)


def read_book(home: Home) -> str:
    return (home.path / "home/nodes/v/prizes/book.json").read_text()


def save_book_in_flight(home: Home) -> bool:
    """Copies the book of `v` if it has a transaction in flight, which lasts only a few seconds."""
    text = read_book(home)
    if not json.loads(text)["flight"]:
        return False
    home.write("book-in-flight.json", text)
    return True


def prize(home: Home) -> dict[str, Any]:
    """The leader has been paid, and the slices since the challenger's submission are claims."""
    create_competition(home)
    second = Api(free_port())
    first = f"{RUN} --listen {home.listen}"
    with anvil(home) as chain, home.start(first), follow(home, "w", second):
        home.wait_for_epoch(1)
        escrow = fund(home, chain, second)
        with entered(home, chain, "leader", 0.25):
            wait_for("a payment", lambda: escrow.balance(chain.account("leader")), 240)
            wait_for("a report", lambda: save_book_in_flight(home), 120, pause=0.05)

        # From here on, the leader's note is only in the nodes' own files.
        home.run("record delete payee --hotkey leader --node v")
        with entered(home, chain, "challenger", 0.75):
            wait_for("the trial", lambda: has_trial(home), 240)
        wait_until_synced(home, second)

    (sums,) = json.loads(read_book(home))["prizes"].values()
    require(sums["shares"] and sums["claims"], f"the book lacks shares or claims: {sums}")
    facts = observe_trial(home, ["/v1/prizes", "/v1/payees"])
    # These depend on the clock, and the prize has long ended when a test opens it.
    (shown,) = facts["routes"]["/v1/prizes"]["prizes"]
    shown |= {name: fields(shown[name]) for name in ("headline", "remaining", "state")}
    home.run("backup --node v --out v.backup")
    return facts


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    binary, out = (Path(argument).resolve() for argument in sys.argv[1:])
    record(binary, out, prize, COMMANDS)


if __name__ == "__main__":
    main()
