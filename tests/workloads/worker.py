"""A cheap miner and validator for the task type `synthetic`, speaking raw JSON-RPC.

Usage: worker.py [NAME=JSON ...], where the names are the fields of `Settings`.

An answer is pseudo-random text derived from the input, the miner's hotkey and the task parameter
`salt`. The scorer derives it again, so a lost, truncated or swapped answer scores 0.

Two files in the worker's directory connect it to a scenario: `overrides.json` changes settings
while it runs, and `journal.jsonl` records its starts, parameters and external tasks.
"""

import hashlib
import json
import os
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

TASK = "synthetic"
OVERRIDES = "overrides.json"
JOURNAL = "journal.jsonl"
# Part of every error message and stderr line: operators must see it, callers must not.
PRIVATE = "private-worker-detail"

Json = dict[str, Any]


@dataclass(frozen=True)
class Settings:
    """Behaviour of one worker. Times are seconds."""

    task: str = TASK
    # Sizes of the tasks that a validator makes and of the answers that it asks for.
    input_bytes: int = 0
    output_bytes: int = 40
    # Added by a miner to the size that was asked for.
    extra_bytes: int = 0
    startup_time: float = 0
    answer_time: float = 0
    # Added to the time for an external task.
    external_time: float = 0
    score_time: float = 0
    # What `hello` claims, and whether calls really run side by side.
    max_concurrency: int = 1
    threaded: bool = False
    configure: bool = False
    # Name of a method that always fails.
    fail: str = ""


def text(size: int, *material: str) -> str:
    """Returns `size` hexadecimal digits that depend on all of `material`."""
    return hashlib.shake_128("\0".join(material).encode()).hexdigest((size + 1) // 2)[:size]


class Worker:
    """The methods of the worker protocol."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.directory: Path | None = None
        self.hotkey = ""
        self.params: Json = {}
        self.output = threading.Lock()
        self.methods: dict[str, Callable[[Json, Settings], object]] = {
            "hello": self.hello,
            "forward": self.forward,
            "make_task": self.make_task,
            "score": self.score,
        }
        if settings.configure:
            self.methods["configure"] = self.configure

    def current_settings(self) -> Settings:
        if self.directory is None or not (self.directory / OVERRIDES).exists():
            return self.settings
        return replace(self.settings, **json.loads((self.directory / OVERRIDES).read_text()))

    def record(self, event: str, **fields: object) -> None:
        if self.directory is not None:
            with (self.directory / JOURNAL).open("a") as journal:
                journal.write(json.dumps({"event": event, "pid": os.getpid(), **fields}) + "\n")

    def answer(self, task: Json, hotkey: str, extra_bytes: int = 0) -> str:
        # The quotes of the JSON string count towards the size.
        size = task["size"] + extra_bytes - 2
        return text(size, str(self.params.get("salt")), hotkey, task["data"])

    def hello(self, call: Json, settings: Settings) -> Json:
        self.directory = Path(call["dir"]) if call.get("dir") else None
        self.hotkey = call.get("hotkey", "")
        self.params = call.get("params", {})
        self.record("start", params=self.params)
        print("loading the synthetic model", file=sys.stderr, flush=True)
        time.sleep(settings.startup_time)
        return {
            "name": "synthetic",
            "tasks": [settings.task],
            "max_concurrency": settings.max_concurrency,
            "features": ["task_ranges", *(["configure"] if settings.configure else [])],
        }

    def configure(self, call: Json, _: Settings) -> None:
        self.params = call["params"]
        self.record("configure", params=self.params)

    def forward(self, call: Json, settings: Settings) -> Json:
        task = call["input"]
        kind = task.get("external") if isinstance(task, dict) else "raise"
        if kind:
            self.record("external", kind=kind, registered=call["caller"]["uid"] is not None)
        if kind == "crash":
            print(f"{PRIVATE}: fatal error", file=sys.stderr, flush=True)
            os._exit(1)
        # Like most models, this one ignores `deadline_ms`.
        extra_time = settings.external_time if kind else 0
        time.sleep(task.get("sleep", settings.answer_time) + extra_time)
        return {"output": self.answer(task, self.hotkey, settings.extra_bytes)}

    def make_task(self, call: Json, settings: Settings) -> Json:
        start = call.get("start", 0)
        tasks = []
        for index in range(start, start + call["n"]):
            data = text(max(settings.input_bytes, 16), call["seed"], f"{call['round']}/{index}")
            task = {"data": data, "size": settings.output_bytes}
            tasks.append({"input": task, "secret": text(16, data)})
        return {"tasks": tasks}

    def score(self, call: Json, settings: Settings) -> Json:
        task = call["input"]
        if call["secret"] != text(16, task["data"]):
            raise ValueError("the secret belongs to another task")
        time.sleep(settings.score_time)
        return {
            "scores": [
                float(response["output"] == self.answer(task, response["hotkey"]))
                for response in call["responses"]
            ]
        }

    def reply(self, request: Json) -> Json:
        name = request["method"]
        if name not in self.methods:
            return {"error": {"code": -32601, "message": f"{name} is not offered"}}
        try:
            settings = self.current_settings()
            if settings.fail == name:
                raise RuntimeError(f"{name} is set to fail")
            return {"result": self.methods[name](request.get("params", {}), settings)}
        except (AttributeError, KeyError, RuntimeError, TypeError, ValueError) as error:
            message = f"{PRIVATE}: {error!r}"
            print(message, file=sys.stderr, flush=True)
            return {"error": {"code": -32603, "message": message}}

    def handle(self, request: Json) -> None:
        if "id" in request:
            line = json.dumps({"jsonrpc": "2.0", "id": request["id"], **self.reply(request)})
            with self.output:
                print(line, flush=True)


def main() -> None:
    pairs = (argument.split("=", 1) for argument in sys.argv[1:])
    settings = Settings(**{name: json.loads(value) for name, value in pairs})
    worker = Worker(settings)
    pool = ThreadPoolExecutor(settings.max_concurrency)
    for line in sys.stdin.buffer:
        if settings.threaded:
            pool.submit(worker.handle, json.loads(line))
        else:
            worker.handle(json.loads(line))
    # Do not wait for threads that still sleep.
    os._exit(0)


if __name__ == "__main__":
    main()
