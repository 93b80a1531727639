"""The arguments, signals, namespaces and temporary directory of a test script."""

import os
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from .checks import CheckError, progress
from .processes import tail

LOG_PATTERNS = ("**/log", "**/neuron.log", "*.log", "*/*.log")


def binary_argument(usage: str | None) -> Path:
    """Returns the path in the script's first argument, or exits with `usage`."""
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(usage)
    return Path(sys.argv[1]).resolve()


def interrupt_on_signals() -> None:
    """Makes every stop signal raise KeyboardInterrupt, so that child processes are stopped."""
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)


@contextmanager
def time_limit(seconds: int) -> Iterator[None]:
    def expire(*_: object) -> None:
        raise CheckError(f"not finished after {seconds} s")

    signal.signal(signal.SIGALRM, expire)
    signal.alarm(seconds)
    try:
        yield
    finally:
        signal.alarm(0)


def enter_namespaces() -> None:
    """Restarts the script in new network, mount and PID namespaces, unless it was restarted."""
    if os.getpid() != 1 or sys.argv[-1] != "inside":
        namespaces = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        os.execvp("unshare", ["unshare", *namespaces, sys.executable, *sys.argv, "inside"])


@contextmanager
def workspace() -> Iterator[tuple[Path, ExitStack]]:
    """Yields a temporary directory, and a stack for the processes that run in it.

    After a failure, the end of each log is printed and the directory is kept.
    """
    interrupt_on_signals()
    root = Path(tempfile.mkdtemp(prefix="ganglion-"))
    with ExitStack() as stack:
        try:
            yield root, stack
        except BaseException:
            logs = {log for pattern in LOG_PATTERNS for log in root.glob(pattern) if log.is_file()}
            progress("\n".join([*map(tail, sorted(logs)), f"The logs are in {root}."]))
            raise
    shutil.rmtree(root, ignore_errors=True)
