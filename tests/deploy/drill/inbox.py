"""The webhook that receives every Alertmanager's notifications, and records their text."""

import json
import re
import threading
import time
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from textwrap import indent

from tests.harness.api import HOST, Json, free_port

# The receiver of alertmanager.yml that wakes somebody.
PAGER = "page"


@dataclass(frozen=True)
class Notification:
    """`recipient` owns the Alertmanager, and `body` is what that sent."""

    recipient: str
    arrived: float
    body: Json

    @property
    def firing(self) -> list[Json]:
        return [alert for alert in self.body["alerts"] if alert["status"] == "firing"]

    @property
    def is_page(self) -> bool:
        return self.body["receiver"] == PAGER and bool(self.firing)

    @property
    def is_warning(self) -> bool:
        return self.body["receiver"] != PAGER and bool(self.firing)

    @property
    def headlines(self) -> list[str]:
        """Returns what a pager shows first. A runbook lists many causes, so it names none."""
        return [
            f"{it['labels']['alertname']}: {it['annotations']['summary']}" for it in self.firing
        ]

    def names(self, cause: str) -> bool:
        return any(re.search(cause, headline, re.I) for headline in self.headlines)

    @property
    def text(self) -> str:
        lines = [f"To {self.recipient}, receiver {self.body['receiver']}, {self.body['status']}"]
        for alert in self.body["alerts"]:
            labels = " ".join(f"{name}={value}" for name, value in alert["labels"].items())
            lines.append(f"  [{alert['status']}] {labels}")
            if alert["status"] == "firing":
                # The reverse order begins with the summary.
                annotations = sorted(alert["annotations"].items(), reverse=True)
                lines += [indent(f"{name}: {text}", "    ") for name, text in annotations if text]
        return "\n".join(lines)


class Inbox(ThreadingHTTPServer):
    """Takes notifications at `/RECIPIENT`, and appends each to the file `record` at once."""

    def __init__(self, record: Path) -> None:
        super().__init__((HOST, free_port()), Webhook)
        self.record = record
        self.record.write_text("")
        self.received: list[Notification] = []
        self.lock = threading.Lock()

    def url(self, recipient: str) -> str:
        return f"http://{HOST}:{self.server_port}/{recipient}"

    def note(self, text: str) -> None:
        with self.lock, self.record.open("a") as record:
            record.write(f"{time.strftime('%H:%M:%S')} {text}\n\n")

    def since(self, start: float) -> list[Notification]:
        return [one for one in list(self.received) if one.arrived >= start]

    def unresolved(self, start: float) -> list[Notification]:
        """Returns the notifications since `start` that no later one has resolved."""
        latest = {(one.recipient, one.body["groupKey"]): one for one in self.since(start)}
        return [one for one in latest.values() if one.firing]

    def open_pages(self, start: float) -> list[Notification]:
        return [one for one in self.unresolved(start) if one.is_page]


class Webhook(BaseHTTPRequestHandler):
    server: Inbox

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["content-length"])))
        notification = Notification(self.path.removeprefix("/"), time.monotonic(), body)
        self.server.note(notification.text)
        self.server.received.append(notification)
        self.send_response(200)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        """Keeps requests out of the drill's output."""
