"""The launcher's own messages. They bypass the SDK's logger, which a neuron may have turned off."""

import contextlib
import sys

_MESSAGE_MAX = 2000


def printable(text: object) -> str:
    """Returns `text` as one bounded line without control characters."""
    return "".join(one if one.isprintable() else " " for one in str(text)[:_MESSAGE_MAX])


def log(message: object) -> None:
    """Writes one line to standard error."""
    with contextlib.suppress(OSError, ValueError):
        print(f"ganglion-bittensor: {printable(message)}", file=sys.stderr, flush=True)
