"""The options of `ganglion-bittensor publish`."""

import argparse
import os
from pathlib import Path
from urllib.parse import urlsplit

_REPEAT_FOR = 6 * 3600.0


def parse(argv: list[str]) -> argparse.Namespace:
    """Raises SystemExit for invalid options. `repeat_for` is None if a halt stops publishing."""
    parser = argparse.ArgumentParser(
        prog="ganglion-bittensor publish",
        description="Set the subnet's certified shares as a validator's weights on subtensor.",
        epilog="Exit codes: 0 success, 1 failure, 2 invalid usage.",
        allow_abbrev=False,
    )
    add = parser.add_argument_group("chain").add_argument
    add("--rpc", metavar="URL", type=_endpoint, required=True, help="ws:// or wss:// URL")
    add("--netuid", metavar="N", type=_u16, required=True, help="The subnet's number on it")
    add("--block-time", metavar="S", type=_seconds, default=12.0, help="For timelocks [12]")

    add = parser.add_argument_group("wallet").add_argument
    add("--wallet", metavar="NAME", required=True, help="The validator's Bittensor wallet")
    add("--wallet-hotkey", metavar="NAME", default="default", help="Its hotkey [default]")
    wallets = Path("~/.bittensor/wallets")
    add("--wallet-path", metavar="DIR", type=Path, default=wallets, help=f"[{wallets}]")
    add("--wallet-password-file", metavar="FILE", type=Path, help="For an encrypted hotkey")

    add = parser.add_argument_group("node").add_argument
    for flag, value, variable, text in (
        ("--home", "DIR", "GANGLION_HOME", "Directory of Ganglion's nodes"),
        ("--node", "NAME", "GANGLION_NODE", "Name of a local node"),
        ("--api", "URL", "GANGLION_API_URL", "API of a node that you trust, instead"),
    ):
        add(
            flag,
            metavar=value,
            default=os.environ.get(variable) or None,
            help=f"{text} [${variable}]",
        )

    parser.add_argument_group("burns").add_argument(
        "--on-full-burn",
        choices=("burn", "incentives"),
        default="burn",
        help="What to publish if no miner would be paid, as without a leader. A full burn ends "
        "the subnet's TAO emission while it lasts. All validators must choose alike [burn]",
    )

    add = parser.add_argument_group("halts").add_argument
    add("--max-age", metavar="S", type=_seconds, help="Oldest epoch to use [5 epochs, 600 or more]")
    add("--on-halt", choices=("stop", "repeat"), default="stop", help="Fallback after that [stop]")
    add("--repeat-for", metavar="S", type=_seconds, help=f"Time to repeat for [{_REPEAT_FOR:g}]")

    add = parser.add_argument_group("running").add_argument
    add("--once", action="store_true", help="Publish one vector, read it back and exit")
    add("--dry-run", action="store_true", help="Print the vector and exit without sending it")
    add("--interval", metavar="S", type=_seconds, default=30.0, help="Time between checks [30]")
    add("--json", action="store_true", help="Print one JSON object per event")
    add("--metrics-port", metavar="PORT", type=_u16, help="Serve /metrics on 127.0.0.1")

    options = parser.parse_args(argv)
    if options.on_halt == "repeat":
        options.repeat_for = options.repeat_for or _REPEAT_FOR
    elif options.repeat_for is not None:
        parser.error("--repeat-for requires --on-halt repeat")
    return options


def _endpoint(text: str) -> str:
    try:
        url = urlsplit(text)
        if url.scheme in ("ws", "wss") and url.hostname and url.port != 0:
            return text
    except ValueError:
        pass
    raise argparse.ArgumentTypeError("expected the ws:// or wss:// URL of a subtensor node")


def _u16(text: str) -> int:
    if not text.isdecimal() or int(text) > 65535:
        raise argparse.ArgumentTypeError("expected a number from 0 to 65535")
    return int(text)


def _seconds(text: str) -> float:
    try:
        if 0 < float(text) <= 10**8:
            return float(text)
    except ValueError:
        pass
    raise argparse.ArgumentTypeError("expected a number of seconds above 0 and at most 10^8")
