"""A prize on a launched subnet: its transcripts, guards, accidents and alerts."""

import tarfile
import time
from decimal import Decimal
from pathlib import Path

from tests.authoring.people import eventually, figure
from tests.harness.checks import expect, expect_equal, until
from tests.harness.processes import Word
from tests.harness.release import find_release
from tests.prizes.chain import CHAIN_ID, COIN, anvil, bytecode, words
from tests.prizes.subnet import DEPOSIT, Neighbour, Subnet, await_reports, says, subnet_in

SLICE = 15
FACTORY = "0x4e59b44847b379578588920cA78FbF26c0B4956C"
# Positions among the words of `terms()`.
CHAIN, SUBNET = 10, 11


def refuses(claim: str, one: Neighbour, reason: str, *command: Word) -> None:
    done = one.cli.attempt(*command)
    expect(claim, done.returncode != 0 and reason in done.stderr, done)


def sign(one: Neighbour, account: str) -> str:
    """Signs a note with this build, and without a node."""
    variables, one.variables = one.variables, []
    signing = one.type("payee", f"{CHAIN_ID}:{account}", "--offline")
    one.variables = variables
    return next(word for word in signing.finish().split() if word.startswith("ganglion-payee:"))


def fund(net: Subnet) -> None:
    prize, sponsor = net.prize, net.sponsor
    prize.deposit(DEPOSIT - 1)
    text = sponsor.cli.call("prize", "show", prize.address)
    says("`show` flags a short deposit", text, r"^funded +NO\. .* send 0\.000001 ")
    expect("nothing says committed", "committed" not in text + sponsor.cli.call("status"), text)
    prize.deposit(1)
    await_reports(sponsor)


def join(net: Subnet, miner: Neighbour, account: str) -> None:
    typo = account[:-1] + ("1" if account[-1] == "0" else "0")
    refuses(
        "a mistyped address is refused", miner, "mistyped", "join", net.invitation, "--payee", typo
    )
    joining = miner.start("join", net.invitation, "--mine", "--payee", account)
    joining.find("^Joined")
    offer = r"prize +[\d,.]+ of 7,200 tokens still to be won, .*; committed for 30s"
    says("`join` shows the prize", joining.text, offer, "4 of 4 validators.*not checked")
    eventually("a miner without gas is paid", lambda: net.prize.balance(account))
    text = miner.cli.call("prize", "show", "--rpc", net.chain.url)
    says("it checks that", text, "^funded +yes", rf"^you +received [\d,.]+ at {account}")


def reorganise(net: Subnet, account: str) -> None:
    before = net.prize.balance(account)
    net.chain.reorganise(int(net.prize.payments(account)[0]["blockNumber"], 16))
    expect("a reorganisation undoes the payment", net.prize.balance(account) < before)
    until("it is made again", lambda: net.prize.balance(account) >= before, 2 * SLICE)


def change_address(net: Subnet, miner: Neighbour, account: str, thief: str) -> set[str]:
    """Leaves only a false and an old note in the ledger, and returns them."""
    author, second, *_ = net.founders
    (old,) = [row["note"] for row in miner.cli.json("payee")["notes"]]
    changing = miner.type("payee", account)
    changing.finish()
    expect_equal("a new address takes the coldkey's password", changing.asked, ["Password for "])

    prefix, coldkey, chain, _, _, signature = old.split(":")
    false = ":".join([prefix, coldkey, chain, thief, str(int(time.time() * 1000)), signature])
    refuses("`payee` refuses a false note", second, "did not sign", "payee", false)
    refuses("and an old one", author, "a later note", "payee", old)
    commands = [
        second.type("record", "set", "payee", false),
        author.type("record", "set", "payee", old),
        miner.type("record", "delete", "payee"),
    ]
    for command in commands:
        command.finish()
    eventually("the new address is paid", lambda: net.prize.balance(account))
    net.expect_no_mismatch()
    return {false, old}


def check_backup(one: Neighbour) -> None:
    one.cli.call("backup", "--out", "node.backup")
    key = (one.data / "prizes/referee.key").read_bytes().strip()
    with tarfile.open(one.cwd / "node.backup") as backup:
        files = {it.name: file.read() for it in backup if (file := backup.extractfile(it))}
    expect("a backup has the book", b"shares" in files.get("prizes/book.json", b""), list(files))
    expect("and not the key", not any(key in content for content in files.values()))


