"""Disk use of a large subnet."""

import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from tests.harness.checks import CheckError

from .nodes import Setup, Size, table

MB = 1_000_000
# The release's database takes about 4,300 bytes for each uid and epoch.
BYTES_PER_RESULT = 5_500


def data_bytes(directory: Path, *, allocated: bool = False) -> int:
    """Sums the files without the certificate log. They may change meanwhile."""
    total = 0
    for parent, _, names in os.walk(directory):
        for name in names:
            if not name.startswith("certificates-"):
                with suppress(FileNotFoundError):
                    status = Path(parent, name).stat()
                    total += status.st_blocks * 512 if allocated else status.st_size
    return total


@contextmanager
def large_scratch(setup: Setup) -> Iterator[Path]:
    """Yields a temporary directory on a disk, with space for the release's history if needed."""
    size = setup.disk_size
    setup.scratch.mkdir(parents=True, exist_ok=True)
    kind = subprocess.check_output(["stat", "--file-system", "--format=%T", setup.scratch])
    if kind.strip() == b"tmpfs":
        raise CheckError(f"{setup.scratch} is in memory; give --scratch a directory on a disk")
    needed = (size.validators + size.miners) * size.epochs * BYTES_PER_RESULT
    if setup.release and shutil.disk_usage(setup.scratch).free < needed:
        raise CheckError(f"{setup.scratch} needs {needed / MB:,.0f} MB of free space")
    with tempfile.TemporaryDirectory(prefix="ganglion-bench-", dir=setup.scratch) as scratch:
        yield Path(scratch)


@contextmanager
def generating(
    soak: Path, directory: Path, size: Size, *flags: str
) -> Iterator[subprocess.Popen[bytes]]:
    """Runs `generate` in the background, with its output in the file `DIRECTORY.sizes`."""
    with directory.with_suffix(".sizes").open("wb") as output:
        child = subprocess.Popen(
            [soak, "generate", directory, *size.flags(), *flags], stdout=output
        )
    try:
        yield child
    finally:
        child.kill()
        child.wait()


def sizes(directory: Path) -> dict[int, float]:
    """Returns the megabytes after each epoch."""
    lines = (line.split() for line in directory.with_suffix(".sizes").read_text().splitlines())
    return {int(epoch): int(size) / MB for epoch, size in lines}


def compare_sizes(setup: Setup, scratch: Path) -> None:
    """Generates the histories at once, and prints their sizes."""
    size = setup.disk_size
    kept, first, last = size.epochs // 10, size.epochs // 5, size.epochs
    old, new, limited = scratch / "release", scratch / "current", scratch / "limited"
    with ExitStack() as stack:
        runs = [
            generating(setup.soak, new, size, "--sizes"),
            generating(setup.soak, limited, size, "--sizes", f"--history-epochs={kept}"),
        ]
        if setup.release:
            runs.append(generating(setup.generator("release"), old, size))
        if any(child.wait() for child in [stack.enter_context(run) for run in runs]):
            raise CheckError("cannot generate a history")
    default = sizes(new)
    print(f"{size.validators} validators, {size.miners} miners; MB without the certificate log\n")
    header = ["Epochs", "MB", "Greatest after any epoch"]
    row = [f"{last:,}", f"{default[last]:,.1f}", f"{max(default.values()):,.1f}"]
    if setup.release:
        before = data_bytes(old) / MB
        header += ["Release", "Ratio"]
        row += [f"{before:,.1f}", f"{default[last] / before:.3f}"]
    table(header, [row])
    # The database grows until it is rewritten, so the greatest sizes show a trend best.
    by_epoch = sizes(limited)
    span = [by_epoch[epoch] for epoch in range(first, last + 1)]
    early, late = max(span[: len(span) // 2]), max(span[len(span) // 2 :])
    table(
        [f"history_epochs = {kept}", "MB", "Change"],
        [
            [f"Epoch {first:,}", f"{span[0]:.1f}", ""],
            [f"Epoch {last:,}", f"{span[-1]:.1f}", f"{span[-1] / span[0] - 1:+.1%}"],
            ["Least in between", f"{min(span):.1f}", ""],
            ["Greatest in the first half", f"{early:.1f}", ""],
            ["Greatest in the second half", f"{late:.1f}", f"{late / early - 1:+.1%}"],
        ],
    )


def disk(setup: Setup) -> None:
    """Disk use at 256 uids and 10,000 epochs. Needs 14 GB with --release."""
    with large_scratch(setup) as scratch:
        compare_sizes(setup, scratch)
