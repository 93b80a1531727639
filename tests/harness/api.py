"""Free ports, mock servers' threads, and an HTTP client that uses no proxy."""

import http.client
import json
import random
import socket
import threading
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from socketserver import BaseServer
from typing import Any, TypeVar

from .checks import NoResponse, RequestError, require

Json = dict[str, Any]
Headers = Mapping[str, str] | None
Server = TypeVar("Server", bound=BaseServer)

HOST = "127.0.0.1"
# Linux gives out ports up to 60999, and testnets take theirs below 32768. Neither can take one of
# these before its server listens.
_untried_ports = random.sample(range(61_000, 65_000), 4_000)
# Without the node's token, these routes hide what the validator has not revealed yet.
SCORE_ROUTES = ("/v1/rounds", "/v1/scores", "/v1/weights")


def token_for(path: str, directory: Path) -> str:
    """Returns the token in a data directory if `path` shows scores. Other routes get none."""
    with suppress(FileNotFoundError):
        if path.startswith(SCORE_ROUTES):
            return (directory / "api.token").read_text().strip()
    return ""


def free_port() -> int:
    """Returns an unused loopback port that no earlier call has returned."""
    while True:
        port = _untried_ports.pop()
        with suppress(OSError), socket.create_server((HOST, port)):
            return port


@contextmanager
def in_thread(server: Server) -> Iterator[Server]:
    with server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


class Api:
    """A client for a node or another HTTP server, at a loopback port or at `HOST:PORT`."""

    def __init__(self, address: int | str, timeout: float = 15) -> None:
        self.address = f"{HOST}:{address}" if isinstance(address, int) else address
        self.name, self.timeout = self.address, timeout

    def request(self, path: str, body: object = None, headers: Headers = None) -> tuple[int, str]:
        """Sends a GET, or a POST if there is a body. The status is 0 if there is no response."""
        method, data, headers = "GET", None, headers or {}
        if body is not None:
            method, data = "POST", body if isinstance(body, str) else json.dumps(body)
            headers = {"content-type": "application/json", **headers}
        try:
            with closing(http.client.HTTPConnection(self.address, timeout=self.timeout)) as link:
                link.request(method, path, data, headers)
                response = link.getresponse()
                return response.status, response.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            return 0, str(error)

    def text(self, path: str, body: object = None, key: str = "") -> str:
        """Returns the body of a response, whose status must be 200. `key` is a bearer token."""
        status, text = self.request(path, body, {"authorization": f"Bearer {key}"} if key else {})
        if status == 0:
            raise NoResponse(f"{self.name} did not respond to {path}: {text}", self.name)
        if status != 200:
            raise RequestError(f"{path} on {self.name} returned {status}: {text:.2000}", self.name)
        return text

    def get(self, path: str, key: str = "") -> Any:
        return json.loads(self.text(path, key=key))

    def status(self) -> Json:
        """Returns `/v1/status`, or an empty object while the node does not respond."""
        status, text = self.request("/v1/status")
        return dict(json.loads(text)) if status == 200 else {}

    def metrics(self) -> dict[str, float]:
        """Returns every series of `/metrics`. A second call within 0.5 s waits for that long."""
        lines = self.text("/metrics").splitlines()
        pairs = (line.rsplit(" ", 1) for line in lines if line and not line.startswith("#"))
        return {series: float(value) for series, value in pairs}

    def metric(self, name: str, **labels: object) -> float:
        """Returns the sum of the series that have these labels. There must be at least one."""
        wanted = [f'{label}="{value}"' for label, value in labels.items()]
        values = [
            value
            for series, value in self.metrics().items()
            if series.split("{")[0] == name and all(label in series for label in wanted)
        ]
        require(values, f"{self.name} has no series {name} {wanted}", self.name)
        return sum(values)
