"""A development chain on loopback, its token and a prize, read without any node's help."""

import json
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from decimal import Decimal
from pathlib import Path
from typing import Any

from tests.harness import REPOSITORY
from tests.harness.api import Api, Json, free_port
from tests.harness.checks import require, wait_for
from tests.harness.processes import Process, environment

CHAIN_ID = 31_337
COIN = 10**18
# The pool of one slice's statement.
WHOLE = 10**18


def bytecode(contract: str) -> str:
    path = REPOSITORY / f"chain/contract/{contract}.json"
    return str(json.loads(path.read_text())["bytecode"])


def words(*values: int | str) -> str:
    """Encodes numbers and hexadecimal strings as the arguments of a call."""
    return "".join(f"{int(it, 16) if isinstance(it, str) else it:064x}" for it in values)


class Chain(Api):
    @property
    def url(self) -> str:
        return f"http://{self.address}"

    def call(self, method: str, *params: object) -> Any:
        request = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
        reply = json.loads(self.text("/", request))
        require("result" in reply, f"{method} failed: {reply}")
        return reply["result"]

    def keccak(self, text: str) -> str:
        return str(self.call("web3_sha3", f"0x{text.encode().hex()}")[2:])

    def account(self, name: str) -> str:
        """Returns an address with its checksum. Nobody has its key."""
        digits = self.keccak(name)[:40]
        pairs = zip(digits, self.keccak(digits), strict=False)
        return "0x" + "".join(digit.upper() if mark >= "8" else digit for digit, mark in pairs)

    def encode(self, signature: str, *values: int | str) -> str:
        return f"0x{self.keccak(signature)[:8]}{words(*values)}"

    def view(self, contract: str, signature: str, *values: int | str) -> str:
        asked = {"to": contract, "data": self.encode(signature, *values)}
        return str(self.call("eth_call", asked, "latest"))

    def block(self, number: str = "latest") -> Json:
        return dict(self.call("eth_getBlockByNumber", number, False))

    def time(self, number: str = "latest") -> int:
        return int(self.block(number)["timestamp"], 16)

    def set_coins(self, account: str, wei: int) -> None:
        self.call("anvil_setBalance", account, hex(wei))

    def send(self, sender: str, to: str | None, data: str) -> Json:
        """Sends a transaction that must succeed, and returns its receipt."""
        sent = self.call("eth_sendTransaction", {"from": sender, "to": to, "data": data})
        receipt = wait_for("a receipt", lambda: self.call("eth_getTransactionReceipt", sent), 60)
        require(receipt["status"] == "0x1", f"a transaction failed: {receipt}")
        return dict(receipt)

    def reorganise(self, since: int) -> None:
        """Replaces the block `since` and all later ones with empty blocks."""
        self.call("anvil_reorg", int(self.block()["number"], 16) - since + 1, [])
        # Anvil has turned its clock back too.
        self.call("evm_setTime", int(time.time()) + 1)


@contextmanager
def anvil(root: Path, chain_id: int = CHAIN_ID) -> Iterator[Chain]:
    """Runs a chain whose blocks take a second, and are final two blocks later."""
    port = free_port()
    flags = f"--host 127.0.0.1 --port {port} --chain-id {chain_id} --block-time 1 --quiet"
    flags += " --slots-in-an-epoch 1 --prune-history 256 --auto-impersonate"
    with Process(["anvil", *flags.split()], root / "anvil.log", env=environment(HOME=root)) as it:
        chain = Chain(port)
        it.wait_until_ready(chain.time, 60)
        yield chain


class Prize:
    """`shown` is the JSON of `prize show`. Amounts are in the token's least unit."""

    def __init__(self, chain: Chain, shown: Json) -> None:
        self.chain, self.shown = chain, shown
        self.address: str = shown["address"]
        self.token: str = shown["token"]
        self.slice: int = shown["slice"]
        whole, _, fraction = shown["amount"].partition(".")
        self.amount = int(whole + fraction.ljust(shown["decimals"], "0"))

    def number(self, function: str) -> int:
        return int(self.chain.view(self.address, f"{function}()"), 16)

    def balance(self, account: str) -> int:
        return int(self.chain.view(self.token, "balanceOf(address)", account), 16)

    def tokens(self, units: int) -> str:
        return f"{Decimal(units).scaleb(-self.shown['decimals']):f}"

    def deposit(self, units: int) -> None:
        data = self.chain.encode("transfer(address,uint256)", self.address, units)
        self.chain.send(self.shown["sponsor"], self.token, data)

    def payments(self, account: str) -> list[Json]:
        """Returns the contract's logs of its payments to an account."""
        event = self.chain.keccak("Payment(bytes32,address,uint96)")
        topics = [f"0x{event}", None, f"0x{words(account)}"]
        asked = {"address": self.address, "topics": topics, "fromBlock": "0x0"}
        return list(self.chain.call("eth_getLogs", asked))

    def vote(self, referee: str, account: str) -> int:
        """Returns the total that a referee has reported for the miner that owns `account`."""
        coldkey = self.payments(account)[0]["topics"][1]
        seat = [row["account"] for row in self.shown["referees"]].index(referee)
        vote = self.chain.view(self.address, "votes(bytes32,uint256)", coldkey, seat)
        # The total is the second of three words.
        return int(vote[2:][64:128], 16)

    def slice_end(self, moment: float) -> int:
        """Returns the end of the slice that a Unix time is in."""
        return int(moment + self.slice - (moment - self.shown["start"]) % self.slice)

    def dues(
        self, statement: Callable[[int, int, int], Counter[str]], until: int = 0
    ) -> Counter[str]:
        """Sums `statement(from_ms, to_ms, pool)` over the slices, and scales it to the token.

        With the Unix time `until`, later slices are left out.
        """
        start, end = self.shown["start"], self.shown["end"]
        ends_at = until or self.number("endsAt")
        shares: Counter[str] = Counter()
        for begin in range(start, ends_at, self.slice):
            length = min(self.slice, ends_at - begin)
            shares += statement(begin * 1000, (begin + length) * 1000, WHOLE * length // self.slice)
        total = WHOLE * ((end - start) // self.slice)
        return Counter({key: self.amount * share // total for key, share in shares.items()})


def pool_shares(statement: Json) -> Counter[str]:
    require(not statement.get("next"), "a slice's statement has several pages")
    return Counter({row["coldkey"]: int(row["pool_rao"]) for row in statement["rows"]})
