"""Referees of two releases, and referees behind a free provider."""

import re
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime, timezone
from decimal import Decimal
from pathlib import Path

from tests.authoring.people import eventually, figure
from tests.harness.api import Api
from tests.harness.checks import expect, expect_equal, until
from tests.harness.release import find_release
from tests.prizes.accidents import refuses
from tests.prizes.chain import CHAIN_ID, COIN, Prize, pool_shares
from tests.prizes.provider import Provider, provider_of
from tests.prizes.subnet import DEPOSIT, Neighbour, Subnet, says, subnet_in

SLICE = 20
GWEI = 10**9
HOUR = 60 * 60
DAY = 24 * HOUR
FINALITY = 20 * 60


@contextmanager
def mined_subnet(
    root: Path, binary: Path, release: Path | None = None
) -> Iterator[tuple[Subnet, str]]:
    """Yields a subnet with one miner, and its account. The sponsor runs `release`, if given."""
    with subnet_in(root, binary) as net:
        if release:
            net.sponsor.use(release)

        author, miner = net.founders[0], Neighbour(net.world, "miner")
        author.create()
        if release:
            author.keep_rules_5()
        author.edit("testnet.toml", r"^answer_time = .*\nscoring_time = .*$", 'epoch_length = "5s"')
        net.launch()
        account = net.chain.account("miner")
        joining = miner.start("join", net.invitation, "--mine", "--payee", f"{CHAIN_ID}:{account}")
        net.appoint()
        joining.find("^Joined")
        eventually("the miner has a note", lambda: author.get("payees")["notes"])
        yield net, account


def create(net: Subnet, creator: Neighbour, others: list[Neighbour], *terms: str) -> str:
    """Creates a prize that needs all of these referees. Returns what its creator saw."""
    net.chain.set_coins(net.accounts[creator], 100 * COIN)
    seats = [f"--referee={net.accounts[one]}" for one in (creator, *others)]
    command = f"prize create 7200 --token {net.token} --sponsor {net.treasury} --accept-risks -y"
    creating = creator.type(*command.split(), *terms, *seats, f"--quorum={len(seats)}")
    address = creating.find(r"(?<=Created )0x\w{40}")
    for one in others:
        one.cli.call("prize", "accept", address, "--yes", "--accept-risks")
    text = creating.finish()
    net.prize = Prize(net.chain, creator.cli.json("prize", "show", address)["prizes"][0])
    return text


def count_requests(provider: Provider, seconds: float) -> int:
    before = provider.requests.total()
    time.sleep(seconds)
    return provider.requests.total() - before


def final_dues(net: Subnet) -> Counter[str]:
    """Waits for the prize's end, and sums the sponsor's statements of its slices."""
    sponsor, end = net.sponsor, net.prize.shown["end"] * 1000
    eventually("the prize is over", lambda: sponsor.get(f"earnings?to_ms={end}"))

    def statement(from_ms: int, to_ms: int, pool: int) -> Counter[str]:
        return pool_shares(sponsor.get(f"earnings?from_ms={from_ms}&to_ms={to_ms}&pool_rao={pool}"))

    return +net.prize.dues(statement)


def check_fee_cap(net: Subnet, one: Neighbour, provider: Provider, miner: str) -> None:
    # `create` needs a sponsor that holds the token, and the treasury has deposited all of its own.
    creation = [miner if word == net.treasury else word for word in net.creation(SLICE)]
    provider.tip = 250 * GWEI
    says("`referee` names the fee cap", one.type("prize", "referee").finish(), "--fee-cap 50")
    refuses("so does `create`", one, "--fee-cap 50", *creation, "-y")
    refuses("and `accept`", one, "--fee-cap 50", "prize", "accept", net.prize.address, "-y")
    until("and the node", lambda: "--fee-cap 50" in one.notices().get("prize_stalled", ""), 60)
    provider.tip = None
    until("until fees fall", lambda: "prize_stalled" not in one.notices(), 60)


