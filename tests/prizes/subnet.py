"""Four founders and a sponsor, who referee a prize on the subnet that they have launched."""

import json
import re
import shutil
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from decimal import Decimal
from pathlib import Path
from typing import Any

from tests.authoring.founding import INVITATION, lines_of, require_ready
from tests.authoring.people import WAIT_SECONDS, Person, Terminal, World, eventually, figure
from tests.harness.api import Json, free_port
from tests.harness.checks import expect, expect_equal
from tests.harness.processes import Word
from tests.prizes.chain import COIN, Chain, Prize, anvil, bytecode, pool_shares, words

DECIMALS = 6
DEPOSIT = 7200 * 10**DECIMALS
ADDRESS = r"0x[0-9a-fA-F]{40}"


class Neighbour(Person):
    """A user in the script's own network, whose loopback has the chain."""

    def __init__(self, world: World, name: str) -> None:
        super().__init__(world.root, name, len(world.people) + 1)
        world.people.append(self)
        self.port = free_port()
        self.ports = [f"--api=127.0.0.1:{free_port()}", f"--listen=/ip4/127.0.0.1/tcp/{self.port}"]
        self.variables: list[str] = []

    def shell(self) -> list[Word]:
        command = super().shell()
        return [*command[command.index("setpriv") :], *self.variables]

    def use(self, release: Path) -> None:
        """Makes this user run a release instead of the build under test."""
        directory = self.root / "release"
        directory.mkdir(0o755)
        Path(shutil.copy(release, directory / "ganglion")).chmod(0o755)
        self.variables = [f"PATH={directory}:/usr/bin:/bin"]

    def keep_rules_5(self) -> None:
        """Gives the current project the rules of 0.7.0, where only tracks have a least score."""
        self.set("testnet.toml", rules=5)
        self.edit("testnet.toml", r"^least_score = .*$", "")

    def network(self) -> AbstractContextManager[None]:  # type: ignore[override]
        return nullcontext()

    def start(self, *words: str) -> Terminal:
        """Types a command that runs the node."""
        self.node = self.type(*words, *self.ports)
        return self.node


def at_once(act: Callable[[Neighbour], Any], people: Iterable[Neighbour]) -> list[Any]:
    with ThreadPoolExecutor() as pool:
        return list(pool.map(act, people))


def says(claim: str, text: str, *patterns: str) -> None:
    expect(claim, all(re.search(pattern, text, re.M) for pattern in patterns), text)


def await_reports(one: Neighbour) -> None:
    def is_reported() -> bool:
        rows = one.get("prizes")["prizes"]
        return any(row["funded"] and row["reporting_stake_ppm"] == 10**6 for row in rows)

    eventually("all validators report the deposit", is_reported)


