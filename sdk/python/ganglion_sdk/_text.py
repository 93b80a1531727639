"""Formatting of errors and of text that comes from other parties."""

import sys
import traceback

MESSAGE_MAX = 300
TRACEBACK_FRAMES = 12


def printable(text: str, limit: int = MESSAGE_MAX) -> str:
    """Returns `text` as one line of at most `limit` printable characters."""
    if len(text) > limit:
        text = text[: limit - 3] + "..."
    return "".join(character if character.isprintable() else " " for character in text)


def describe(error: BaseException) -> str:
    """Returns the type and message of an exception."""
    try:
        message = str(error)
    except Exception:
        message = ""
    return printable(f"{type(error).__name__}: {message}" if message else type(error).__name__)


def log(message: str) -> None:
    """Writes to standard error, which the node copies to its log."""
    try:
        sys.stderr.write(message + "\n")
        sys.stderr.flush()
    except (OSError, ValueError):
        pass  # A closed log must not fail the call.


def log_traceback(error: BaseException) -> None:
    """Logs a traceback without the SDK's own frames.

    The node rate-limits log lines and the exception's message may quote hostile input, so both
    the number of frames and the length of each line are bounded.
    """
    package = __file__.removesuffix("_text.py")
    frames = traceback.extract_tb(error.__traceback__)
    own = [frame for frame in frames if not frame.filename.startswith(package)]
    lines = "".join(traceback.format_list(own[-TRACEBACK_FRAMES:])).splitlines()
    lines = [printable(line) for line in lines if line.strip(" ^~")]
    if lines:
        lines.insert(0, "Traceback (most recent call last):")
    if error.__cause__ is not None:
        lines.insert(0, f"Caused by {describe(error.__cause__)}")
    log("\n".join([*lines, describe(error)]))