def check_outage(one: Neighbour, provider: Provider) -> None:
    provider.is_down, began = True, time.monotonic()
    until("a provider that is down raises an alert", lambda: "prize_stalled" in one.notices(), 90)
    figure(f"that took {time.monotonic() - began:.0f} s")
    provider.is_down = False
    until("which ends with the outage", lambda: "prize_stalled" not in one.notices(), 60)


def has_balance_metric(one: Neighbour) -> bool:
    page = Api((one.data / "api.addr").read_text().strip()).text("/metrics")
    return "\nganglion_prize_gas_balance" in page


def check_closing(net: Subnet, one: Neighbour, provider: Provider, miner: str) -> None:
    chain, prize = net.chain, net.prize
    withdraw = ("prize", "withdraw", chain.account("wallet"), "-y")
    refuses("gas stays while the prize is open", one, "is still open", *withdraw)
    expect("and its balance is a metric", has_balance_metric(one))

    # The miner may have got everything, so it returns one unit for the refund.
    chain.set_coins(miner, COIN)
    chain.send(miner, prize.token, chain.encode("transfer(address,uint256)", prize.address, 1))

    provider.hides_balances = True
    chain.call("evm_setTime", prize.number("closesAt"))
    time.sleep(SLICE)
    refuses("gas stays for the refund", one, "waits for its refund", *withdraw)
    expect("a balance that cannot be read finishes nothing", count_requests(provider, 12) > 0)

    provider.is_read_only, provider.hides_balances = True, False
    reason = "sending is switched off"
    until("failed sends raise an alert", lambda: reason in str(one.notices()), 90)
    expect("and hold up the refund", prize.balance(prize.address) > 0)
    provider.is_read_only = False

    eventually("the rest is refunded", lambda: prize.balance(prize.address) == 0)
    eventually("then the referee asks nothing", lambda: count_requests(provider, 12) == 0)
    expect("and has no alert", "prize_stalled" not in one.notices())
    expect("nor a metric of its balance", not has_balance_metric(one))


def check_withdrawal(net: Subnet, one: Neighbour, provider: Provider) -> None:
    chain, own, wallet = net.chain, net.accounts[one], net.chain.account("wallet")
    withdraw = ("prize", "withdraw", wallet)

    def coins(account: str) -> int:
        return int(chain.call("eth_getBalance", account, "latest"), 16)

    refuses("a withdrawal needs a yes", one, "not confirmed", *withdraw)
    refuses("and a checksum", one, "no checksum", "prize", "withdraw", wallet.lower(), "-y")
    refuses("and a wallet", one, "refuses coins", "prize", "withdraw", net.prize.address, "-y")
    refuses("that is another account", one, "own account", "prize", "withdraw", own, "-y")
    provider.is_down = True
    refuses("and a chain that answers", one, "does not answer", *withdraw, "-y")
    provider.is_down = False

    chain.call("evm_setIntervalMining", 0)
    chain.call("eth_sendTransaction", {"from": own, "to": own})
    refuses("and an account at rest", one, "not in a block yet", *withdraw, "-y")
    chain.call("evm_setIntervalMining", 1)
    time.sleep(3)

    before, provider.unaffordable = coins(own), 2
    text = one.type(*withdraw, answers={"Withdraw? [y/N]": "y"}).finish()
    print(text)
    (sent,) = re.findall(r"Sent (\S+) coins", text)
    expect_equal("the wallet has what was reported", coins(wallet), int(Decimal(sent) * COIN))
    expect("which is nearly all, despite a data fee", coins(wallet) > before - 10**6 * GWEI, sent)

    chain.set_coins(own, 1)
    done = one.cli.json(*withdraw, "-y")
    expect_equal("dust is not sent", (done["coins"], done["transaction"]), ("0", None))


