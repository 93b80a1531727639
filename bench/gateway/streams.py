"""Holds many slow streams open through one gateway and one miner."""

import asyncio
import http.client
import io
import socket
import time
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import cast

from tests.harness.api import HOST, Json
from tests.harness.checks import CheckError, RequestError, progress, wait_for

from . import subnet, wire
from .processes import cpu_seconds, peak_resident_mib, process_tree
from .report import Check
from .slow_upstream import SLOW_PROMPT, SlowUpstream

MEMORY_LIMIT_MIB = 256
VALIDATORS = 4
# The streams start evenly spread over this time.
RAMP_SECONDS = 1.0
# A stream fails if it takes this much longer than its upstream needs.
GRACE_SECONDS = 30


@dataclass
class Exchange:
    """One call. The response is parsed after the load, to leave the processor to the nodes."""

    label: str
    response: bytes = b""
    error: str = ""
    first_byte_seconds: float = 0
    seconds: float = 0

    async def perform(self, port: int, key: str) -> None:
        body = wire.request_body(True, SLOW_PROMPT + self.label)
        start = time.monotonic()
        reader, writer = await asyncio.open_connection(HOST, port)
        try:
            writer.write(
                f"POST {wire.ROUTE} HTTP/1.1\r\nHost: {HOST}:{port}\r\nConnection: close\r\n"
                f"Authorization: Bearer {key}\r\nContent-Type: application/json\r\n"
                f"Content-Length: {len(body)}\r\n\r\n{body}".encode()
            )
            first = await reader.read(1)
            self.first_byte_seconds = time.monotonic() - start
            self.response = first + await reader.read()
            self.seconds = time.monotonic() - start
        finally:
            writer.close()

    def makefile(self, _mode: str) -> io.BytesIO:
        """Lets `http.client` read the response as if from a socket."""
        return io.BytesIO(self.response)

    def problem(self, tokens: list[str]) -> str | None:
        if self.error:
            return self.error
        try:
            response = http.client.HTTPResponse(cast(socket.socket, self))
            response.begin()
            body = response.read().decode(errors="replace")
            if response.status != 200:
                return f"status {response.status}: {body[:200]!r}"
            wire.check_answer(body, True, tokens)
        except http.client.HTTPException as error:
            return type(error).__name__
        except CheckError as error:
            return str(error)
        return None


async def _call_all(port: int, key: str, count: int, seconds: float) -> list[Exchange]:
    async def call(index: int) -> Exchange:
        await asyncio.sleep(RAMP_SECONDS * index / count)
        exchange = Exchange(str(index))
        try:
            await asyncio.wait_for(exchange.perform(port, key), seconds + GRACE_SECONDS)
        except (OSError, asyncio.TimeoutError) as error:
            exchange.error = type(error).__name__
        return exchange

    return await asyncio.gather(*map(call, range(count)))


def _node_figures(net: subnet.Subnet, last_epoch: int) -> dict[str, Json]:
    """Waits until every node has certified `last_epoch` or must have counted it as missed."""

    def certified() -> bool:
        metrics = (node.metrics() for node in net.nodes.values())
        return all(one.get("ganglion_epoch_certified", 0) >= last_epoch for one in metrics)

    # A timeout shows in the figures below, and a node that has died fails there.
    with suppress(CheckError):
        wait_for("the last epoch", certified, 3 * subnet.EPOCH_SECONDS + 1, retry=(RequestError,))
    figures = {}
    for name, node in net.nodes.items():
        try:
            metrics = node.metrics()
        except CheckError as error:
            raise CheckError(f"node {name} does not respond after the load: {error}") from error
        figures[name] = {
            "peak_resident_mib": round(peak_resident_mib(process_tree(node.pid)), 1),
            "cpu_seconds": cpu_seconds(process_tree(node.pid)),
            "epoch_certified": int(metrics.get("ganglion_epoch_certified", 0)),
            "epochs_missed": int(metrics["ganglion_epochs_missed_total"]),
        }
    return figures


def measure(binary: Path, directory: Path, count: int, seconds: int, rate: int) -> Json:
    upstream = SlowUpstream(seconds * rate, rate)
    progress("starting a testnet for the streams")
    with upstream.serving(), subnet.running(binary, directory, upstream.address, VALIDATORS) as net:
        time.sleep(max(0, net.genesis - time.time()))
        progress(f"{count} streams, {rate} tokens a second for {seconds} s")
        first_epoch, key = net.epoch(), net.target.requests["stream"].key
        exchanges = asyncio.run(_call_all(net.nodes["gateway"].port, key, count, seconds))
        last_epoch = net.epoch()
        progress(f"waiting for epoch {last_epoch} to be certified")
        nodes = _node_figures(net, last_epoch)
    problems = Counter(filter(None, (one.problem(upstream.tokens(one.label)) for one in exchanges)))
    return {
        "version": net.target.version,
        "streams": count,
        "seconds": seconds,
        "tokens_per_second": rate,
        "completed": count - problems.total(),
        "peak_concurrent": upstream.peak_streams,
        "errors": dict(problems.most_common(5)),
        "first_byte_p50_ms": round(1000 * median(one.first_byte_seconds for one in exchanges), 1),
        "first_byte_max_ms": round(1000 * max(one.first_byte_seconds for one in exchanges), 1),
        "longest_seconds": round(max(one.seconds for one in exchanges), 2),
        "first_epoch": first_epoch,
        "last_epoch": last_epoch,
        "nodes": nodes,
    }


def checks(result: Json) -> list[Check]:
    nodes = result["nodes"].values()
    memory = max(node["peak_resident_mib"] for node in nodes)
    certified = min(node["epoch_certified"] for node in nodes)
    return [
        Check("streams: complete and correct", result["completed"], ">=", result["streams"]),
        Check("streams: open at once", result["peak_concurrent"], ">=", result["streams"]),
        Check("streams: largest node, MiB", memory, "<=", MEMORY_LIMIT_MIB),
        Check("streams: epochs missed", max(node["epochs_missed"] for node in nodes), "<=", 0),
        Check("streams: epoch certified by all nodes", certified, ">=", result["last_epoch"]),
    ]
