"""The command `ganglion-bittensor`."""

import sys

from ganglion_sdk import GanglionError

from . import __version__, _launcher
from ._text import log
from .errors import NodeError

_USAGE = """\
Run Bittensor subnets on Ganglion

Usage: ganglion-bittensor <COMMAND> [OPTIONS]

Commands:
  run      Run an unmodified miner or validator on a Ganglion node
  publish  Set the validators' agreed weights on subtensor

Options:
  -h, --help     Print help; after a command, its options
  -V, --version  Print the version"""


def main(argv: list[str] | None = None) -> int:
    """Returns the exit code: 2 for wrong usage or setup, and 3 if the node does not answer."""
    name, *rest = (sys.argv[1:] if argv is None else argv) or [""]
    if name == "publish":
        from .publisher import main as publish

        return publish(rest)
    if name == "run":
        try:
            _launcher.main(rest)
        except GanglionError as error:
            log(f"error: {error}")
            return 3 if isinstance(error, NodeError) else 2
    if name in ("-V", "--version"):
        print(f"ganglion-bittensor {__version__}")
        return 0
    is_asked = name in ("-h", "--help")
    print(_USAGE, file=sys.stdout if is_asked else sys.stderr)
    return 0 if is_asked else 2