def releases(root: Path, binary: Path) -> None:
    """Referees of this build and of the newest release pay its prize, one via a poor provider."""
    release = find_release(binary)
    with mined_subnet(root, binary, release) as (net, account), provider_of(net.chain) as provider:
        sponsor, (author, second, *_) = net.sponsor, net.founders
        author.cli.call("prize", "referee", "--rpc", provider.url)
        expect_equal("a referee without a prize asks nothing", count_requests(provider, 5), 0)

        provider.late_share, provider.final_depth, provider.kept_states = 0.3, 6, 3
        create(net, sponsor, [author, second], f"--for={6 * SLICE}s", f"--slice={SLICE}s")
        prize = net.prize
        provider.final_depth = 10**6
        prize.deposit(DEPOSIT)
        time.sleep(2)
        text = author.cli.call("prize", "show", prize.address)
        says("`show` sees it", text, "^funded +in full; this provider cannot show finality")
        shown = author.cli.json("prize", "show", prize.address)["prizes"][0]
        expect("so does its JSON", shown["finality_hidden"] and not shown["funded"], shown)
        time.sleep(SLICE)
        expect_equal("but nothing is paid until it is final", prize.number("paidInAll"), 0)
        provider.final_depth = 6

        stalls = set()
        while net.chain.time() < prize.shown["end"]:
            stalls.add(author.notices().get("prize_stalled"))
            time.sleep(0.5)
        expect_equal("a provider that is often a block late raises no alert", stalls, {None})

        dues = final_dues(net)
        expect("the miner has earned", dues.total() > 0)
        net.settle(dues, {coldkey: [account] for coldkey in dues})

        provider.late_share = 0
        check_fee_cap(net, author, provider, account)
        check_outage(author, provider)
        # The refund is left to the referee behind the provider.
        for one in (sponsor, second):
            one.cli.call("prize", "accept", prize.address, "--budget=0", "-y")
        check_closing(net, author, provider, account)
        check_withdrawal(net, author, provider)
        amounts = [prize.balance(one) for one in (account, net.treasury)]
        expect_equal("deposit = payments + refund", sum(amounts), DEPOSIT)


def requests(root: Path, binary: Path) -> None:
    """Counts a referee's requests, with hourly slices and finality after 20 minutes."""
    with mined_subnet(root, binary) as (net, account), provider_of(net.chain) as provider:
        chain, (author, second, *_) = net.chain, net.founders
        author.cli.call("prize", "referee", "--rpc", provider.url)

        # The period has nearly an hour behind it, so that its first slice ends in five minutes.
        end = int(time.time()) + 300
        start = datetime.fromtimestamp(end - HOUR, timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
        print(create(net, second, [author], "--for=24h", f"--start={start}"))
        net.prize.deposit(DEPOSIT)
        expect_equal("slices are hourly", net.prize.slice, HOUR)

        # The chain runs 20 minutes ahead, so that the run need not wait for its first final block.
        chain.call("anvil_mine", hex(FINALITY), hex(1))
        provider.final_depth = FINALITY
        lag = chain.time() - chain.time(hex(int(chain.block()["number"], 16) - FINALITY))
        expect("finality takes 20 minutes", FINALITY <= lag < FINALITY + 60, lag)
        eventually("the deposit is final", lambda: author.get("prizes")["prizes"][0]["funded"])

        before, began = provider.requests.total(), time.time()
        eventually("the slice is paid", lambda: net.prize.balance(account), HOUR)
        figure(f"tokens came {time.time() - end:.0f} s after the slice's end was final")
        time.sleep(60)
        busy = provider.requests.total() - before
        figure(f"{busy} requests in the {time.time() - began:.0f} s around a payment")

        quiet = count_requests(provider, 240)
        daily = 24 * busy + quiet * DAY // 240
        figure(f"{quiet} requests in the next 240 s, so at most {daily} a day")
        expect("a day takes at most 20,000 requests", daily <= 20_000, provider.requests)
