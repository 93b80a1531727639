"""The cost of migrating a large directory of the release, and whether any answer changes."""

import json
import os
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.harness.checks import CheckError
from tests.harness.processes import environment

from .disk import MB, data_bytes, generating, large_scratch
from .histories import started
from .nodes import Node, Setup, Size, table

SAMPLED_EPOCHS = 40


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
    home = environment(GANGLION_HOME=directory.with_name("home"))
    with subprocess.Popen(command, env=home, stdout=subprocess.DEVNULL) as child:
        while not (ended := os.wait4(child.pid, os.WNOHANG))[0]:
            peak = max(peak, data_bytes(directory, allocated=True))
            time.sleep(0.02)
    _, status, usage = ended
    if status:
        raise CheckError("the migration failed")
    figures = [time.monotonic() - began, (peak - before) / MB, usage.ru_maxrss / 1024]
    figures += [before / MB, data_bytes(directory, allocated=True) / MB]
    header = ["Migration, s", "Peak extra disk, MB", "Peak memory, MiB", "Before, MB", "After, MB"]
    table(header, [[f"{figure:,.1f}" for figure in figures]])


def migration(setup: Setup) -> None:
    """Migrating a directory of 256 uids and 10,000 epochs. Needs --release and 14 GB."""
    size, release = setup.disk_size, setup.release
    if release is None:
        raise CheckError("this benchmark needs --release, the ganglion of commit 3beb3b8f")
    with large_scratch(setup) as scratch:
        directory = scratch / "release"
        with generating(setup.generator("release"), directory, size) as child:
            if child.wait():
                raise CheckError("cannot generate a history")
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
        raise CheckError("answers changed in the migration:\n" + "\n".join(differences[:10]))