def check_guards(net: Subnet) -> None:
    """Deploys variants of the prize, as a dishonest sponsor could."""
    chain, author, genuine = net.chain, net.founders[0], net.prize.address
    terms = chain.view(genuine, "terms()")[2:]
    code = bytecode("GanglionPrize")

    def deploy(code: str, changes: dict[int, int]) -> str:
        given = [changes.get(at // 64, terms[at : at + 64]) for at in range(0, len(terms), 64)]
        data = f"0x{words(0)}{code}{words(*given)}"
        address: str = chain.call("eth_call", {"to": FACTORY, "data": data}, "latest")
        chain.send(net.treasury, FACTORY, data)
        return address

    # The constructor stores its pointer to free memory, and now starts that memory elsewhere.
    altered = deploy(code.replace("6080", "60a0", 1), {})
    codes = [chain.call("eth_getCode", it, "latest") for it in (altered, genuine)]
    expect("an altered constructor leaves equal code", codes[0] == codes[1])
    reasons = {
        altered: "do not match its address",
        deploy(code, {SUBNET: 1}): "a prize of another subnet",
        deploy(code, {CHAIN: 1}): "a prize of chain 1",
    }
    for address, reason in reasons.items():
        accept = ("prize", "accept", address, "--yes", "--accept-risks")
        refuses(f"`accept` says: {reason}", author, reason, *accept)
        refuses("and so does `show`", author, reason, "prize", "show", address)

    first = len(terms) // 64 - 5
    unknown = deploy(code, {first + seat: seat + 1 for seat in range(3)})
    text = author.cli.call("prize", "show", unknown)
    says("`show` flags unknown referees", text, "^warning +.*quorum without any validator")

    with anvil(net.world.root, 1) as other:
        show = ("prize", "show", "--rpc", other.url)
        refuses("`show` flags a node of another chain", author, "on another chain", *show)


def lose_books(*people: Neighbour) -> None:
    for one in people:
        one.node.stop()
        for name in ("book.json", "notes.txt"):
            (one.data / "prizes" / name).unlink()


def starve(net: Subnet, account: str) -> None:
    """Takes the gas of a referee that the quorum needs, just after a payment."""
    prize, second = net.prize, net.founders[1]
    expect_equal("no alert is up", [code for code in net.sponsor.notices() if "prize" in code], [])
    net.chain.set_coins(net.accounts[second], 0)
    due = prize.slice_end(net.chain.time())
    until("low gas raises an alert", lambda: "prize_gas_low" in second.notices(), SLICE)
    seconds = due + SLICE - time.time()
    until("late pay raises one", lambda: "prize_late" in net.sponsor.notices(), seconds)
    figure(f"that was {time.time() - due:.1f} s after the slice's end")

    before = prize.balance(account)
    net.chain.set_coins(net.accounts[second], COIN)
    until("with gas, pay resumes", lambda: prize.balance(account) > before, SLICE)
    until("and the alert ends", lambda: "prize_late" not in net.sponsor.notices(), SLICE)


def lie(net: Subnet, thief: str) -> None:
    prize = net.prize
    held = prize.number("released") - prize.number("paidInAll")
    shown = net.sponsor.cli.json("prize", "show", prize.address)["prizes"][0]
    expect_equal("`show` gives what is held", Decimal(shown["held"]), Decimal(prize.tokens(held)))
    seats = [row["account"] for row in shown["referees"]]
    for liar in (net.accounts[one] for one in net.founders[1:]):
        report = "report(uint8,(bytes32,(address,uint96,uint64))[])"
        data = net.chain.encode(report, seats.index(liar), 64, 1, 1, thief, held, 1)
        net.chain.send(liar, prize.address, data)
    expect_equal("three liars take that", prize.balance(thief), held)
    until("the sponsor is alerted", lambda: "prize_mismatch" in net.sponsor.notices(), SLICE)


def accidents(root: Path, binary: Path) -> None:
    """Five referees pay exactly through accidents and a relaunch, and raise their alerts."""
    with subnet_in(root, binary) as net:
        author, second, *_ = net.founders
        miner, veteran = (Neighbour(net.world, name) for name in ("miner", "veteran"))
        old, new, late, thief = map(net.chain.account, ("old", "new", "late", "thief"))
        veteran.use(find_release(binary))
        author.create()
        author.keep_rules_5()
        author.edit("testnet.toml", r"^answer_time = .*\nscoring_time = .*$", 'epoch_length = "5s"')
        net.launch()
        veteran.start("join", net.invitation, "--mine")
        eventually("the veteran follows the subnet", veteran.epoch)
        net.appoint()
        refuses(
            "a risky prize needs an override",
            net.sponsor,
            "--accept-risks",
            *net.creation(SLICE),
            "-y",
        )
        says("it names the risk", net.create(SLICE, "--accept-risks"), "the leader rule is off")
        prize = net.prize
        fund(net)

        join(net, miner, old)
        reorganise(net, old)
        stale = change_address(net, miner, new, thief)
        check_backup(net.sponsor)
        net.halt()
        check_guards(net)

        # The remaining three must all agree, and only the author still has the newest note.
        lose_books(second, net.sponsor)
        net.relaunch(miner, veteran, stopped=(second, net.sponsor))
        records = second.get("records")["records"]
        carried = {row["value"] for row in records if row["name"] == "payee"}
        expect_equal("the ledger has only the false and the old note", carried, stale)
        before = {account: prize.balance(account) for account in (old, new)}
        # The miner's `join`, which names the old address, has started again too.
        claim = "the successor pays the new address"
        until(claim, lambda: prize.balance(new) > before[new], 4 * SLICE)
        starve(net, new)

        expect_equal("a miner without an address has nothing", prize.balance(late), 0)
        net.stop_prize()
        veteran.cli.call("record", "set", "payee", sign(veteran, late))
        eventually("with a note from offline, it is paid", lambda: prize.balance(late))
        accounts = {miner.row()["coldkey"]: [old, new], veteran.row()["coldkey"]: [late]}
        net.settle(net.dues(), accounts)
        expect_equal("the old note redirected nothing", prize.balance(old), before[old])
        expect_equal("nor did the false one", prize.balance(thief), 0)

        (parent,) = net.sponsor.data.glob("parent-*")
        for source in ([], ["--dir", str(parent)]):
            rows = net.sponsor.cli.json("earnings", "--from=genesis", "--payees", *source)["rows"]
            found = {row["coldkey"]: row["payee"]["account"] for row in rows if row["payee"]}
            newest = {coldkey: own[-1] for coldkey, own in accounts.items()}
            expect_equal(f"`earnings --payees` has the newest accounts {source[:1]}", found, newest)
        lie(net, thief)
