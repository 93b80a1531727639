"""The signals, namespaces and temporary directory of a test or benchmark."""

import shutil
import signal
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from .checks import CheckError, progress
from .processes import log_tails, run

STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
UNSHARE = ("unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")


def interrupt_on_signals() -> None:
    """Makes the first stop signal raise KeyboardInterrupt; later ones cannot abort the cleanup."""

    def interrupt(*_: object) -> None:
        for number in STOP_SIGNALS:
            # The cleanup's commands would inherit SIG_IGN.
            signal.signal(number, lambda *_: None)
        raise KeyboardInterrupt

    for number in STOP_SIGNALS:
        signal.signal(number, interrupt)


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


def add_host(name: str, address: str) -> None:
    """Creates a network namespace on the bridge `switch`."""
    run("ip", "netns", "add", name)
    run("ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", name)
    run("ip", "link", "set", name, "master", "switch", "up")
    run("ip", "-n", name, "address", "add", f"{address}/24", "dev", "eth0")
    for device in ("lo", "eth0"):
        run("ip", "-n", name, "link", "set", device, "up")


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
            progress(f"{log_tails(root)}\nThe logs are in {root}.")
            raise
    shutil.rmtree(root, ignore_errors=True)
