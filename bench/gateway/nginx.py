"""The instant upstream, and two chained proxies in front of it."""

import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from string import Template

from tests.harness.api import HOST, Api, free_port

from . import wire
from .processes import CORES, find_tool, serve

# `return` cannot look at a request's body, so the path selects the plain response.
PLAIN_PREFIX = "/plain"
# nginx limits a configuration parameter to 4 KiB.
PIECE = 3000

CONFIG = Template("""\
daemon off;
worker_processes $workers;
pid $name.pid;
error_log stderr warn;
events { worker_connections 4096; }
http {
    access_log off;
    keepalive_requests 1000000000;
    client_body_temp_path temp;
    proxy_temp_path temp;
    fastcgi_temp_path temp;
    scgi_temp_path temp;
    uwsgi_temp_path temp;
$definitions
    server {
        listen $address reuseport backlog=4096;
$locations
    }
}
""")

PROXY = """\
location / {
    proxy_pass http://next;
    proxy_http_version 1.1;
    proxy_set_header Connection "";
    proxy_buffering off;
}"""


@contextmanager
def _nginx(
    name: str, directory: Path, definitions: str, locations: str
) -> Iterator[tuple[str, int]]:
    """Runs one nginx, and yields its address and pid."""
    address = f"{HOST}:{free_port()}"
    config = directory / f"{name}.conf"
    config.write_text(
        CONFIG.substitute(
            name=name, workers=CORES, address=address, definitions=definitions, locations=locations
        )
    )
    with serve(name, [find_tool("nginx"), "-p", directory, "-c", config], directory, {}) as server:
        server.wait_until_ready(lambda: Api(address).text("/v1/models"), 15)
        yield address, server.pid


def _target(name: str, address: str, pids: dict[str, int]) -> wire.Target:
    requests = {
        "stream": wire.Request(f"http://{address}{wire.ROUTE}", wire.request_body(True)),
        "plain": wire.Request(
            f"http://{address}{PLAIN_PREFIX}{wire.ROUTE}", wire.request_body(False)
        ),
    }
    version = subprocess.run([find_tool("nginx"), "-v"], capture_output=True, text=True).stderr
    return wire.Target(name, requests, pids, version.strip().removeprefix("nginx version: "))


@contextmanager
def upstream(directory: Path, tokens: Sequence[str]) -> Iterator[tuple[str, wire.Target]]:
    """Serves one fixed answer from memory. Yields the address and the target `direct`."""
    responses = [
        ("/v1/models", "application/json", wire.MODELS),
        (wire.ROUTE, "text/event-stream", wire.event_stream(tokens)),
        (PLAIN_PREFIX + wire.ROUTE, "application/json", wire.completion(tokens)),
    ]
    constants: list[str] = []
    locations = ["location / { return 404; }"]
    for path, media_type, body in responses:
        text = ""
        for start in range(0, len(body), PIECE):
            variable = f"$piece{len(constants)}"
            constants.append(f"geo {variable} {{ default '{body[start : start + PIECE]}'; }}")
            text += variable
        locations.append(f"location = {path} {{ default_type {media_type}; return 200 {text}; }}")
    with _nginx("upstream", directory, "\n".join(constants), "\n".join(locations)) as running:
        address, pid = running
        yield address, _target("direct", address, {"upstream": pid})


def _pool(address: str) -> str:
    return f"upstream next {{ server {address}; keepalive 1024; keepalive_requests 1000000000; }}"


@contextmanager
def chain(directory: Path, upstream_address: str) -> Iterator[wire.Target]:
    """Runs two separate proxies: as many hops as a gateway and a miner."""
    with (
        _nginx("second", directory, _pool(upstream_address), PROXY) as (second, second_pid),
        _nginx("first", directory, _pool(second), PROXY) as (first, first_pid),
    ):
        yield _target("nginx", first, {"first": first_pid, "second": second_pid})
