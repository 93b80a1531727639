"""Prints the publisher's events, as text or as one JSON object per line."""

import json
import sys
from datetime import datetime, timezone

from .metrics import Metrics
from .problems import Problem
from .vector import Vector


class Report:
    def __init__(self, as_json: bool) -> None:
        self.metrics = Metrics()
        self._as_json = as_json
        self._status: str | None = None

    def event(self, event: str, message: str, **fields: object) -> None:
        self._status = None
        time = datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
        if self._as_json:
            line = {"time": time, "event": event, "message": message, **fields}
            print(json.dumps(line), flush=True)
        else:
            text = "".join(c if c.isprintable() else ascii(c)[1:-1] for c in message)
            label = f"error[{fields['code']}]" if event == "error" else event
            file = sys.stderr if event in ("error", "warning", "halted") else sys.stdout
            print(f"{time} {label}: {text}", file=file, flush=True)

    def status(self, event: str, message: str, **fields: object) -> None:
        """Prints an event, unless the previous line reported the same status."""
        if self._status != event:
            self.event(event, message, **fields)
            self._status = event

    def problem(self, problem: Problem) -> None:
        self.metrics.count("errors_total", problem.code)
        self.event("error", str(problem), code=problem.code)

    def vector(self, event: str, message: str, vector: Vector, **fields: object) -> None:
        weights = [vars(entry) for entry in vector.entries]
        self.event(event, message, epoch=vector.epoch, cut=vector.cut, weights=weights, **fields)

    def table(self, vector: Vector) -> None:
        """Lists a vector's entries. JSON events already contain them."""
        if not self._as_json:
            total = sum(entry.value for entry in vector.entries)
            print(f"{'uid':>5}  {'hotkey':48}  weight     share")
            for e in vector.entries:
                print(f"{e.uid:5}  {e.hotkey:48}  {e.value:6}  {e.value / total:8.3%}")
