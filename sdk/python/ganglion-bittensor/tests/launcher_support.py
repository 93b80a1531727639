"""A mock node, a mock `ganglion` executable, and a way to adapt the SDK for one test."""

import contextlib
import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace
from urllib.parse import parse_qs, urlsplit

import async_substrate_interface as substrate
import bittensor as bt
from bittensor.core.metagraph import AsyncMetagraph
from bittensor.utils import networking

from ganglion_bittensor import _adapt, _calls, _node
from ganglion_bittensor._settings import Settings

SDK_9 = bt.__version__.startswith("9.")
TOKEN = "test-token"
PARAMETERS = {
    "kappa": 32767,
    "yuma3_enabled": 1,
    "liquid_alpha_enabled": 0,
    "alpha_low": 45875,
    "alpha_high": 58982,
    "alpha_sigmoid_steepness": 1000,
    "bonds_moving_avg": 900000,
    "activity_cutoff": 14,
    "max_validators": 64,
    "max_allowed_uids": 256,
    "min_allowed_weights": 2,
    "max_weights_limit": 65535,
    "commit_reveal_weights_enabled": 1,
    "registration_allowed": 1,
    "min_difficulty": 10000000,
    "max_difficulty": str(1 << 62),
    "weights_rate_limit": 1,
    "immunity_period": 14,
    "min_burn": 500000,
    "max_burn": 100000000000,
}


def wallet(name):
    key = bt.Keypair.create_from_seed(name.encode().ljust(32, b"-").hex())
    return SimpleNamespace(name=name, hotkey_str="default", hotkey=key, coldkeypub=key)


VALIDATOR, MINER, STRANGER = wallet("validator"), wallet("miner"), wallet("stranger")


def row(uid, **fields):
    zeros = "stake_rao delegated_rao paid_rao incentive consensus dividends validator_trust"
    return {
        **dict.fromkeys([*zeros.split(), "last_update", "registered_at"], 0),
        **{"uid": uid, "hotkey": f"key-{uid}", "coldkey": f"cold-{uid}"},
        **{"active": True, "permit": False, **fields},
    }


class MockNode:
    """Uid 0 validates, uid 1 mines, uid 2 is vacant, and uid 3 has no link."""

    def __init__(self):
        self.epoch, self.epoch_ms, self.deadline_in_ms = 5, 10_000, 7_500
        self.key = "key-0"
        self.rows = [
            row(0, permit=True, stake_rao=str(10**16), dividends=65535, last_update=5),
            row(1, incentive=49151, paid_rao=3 * 10**9, registered_at=2),
            row(3, incentive=16384),
        ]
        self.links = {0: VALIDATOR.hotkey.ss58_address, 1: MINER.hotkey.ss58_address}
        self.records, self.posted, self.dropped = {}, [], []
        self.registry = None
        self.refusals = []
        """(status, message) for the next requests."""
        self.refuse_weights = None
        self.on_status = lambda: None

    def answer(self, method, url, token, body):
        path, query = urlsplit(url).path, parse_qs(urlsplit(url).query)
        if self.refusals:
            return self.refusals.pop(0)
        if method == "POST":
            if path != "/v1/weights" or token != f"Bearer {TOKEN}":
                return 401, "invalid token"
            if self.refuse_weights:
                return self.refuse_weights
            self.posted.append(json.loads(body))
            return 200, {"from_epoch": self.epoch + 1, "entries": [{}], "dropped": self.dropped}
        if path == "/v1/status":
            self.on_status()
            times = {"epoch_ms": self.epoch_ms, "deadline_in_ms": self.deadline_in_ms}
            return 200, {"name": "demo", "hotkey": self.key, "epoch": self.epoch, **times}
        if path == "/v1/metagraph":
            links = [{"uid": uid, "hotkey": hotkey} for uid, hotkey in self.links.items()]
            return 200, {"epoch": self.epoch, "rows": self.rows, "links": links}
        if path == "/v1/records":
            return 200, self.page(int(query["from"][0]))
        if path == "/v1/parameters":
            return 200, {"parameters": [{"name": k, "value": v} for k, v in PARAMETERS.items()]}
        if path == f"/v1/epochs/{self.epoch}":
            return 200, {"weights": [{"uid": 0, "weights": [[1, 60000], [3, 20000], [9, 0]]}]}
        if path == "/v1/registry" and self.registry:
            return 200, self.registry
        return 404, "not found"

    def page(self, start):
        records = [
            {"uid": uid, "hotkey": f"key-{uid}", "name": name, "value": value, "epoch": 4}
            for (uid, name), value in self.records.items()
            if start <= uid < start + 2
        ]
        return {"records": records, "next": 2 if start == 0 else None}


@contextlib.contextmanager
def serving(directory):
    node = MockNode()

    class Handler(BaseHTTPRequestHandler):
        def respond(self):
            body = self.rfile.read(int(self.headers.get("content-length", 0)))
            status, value = node.answer(
                self.command, self.path, self.headers["authorization"], body
            )
            data = json.dumps(value if status == 200 else {"message": value}).encode()
            self.send_response(status)
            self.end_headers()
            self.wfile.write(data)

        do_GET = do_POST = respond

        def log_message(self, *_):
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
    node.url = f"http://127.0.0.1:{server.server_port}"
    node.token_file = directory / "api.token"
    node.token_file.write_text(TOKEN)
    node.binary = Executable(directory)

    def stop():
        server.shutdown()
        server.server_close()

    node.stop = stop
    try:
        yield node
    finally:
        stop()


class Executable:
    """Records its arguments, and prints `output`, or `error` as the real one does."""

    def __init__(self, directory):
        self.path = directory / "ganglion"
        self.output, self.error = directory / "output", directory / "error"
        self._calls = directory / "calls"
        self._calls.touch()
        self.output.write_text("{}")
        self.path.write_text(
            f"""#!/bin/sh
cd '{directory}'
{{ printf '%s\\0' "$@"; printf '\\1'; }} >>calls
if [ -e error ]; then cat error >&2; exit 1; fi
cat output
"""
        )
        self.path.chmod(0o755)

    @property
    def calls(self):
        return [call.split("\0")[:-1] for call in self._calls.read_text().split("\1")[:-1]]


@contextlib.contextmanager
def adapted(node, monkeypatch, patience=0.0, **changes):
    """Adapts the SDK as the launcher does, and restores it for the other tests."""
    monkeypatch.setattr(_calls, "SYNC_SECONDS", 0)
    monkeypatch.setattr(_node, "_RETRY_SECONDS", 0)
    monkeypatch.setattr(_adapt, "Node", lambda settings: _node.Node(settings, patience))
    monkeypatch.setattr(networking, "get_external_ip", None)
    classes = [bt.Subtensor, bt.AsyncSubtensor, bt.Metagraph, AsyncMetagraph, bt.Axon]
    classes += [substrate.SubstrateInterface, substrate.AsyncSubstrateInterface]
    before = {cls: dict(vars(cls)) for cls in classes}
    usual = {"token_file": str(node.token_file), "binary": str(node.binary.path), "loopback": True}
    _adapt.adapt(Settings(node.url, **{**usual, "key": node.key, **changes}).encode())
    try:
        yield
    finally:
        for cls, members in before.items():
            for name, member in members.items():
                if vars(cls)[name] is not member:
                    setattr(cls, name, member)


def succeeded(result):
    """Reads the result of an extrinsic of either version."""
    return result if isinstance(result, bool) else result[0]
