"""Disk use of a large subnet beside the release, and the migration of the release's directory."""

import json
import os
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

from .histories import started
from .nodes import BenchError, Node, Setup, Size, environment, table

MB = 1_000_000
# The release's database takes about 4,300 bytes for each uid and epoch.
BYTES_PER_RESULT = 5_500
SAMPLED_EPOCHS = 40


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


def compare_sizes(setup: Setup, scratch: Path) -> Path:
    """Generates three histories at once, prints their sizes, and returns the release's."""
    size = setup.disk_size
    kept, first, last = size.epochs // 10, size.epochs // 5, size.epochs
    old, new, limited = scratch / "release", scratch / "current", scratch / "limited"
    with ExitStack() as stack:
        runs = [
            generating(setup.generator("release"), old, size),
            generating(setup.soak, new, size, "--sizes"),
            generating(setup.soak, limited, size, "--sizes", f"--history-epochs={kept}"),
        ]
        if any(child.wait() for child in [stack.enter_context(run) for run in runs]):
            raise BenchError("cannot generate a history")
    before, default = data_bytes(old) / MB, sizes(new)
    print(f"{size.validators} validators, {size.miners} miners; MB without the certificate log\n")
    table(
        ["Epochs", "Release", "Now", "Ratio", "Now, greatest after any epoch"],
        [
            [
                f"{last:,}",
                *(f"{figure:,.1f}" for figure in (before, default[last])),
                f"{default[last] / before:.3f}",
                f"{max(default.values()):,.1f}",
            ]
        ],
    )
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
    shutil.rmtree(new)
    shutil.rmtree(limited)
    return old


def routes(node: Node, size: Size) -> Iterator[str]:
    """Yields routes for a spread of epochs and uids, and for both ends of a file of results."""
    hotkeys = {row["uid"]: row["hotkey"] for row in node.get("/v1/metagraph")["rows"]}
    last, uids = size.epochs, sorted(hotkeys)
    # A new node keeps 10,000 epochs of results.
    first = max(1, last - 9_999)
    spread = {*range(first, last, max(1, (last - first) // SAMPLED_EPOCHS)), 64, 65, last - 1, last}
    for number, epoch in enumerate(sorted(one for one in spread if first <= one <= last)):
        uid, base = uids[number * 37 % len(uids)], f"/v1/epochs/{epoch}"
        yield from (base, f"{base}/payouts", f"{base}/signers")
        yield f"{base}/proof/{hotkeys[uid]}?from={max(0, epoch - 20)}"
        yield f"/v1/epochs?from={epoch}&limit=20"
        yield f"/v1/participants/{uid}/history?from={epoch}&to={min(last, epoch + 99)}"
    for uid in uids[:: max(1, len(uids) // 8)]:
        yield f"/v1/participants/{uid}/history?from={first}&to={last}"
        yield f"/v1/epochs/{last}/explain?uid={uid}"
        yield f"/v1/history?uids={uid}"
    # Stages are replayed from items, which only recent epochs have.
    yield f"/v1/epochs/{last}/stages"


def difference(old: Any, new: Any, path: str = "") -> str | None:
    """Describes the first part of `old` that `new` lacks. Objects may have additional fields."""
    if isinstance(old, dict) and isinstance(new, dict) and old.keys() <= new.keys():
        found = (difference(old[key], new[key], f"{path}.{key}") for key in old)
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        found = (difference(old[at], new[at], f"{path}[{at}]") for at in range(len(old)))
    else:
        return None if old == new else f"{path}: {json.dumps(old):.200} != {json.dumps(new):.200}"
    return next(filter(None, found), None)


def migrate(binary: Path, directory: Path) -> None:
    """Migrates in place, and prints the cost. Disk space is sampled every 20 ms."""
    before = peak = data_bytes(directory, allocated=True)
    began = time.monotonic()
    command: list[str | Path] = [binary, "db", "compact", "--data-dir", directory]
    home = environment(directory.with_name("home"))
    with subprocess.Popen(command, env=home, stdout=subprocess.DEVNULL) as child:
        while not (ended := os.wait4(child.pid, os.WNOHANG))[0]:
            peak = max(peak, data_bytes(directory, allocated=True))
            time.sleep(0.02)
    _, status, usage = ended
    if status:
        raise BenchError("the migration failed")
    figures = [time.monotonic() - began, (peak - before) / MB, usage.ru_maxrss / 1024]
    figures += [before / MB, data_bytes(directory, allocated=True) / MB]
    header = ["Migration, s", "Peak extra disk, MB", "Peak memory, MiB", "Before, MB", "After, MB"]
    table(header, [[f"{figure:,.1f}" for figure in figures]])


def disk(setup: Setup) -> None:
    """Disk use at 256 uids and 10,000 epochs, and the release's directory migrated. Needs 14 GB."""
    size, release = setup.disk_size, setup.compared()["release"]
    setup.scratch.mkdir(parents=True, exist_ok=True)
    kind = subprocess.check_output(["stat", "--file-system", "--format=%T", setup.scratch])
    if kind.strip() == b"tmpfs":
        raise BenchError(f"{setup.scratch} is in memory; give --scratch a directory on a disk")
    needed = (size.validators + size.miners) * size.epochs * BYTES_PER_RESULT
    if shutil.disk_usage(setup.scratch).free < needed:
        raise BenchError(f"{setup.scratch} needs {needed / MB:,.0f} MB of free space")
    with tempfile.TemporaryDirectory(prefix="ganglion-bench-", dir=setup.scratch) as scratch:
        directory = compare_sizes(setup, Path(scratch))
        with started(release, directory, size.epochs) as (node, _):
            before = {route: node.get(route) for route in routes(node, size)}
        migrate(setup.binary, directory)
        with started(setup.binary, directory, size.epochs) as (node, _):
            found = [difference(old, node.get(route), route) for route, old in before.items()]
    differences = list(filter(None, found))
    proofs = sum("/proof/" in route for route in before)
    counts = [len(before), proofs, len(differences)]
    table(["Answers compared", "Of these, payout proofs", "Different"], [list(map(str, counts))])
    if differences:
        raise BenchError("answers changed in the migration:\n" + "\n".join(differences[:10]))
