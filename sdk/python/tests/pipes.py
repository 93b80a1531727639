"""The node's side of the worker protocol, over real pipes."""

import json
import os
import queue
import subprocess
import sys
import tempfile
import threading
from collections import defaultdict
from pathlib import Path

from tests.harness.checks import WATCHDOG_SECONDS, wait_for

SDK = Path(__file__).resolve().parents[1]
REPOSITORY = SDK.parents[1]
SEED = "0b" * 32
DEEP_JSON = "[" * 200_000 + "]" * 200_000


def environment(**extra):
    # Without bytecode, each of hundreds of workers would compile the SDK.
    dropped = ("PYTHONUNBUFFERED", "PYTHONDONTWRITEBYTECODE")
    inherited = {name: value for name, value in os.environ.items() if name not in dropped}
    return {**inherited, "PYTHONPATH": str(SDK), **extra}


class WorkerProcess:
    def __init__(self, path, announce=True, **variables):
        if announce:
            variables["GANGLION_WORKER_PROTOCOL"] = "1"
        self._stderr = tempfile.TemporaryFile()  # noqa: SIM115 (closed by kill)
        self.process = subprocess.Popen(
            [sys.executable, path],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._stderr,
            env=environment(**variables),
        )
        self._lines = queue.Queue()
        self._replies = {}
        self.chunks = defaultdict(list)
        self._last_id = 0
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        with self.process.stdout as stdout:
            for line in stdout:
                self._lines.put(line)
        self._lines.put(None)

    def write(self, line):
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()

    def send(self, method, raw=None, **params):
        """Sends a call and returns its id. The string "RAW" is replaced by the JSON text `raw`."""
        self._last_id += 1
        call = {"jsonrpc": "2.0", "id": self._last_id, "method": method, "params": params}
        line = json.dumps(call)
        self.write(line if raw is None else line.replace('"RAW"', raw))
        return self._last_id

    def cancel(self, call_id):
        self.write(json.dumps({"jsonrpc": "2.0", "method": "cancel", "params": {"id": call_id}}))

    def _receive(self):
        line = self._lines.get(timeout=WATCHDOG_SECONDS)
        assert line is not None, f"the worker exited:\n{self.log()}"
        message = json.loads(line)
        assert message["jsonrpc"] == "2.0"
        if message.get("method") == "chunk":
            assert "id" not in message
            assert message["params"]["id"] not in self._replies
            self.chunks[message["params"]["id"]].append(message["params"]["output"])
            return
        assert ("result" in message) != ("error" in message)
        assert message["id"] not in self._replies
        self._replies[message["id"]] = message

    def reply(self, call_id):
        while call_id not in self._replies:
            self._receive()
        return self._replies.pop(call_id)

    def first_chunk(self, call_id):
        while not self.chunks[call_id]:
            self._receive()
        return self.chunks[call_id][0]

    def call(self, method, **params):
        return self.reply(self.send(method, **params))

    def hello(self, **params):
        defaults = {"protocol": 1, "role": "miner", "subnet": "5f" * 32, "task": "demo"}
        return self.call("hello", **{**defaults, **params})

    def submit(self, input, **params):
        defaults = {"task": "demo", "caller": None, "deadline_ms": 600_000}
        return self.send("forward", input=input, **{**defaults, **params})

    def forward(self, input, **params):
        return self.reply(self.submit(input, **params))

    def output(self, input, **params):
        reply = self.forward(input, **params)
        assert "result" in reply, reply
        return reply["result"]["output"]

    def tasks(self, n, **params):
        return self.call("make_task", **{"seed": SEED, "round": 0, "n": n, **params})

    def score(self, outputs, secret=None, input=None, raw=None):
        responses = [
            {"uid": uid, "hotkey": f"key{uid}", "output": output, "latency_ms": 7}
            for uid, output in enumerate(outputs)
        ]
        return self.call("score", input=input, secret=secret, responses=responses, raw=raw)

    def keep(self, key=0, secret=None, input=None, epoch=1):
        return self.call("keep_task", epoch=epoch, key=key, input=input, secret=secret)

    def begin_turn(self, outputs, task=0, lines=None, **params):
        lines = lines or [json.dumps(output) for output in outputs]
        miner = {"uid": 4, "hotkey": "key4", "latency_ms": 7, "tasks": [task] * len(lines)}
        defaults = {"epoch": 1, "concurrency": 1, "deadline_ms": 600_000}
        call_id = self.send("score_miner", **{**miner, **defaults, **params})
        for line in lines:
            self.write(line)
        return call_id

    def items(self, call_id, count=0):
        """Returns the results that a turn has sent, once there are at least `count`."""
        while len(items := [item for chunk in self.chunks[call_id] for item in chunk]) < count:
            self._receive()
        return items

    def turn(self, outputs, **params):
        """Returns the items of a turn that must finish."""
        call_id = self.begin_turn(outputs, **params)
        reply = self.reply(call_id)
        assert reply.get("result") == {}, (reply, self.log())
        return self.items(call_id)

    def log(self):
        return os.pread(self._stderr.fileno(), 1 << 20, 0).decode(errors="replace")

    def wait_for_log(self, text):
        wait_for(f"{text!r} in the log", lambda: text in self.log(), pause=0.01)

    def finish(self):
        """Closes the worker's input and returns its exit code."""
        self.process.stdin.close()
        return self.process.wait(WATCHDOG_SECONDS)

    def kill(self):
        self.process.kill()
        self.finish()
        self._stderr.close()
