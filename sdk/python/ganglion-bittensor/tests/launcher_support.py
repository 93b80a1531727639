"""A small testnet, a mock node for a subnet beside a chain, and a way to adapt the SDK."""

import contextlib
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace

from ganglion_bittensor import _adapt
from ganglion_bittensor._settings import Settings
from tests.harness.api import in_thread
from tests.harness.testnet import Testnet

PACKAGE = Path(__file__).resolve().parents[1]
RUN = [sys.executable, "-m", "ganglion_bittensor", "run"]
NETUID, TEMPO = 7, 20
# A client that nothing redirects finds this port closed.
NOWHERE = "ws://127.0.0.1:1"
TOKEN = "test-token"
TESTNET = """
testnet = { epoch_length = "2s" }
weights = { external = true }
links = { enabled = true }
records = { per_uid = 4 }
node = [
    { name = "validator", role = "validator", stake = 1000 },
    { name = "miner", role = "miner", behaviour = "offline" },
    { name = "gone", role = "miner", behaviour = "offline" },
    { name = "unlinked", role = "miner", behaviour = "offline" },
]
"""


class Net(Testnet):
    """Uid 0 validates, uid 1 mines without a node, uid 2 is vacant, and uid 3 has no link."""

    def prepare(self):
        self.node = [f"--home={self.home}", "--node=validator"]
        validator = self.nodes["validator"]
        self.wait_for_epoch(1)
        changes = [["deregister", "--hotkey=gone"]]
        for name in ("validator", "miner"):
            file = self.directory / name / "hotkeys/default"
            file.parent.mkdir(parents=True)
            file.touch(0o600)
            file.write_text(json.dumps({"secretSeed": f"0x{seed(name)}"}))
            path = f"--wallet-path={self.directory}"
            changes.append(["link", f"--hotkey={name}", f"--wallet={name}", path])
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda words: validator.cli(*words), changes))
        self.url = self.endpoint()

    def endpoint(self, *options):
        return self.nodes["validator"].subtensor(f"--tempo={TEMPO}", *options)

    def get(self, path):
        return self.nodes["validator"].get(path)


def seed(name):
    return name.encode().ljust(32, b"-").hex()


def wallet(name):
    from bittensor import Keypair

    key = Keypair.create_from_seed(seed(name))
    return SimpleNamespace(name=name, hotkey_str="default", hotkey=key, coldkeypub=key)


class MockNode:
    """A real node with `[registry]` would need a chain."""

    def __init__(self):
        self.key, self.links = "key-0", {0: "wallet-0"}
        self.posted, self.dropped, self.registry = [], [], {"netuid": NETUID}
        self.refusals = []
        """(status, message) for the next requests."""

    def answer(self, method, path, token, body):
        if self.refusals:
            return self.refusals.pop(0)
        if path == "/v1/weights" and token != f"Bearer {TOKEN}":
            return 401, "invalid token"
        if path == "/v1/weights" and method == "GET":
            return 200, {"entries": [{}]}
        if path == "/v1/weights":
            self.posted.append(json.loads(body))
            return 200, {"from_epoch": 6, "entries": [{}], "dropped": self.dropped}
        if path == "/v1/status":
            return 200, {"name": "demo", "hotkey": self.key}
        if path == "/v1/metagraph":
            rows = [{"uid": uid, "hotkey": f"key-{uid}"} for uid in (0, 1, 3)]
            links = [{"uid": uid, "hotkey": hotkey} for uid, hotkey in self.links.items()]
            return 200, {"rows": rows, "links": links}
        if path == "/v1/registry" and self.registry:
            return 200, self.registry
        return 404, "not found"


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

    node.token_file = directory / "api.token"
    node.token_file.write_text(TOKEN)
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(in_thread(ThreadingHTTPServer(("127.0.0.1", 0), Handler)))
        node.url, node.stop = f"http://127.0.0.1:{server.server_port}", stack.close
        yield node


@contextlib.contextmanager
def adapted(**settings):
    """Adapts SDK 9 or 10 as the import hook does, and restores it for the other tests."""
    import async_substrate_interface as substrate
    import bittensor as bt

    from ganglion_bittensor import _reads

    owners = [bt.Subtensor, bt.AsyncSubtensor, bt.Metagraph, _reads.AsyncMetagraph, bt.Axon]
    owners += [substrate.SubstrateInterface, substrate.AsyncSubstrateInterface]
    owners += [substrate.async_substrate.Websocket, bt.utils.networking, _reads]
    owners += [_reads.subtensor, _reads.async_subtensor]
    before = {owner: dict(vars(owner)) for owner in owners}
    _reads.SYNC_SECONDS = 0
    for module in (substrate, bt):
        _adapt.adapt(module, Settings(loopback=True, **settings).encode())
    try:
        yield
    finally:
        for owner, members in before.items():
            for name, member in list(vars(owner).items()):
                if name not in members:
                    delattr(owner, name)
                elif member is not members[name]:
                    setattr(owner, name, members[name])


def succeeded(result):
    """Reads the result of an extrinsic of either version."""
    return result if isinstance(result, bool) else result[0]