class Subnet:
    def __init__(self, world: World, chain: Chain) -> None:
        self.world, self.chain = world, chain
        self.founders = [Neighbour(world, name) for name in ("author", "second", "third", "fourth")]
        self.sponsor = Neighbour(world, "sponsor")
        self.referees = [*self.founders, self.sponsor]
        self.treasury = chain.account("treasury")

    def launch(self, flags: Callable[[Person], list[str]] = lambda _: []) -> None:
        """Launches the first founder's project, and starts the sponsor's archive."""
        author, *others = self.founders
        address = f"--address=127.0.0.1:{author.port}"
        launching = author.start("launch", *lines_of(others), address, *flags(author))
        self.invitation = launching.find(INVITATION)
        nodes = [one.start("founder", self.invitation, *flags(one)) for one in others]
        self.sponsor.start("join", self.invitation, "--archive", "true")
        require_ready(launching, *nodes)
        eventually("the sponsor follows the subnet", self.sponsor.epoch)
        figure(f"an epoch takes {author.get('status')['epoch_ms']} ms")

    def appoint(self) -> None:
        def offer(one: Neighbour) -> str:
            text = one.type("prize", "referee", "--rpc", self.chain.url).finish()
            return str(re.findall(rf"can referee on chain 31337, as ({ADDRESS})", text)[0])

        self.accounts = dict(zip(self.referees, at_once(offer, self.referees), strict=True))
        self.chain.set_coins(self.treasury, COIN)
        code = f"0x{bytecode('TestToken')}{words(DECIMALS, DEPOSIT)}"
        self.token = self.chain.send(self.treasury, None, code)["contractAddress"]
        eventually("the founders offer to referee", lambda: self.offers() == len(self.founders))

    def offers(self) -> int:
        return len(self.sponsor.get("prizes")["referees"])

    def creation(self, seconds: int) -> list[str]:
        """Returns the command for an hour's prize with slices of `seconds`."""
        terms = f"7200 --token {self.token} --sponsor {self.treasury} --for 1h"
        return f"prize create {terms} --slice {seconds}s --notice {2 * seconds}s".split()

    def create(self, seconds: int, *flags: str) -> str:
        """Creates a prize, up to the request for its deposit. Returns what the sponsor saw."""
        answers: dict[str, str | None] = {"Create it? [y/N]": "y", "Accept? [y/N]": "y"}
        creating = self.sponsor.type(*self.creation(seconds), *flags, answers=answers)
        _, coins, _, _, account = creating.find(rf"Send \S+ coins to {ADDRESS}").split()
        self.chain.set_coins(account, int(Decimal(coins) * COIN))
        address = creating.find(rf"(?<=Created ){ADDRESS}")
        creating.find("Waiting for 3 of 5 referees")
        expect("no deposit is asked for before a quorum", "any wallet" not in creating.text)

        terminals = [one.type("prize", "accept", address, answers=answers) for one in self.founders]
        for terminal in terminals:
            says("a founder is asked to accept", terminal.finish(), "7200 of token", r"Accept\?")
        text = creating.finish()
        request = rf"[Ss]end 7200 of token \S+ to {address}"
        says("the sponsor is asked for the deposit", text, request)
        says("and warned", text, "not been audited", "never run on a live chain", "any 3 of")
        self.prize = Prize(self.chain, self.sponsor.cli.json("prize", "show", address)["prizes"][0])
        return text

    def halt(self) -> None:
        for one in self.founders[2:]:
            one.node.stop()
        self.referees = [*self.founders[:2], self.sponsor]

    def relaunch(self, *others: Neighbour, stopped: Iterable[Neighbour] = ()) -> None:
        """Moves the remaining referees and `others` to a successor without two founders."""
        author = self.founders[0]
        keys = [one.home / ".ganglion/keys/hotkeys/default.json" for one in self.founders[2:]]
        gone = [json.loads(key.read_text())["address"] for key in keys]
        file = self.world.root / "successor.toml"

        def is_written() -> bool:
            done = author.cli.attempt("subnet", "relaunch", "--without", *gone)
            return "error[not-halted]" not in done.stderr

        eventually("the subnet counts as halted", is_written)
        file.write_text((author.cwd / "successor.toml").read_text())
        parent = author.get("status")["subnet"]
        for one in stopped:
            one.node = one.type("subnet", "switch", str(file))
        running = [one for one in (*self.referees, *others) if one not in stopped]
        at_once(lambda one: one.cli.call("subnet", "switch", file), running)

        def has_moved(one: Neighbour) -> bool:
            status = one.get("status")
            return bool(status["subnet"] != parent and status["epoch"])

        eventually("the successor runs", lambda: all(map(has_moved, (*self.referees, *others))))

    def stop_prize(self) -> None:
        """Stops the prize. It ends two slices later."""
        sent = self.sponsor.cli.json("prize", "stop", self.prize.address)
        self.chain.send(sent["from"], sent["to"], sent["data"])

    def dues(self, heir: str = "") -> Counter[str]:
        """Waits for the prize's end, and sums the statements of the parent and the successor.

        `heir` is the coldkey that has won what was unsettled at the relaunch.
        """
        sponsor, end = self.sponsor, self.prize.number("endsAt") * 1000
        eventually("the prize is over", lambda: sponsor.get(f"earnings?to_ms={end}"), WAIT_SECONDS)
        (parent,) = sponsor.data.glob("parent-*")
        earnings: list[Word] = ["earnings", "--dir", parent, "--from"]
        halted = sponsor.cli.json(*earnings, "genesis")["period"]["to_ms"]
        began = sponsor.get("status")["genesis_time"] + 1
        counts = self.prize.shown["from_submission"]
        self.claimed = 0

        def statement(from_ms: int, to_ms: int, pool: int) -> Counter[str]:
            if to_ms > halted:
                # The slice of the relaunch counts only the successor's epochs.
                query = f"from_ms={max(from_ms, began)}&to_ms={to_ms}&pool_rao={pool}"
                query += f"&from_submission={json.dumps(counts)}"
                return pool_shares(sponsor.get(f"earnings?{query}")) if began < to_ms else Counter()
            flags = [f"--to={to_ms}", f"--pool={Decimal(pool).scaleb(-9):f}"]
            flags += ["--from-submission"] * counts
            page: Json = sponsor.cli.json(*earnings, str(from_ms), *flags)
            claim = sum(int(row["pool_rao"]) for row in page.get("unsettled") or [])
            self.claimed += claim
            return pool_shares(page) + Counter({heir: claim})

        return self.prize.dues(statement)

    def settle(self, dues: Counter[str], accounts: dict[str, list[str]]) -> None:
        """Checks that each coldkey's accounts get exactly its dues."""
        prize = self.prize
        figure(f"the statements say {[prize.tokens(dues[key]) for key in accounts]}")

        def balances() -> Counter[str]:
            return Counter({key: sum(map(prize.balance, own)) for key, own in accounts.items()})

        deadline = time.monotonic() + prize.slice
        while balances() != dues and time.monotonic() < deadline:
            time.sleep(0.5)
        expect_equal("the balances are the sums of the slices' statements", balances(), dues)
        expect_equal("nobody else was paid", prize.number("paidInAll"), dues.total())
        self.expect_no_mismatch()

    def expect_no_mismatch(self) -> None:
        alarmed = [one.name for one in self.referees if "prize_mismatch" in one.notices()]
        expect_equal("no referee suspects a lie", alarmed, [])


@contextmanager
def subnet_in(root: Path, binary: Path) -> Iterator[Subnet]:
    with ExitStack() as stack:
        world = World(root, binary)
        chain = stack.enter_context(anvil(root))
        stack.callback(world.stop)
        yield Subnet(world, chain)
