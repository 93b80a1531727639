"""Ten visitors download a 90 MB leader at once from a validator, which loses no round."""

import hashlib
import http.client
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from pathlib import Path

from tests.harness.api import Api, Json, free_port
from tests.harness.checks import require, wait_for
from tests.harness.processes import memory_bytes, run
from tests.harness.testnet import Node

from . import contestant
from .crowd import CrowdSpec, command, submit, wait_for_lead
from .scenario import Context, Figures, Scenario
from .spec import task
from .testnet import Workload, running
from .transfer import MIB, digest

VISITORS, LEADER_BYTES, PRIVATE_EPOCHS, TASKS = 10, 90_000_000, 8, 4
LEADER = "/v1/downloads/leader"


def spec() -> CrowdSpec:
    nodes: list[Json] = [{"name": name, "role": "miner"} for name in ("author", "rival")]
    nodes.append({"name": "v", "role": "validator", "count": 2, "command": command(0)})
    nodes.append({"name": "observer", "role": "observer", "offer_leader": True})
    limits = {"trials": 1, "fetch_epochs": 2, "work": 10, "time_limit": "2s", "max_bytes": "100MiB"}
    tables: dict[str, Json] = {
        "committee": {"approval": True},
        "payout": {"leader": True, "hold": 1},
        "competition": {**limits, "private_epochs": PRIVATE_EPOCHS},
    }
    return CrowdSpec({}, nodes, task(TASKS), extensions=tables, head='package = "project"')


def write_project(directory: Path) -> None:
    directory.mkdir()
    shutil.copy(contestant.__file__, directory)
    programs = (f'{role} = "python3 contestant.py 0"\n' for role in ("validator", "runner"))
    (directory / "ganglion.toml").write_text('description = "test"\n' + "".join(programs))


def publish(net: Workload, node: Node) -> Api:
    """Restarts a node with a published explorer that offers the leader."""
    net.control("stop", node.name)
    port = free_port()
    net.start_manually(node, f"--explorer=127.0.0.1:{port}", "--offer-leader")
    wait_for("the restart", node.status, 60, node.name)
    return Api(port)


def download(site: Api, path: str, file: Path | None = None) -> str:
    """Returns the SHA-256 of a download, and saves it if `file` is given."""
    with closing(http.client.HTTPConnection(site.address, timeout=120)) as link:
        link.request("GET", path)
        response = link.getresponse()
        require(response.status == 200, f"{path} returned {response.status}")
        if file:
            file.write_bytes(response.read())
            return digest(file)
        sha256 = hashlib.sha256()
        while chunk := response.read(MIB):
            sha256.update(chunk)
        return sha256.hexdigest()


def unpack(site: Api, path: str, directory: Path) -> str:
    """Downloads an archive, unpacks it with `tar`, and returns its SHA-256."""
    directory.mkdir()
    file = directory.with_suffix(".tar")
    sha256 = download(site, path, file)
    run("tar", "-xf", str(file), "-C", str(directory))
    return sha256


def leader_is(site: Api, state: str) -> bool:
    return [leader["state"] for leader in site.get("/v1/downloads")["leaders"]] == [state]


def require_private(sites: list[Api]) -> None:
    for site in sites:
        wait_for("a private leader", partial(leader_is, site, "private"), 60)
        status, text = site.request(LEADER)
        require(status == 403 and "private until" in text, f"{site.name}: {status} {text:.200}")


def lost_rounds(net: Workload, node: Node, epochs: range) -> list[int]:
    """Returns the epochs in which the node did not score all of the leader's answers."""

    def is_complete(epoch: int) -> bool:
        result = net.results(node, epoch).get("author", {})
        return bool(result.get("answered") == TASKS and result.get("score"))

    return [epoch for epoch in epochs if not is_complete(epoch)]


def ten_visitors(context: Context) -> Figures:
    write_project(context.directory / "project")
    with running(context, spec()) as net:
        server, observer = net.nodes["v-1"], net.nodes["observer"]
        net.first_round(net.role("validator"))
        site = publish(net, server)

        wait_for("the package", lambda: observer.get("/v1/downloads")["package"]["url"], 60)
        unpack(observer, "/v1/downloads/package", context.directory / "package")
        packed = run(str(context.binary), "package", "pack", str(context.directory / "package"))
        require(site.get("/v1/downloads")["package"]["digest"] in packed, packed)

        # The runner reads the file as a score, and ignores the spaces.
        entry = submit(net, "author", "0.5".ljust(LEADER_BYTES))
        since = wait_for_lead(net, entry, 180)
        require_private([site, server, observer])
        require(not any(observer.directory.glob("submissions/*/index")), "the observer has it")

        wait_for("the release", partial(leader_is, observer, "ready"), 300, "observer")
        expected = unpack(observer, LEADER, context.directory / "leader")
        saved = context.directory / "leader" / "author.txt"
        require(digest(saved) == digest(net.file.with_name("author.txt")), "tar gave other bytes")

        before, began = server.status(), time.monotonic()
        with ThreadPoolExecutor(VISITORS) as pool:
            copies = list(pool.map(download, [site] * VISITORS, [LEADER] * VISITORS))
        seconds, after = time.monotonic() - began, server.status()
        require(copies == [expected] * VISITORS, "a visitor got other bytes")

        # A status names the last certified epoch, so the round in progress is the next one.
        earlier = range(since + 1, before["epoch"] + 1)
        during = range(before["epoch"] + 1, after["epoch"] + 2)
        lost_earlier, lost = lost_rounds(net, server, earlier), lost_rounds(net, server, during)
        comparison = f"{len(lost_earlier)} of {len(earlier)} before the downloads"
        require(not lost, f"rounds {lost} of {during} were lost, and {comparison}", server.name)
        require(server.status()["missed"] == before["missed"], "an epoch was missed", server.name)
        peak = memory_bytes(net.processes[-1].pid, "VmHWM")

        wait_for_lead(net, submit(net, "rival", "0.9"), 180)
        require_private([site, server, observer])
        return {
            "seconds": round(seconds),
            "rounds": len(during),
            "lost": len(lost),
            "rounds_before": len(earlier),
            "lost_before": len(lost_earlier),
            "peak_mib": peak // MIB,
        }


SCENARIOS = [
    Scenario(
        "ten-visitors",
        "crowd",
        "ten downloads of a 90 MB leader cost a validator no round, and a private one is refused",
        ten_visitors,
        900,
    )
]
