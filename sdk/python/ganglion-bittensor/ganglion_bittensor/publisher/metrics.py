"""Prometheus metrics, served on loopback."""

import contextlib
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer

from .problems import Misconfigured

_PREFIX = "ganglion_publisher_"
_HELP = {
    "certified_epoch": "Newest certified epoch that the node has reported",
    "certified_timestamp_seconds": "Time of that epoch's cut",
    "confirmed_epoch": "Epoch of the last vector that was read back from the chain",
    "confirmed_timestamp_seconds": "Time at which it was read back",
    "halted": "1 while the node has no recent certified epoch",
    "pending_reveals": "Commits whose reveal has not been checked yet",
    "sent_total": "Vectors that the chain has included, as weights or as commits",
    "errors_total": "Failures, by code",
}


class Metrics:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._series: dict[str, dict[str, float]] = {name: {"": 0} for name in _HELP}
        self._series["errors_total"].clear()

    def set(self, name: str, value: float) -> None:
        with self._lock:
            self._series[name][""] = value

    def count(self, name: str, code: str | None = None) -> None:
        labels = "" if code is None else f'{{code="{code}"}}'
        with self._lock:
            self._series[name][labels] = self._series[name].get(labels, 0) + 1

    def render(self) -> str:
        lines = []
        with self._lock:
            for name, series in self._series.items():
                kind = "counter" if name.endswith("_total") else "gauge"
                lines += [f"# HELP {_PREFIX}{name} {_HELP[name]}", f"# TYPE {_PREFIX}{name} {kind}"]
                lines += [f"{_PREFIX}{name}{labels} {value}" for labels, value in series.items()]
        return "\n".join(lines) + "\n"

    @contextlib.contextmanager
    def serve(self, port: int) -> Iterator[int]:
        """Serves `/metrics`, one request at a time, and yields the port that was bound."""
        render = self.render

        class Handler(BaseHTTPRequestHandler):
            timeout = 5

            def do_GET(self) -> None:
                if self.path != "/metrics":
                    self.send_error(404)
                    return
                body = render().encode()
                self.send_response(200)
                self.send_header("Content-Type", "text/plain; version=0.0.4")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, format: str, *args: object) -> None:
                pass

        try:
            server = HTTPServer(("127.0.0.1", port), Handler)
        except OSError as error:
            raise Misconfigured(
                "metrics",
                f"cannot listen on 127.0.0.1:{port}: {error.strerror}. Change --metrics-port",
            ) from None
        with server:
            threading.Thread(target=server.serve_forever, args=(0.2,), daemon=True).start()
            try:
                yield server.server_port
            finally:
                server.shutdown()
