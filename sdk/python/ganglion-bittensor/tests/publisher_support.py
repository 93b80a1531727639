"""A scripted chain below the official SDK, a mock node, and a clock that drives both."""

import contextlib
import json
import signal
import threading
from collections import defaultdict
from dataclasses import dataclass
from functools import partial
from http.server import BaseHTTPRequestHandler, HTTPServer
from types import SimpleNamespace

import bittensor

from ganglion_bittensor import publisher
from ganglion_bittensor.publisher.loop import Clock

SDK_9 = bittensor.__version__.startswith("9.")
SDK_11 = bittensor.__version__.startswith("11.")
if SDK_11:
    from bittensor._transport.contract import InclusionReport
    from bittensor._transport.errors import SubstrateRequestException
    from bittensor.keyfiles import Keyfile, Keypair
else:
    from async_substrate_interface.errors import SubstrateRequestException
    from bittensor_wallet import Keyfile, Keypair

# Warnings that come once in most runs. `Scenario.notices` has them in place of `events`.
NOTICES = ("burn-cost", "old-sdk")
NETUID = 7
GENESIS = "ab" * 32
RPC = "ws://127.0.0.1:9"
KEYS = {
    name: Keypair.create_from_uri(f"//{name}")
    for name in ("owner", "validator", "a", "b", "c", "d", "newcomer", "cold", "owner-cold")
}
ADDRESS = {name: key.ss58_address for name, key in KEYS.items()}


@dataclass
class Stored:
    value: object


class ScriptedChain:
    """Stands in for `SubstrateInterface`, with subtensor's rules for weights and reveals."""

    def __init__(self):
        self.genesis = "0x" + GENESIS
        self.exists = True
        self.block = 1000
        self.names = ["owner", "validator", "a", "b", "c", "d"]
        self.owned = {"owner"}
        self.permit = True
        self.last_update = 0
        self.row = []
        self.tempo = 40
        self.rate_limit = 10
        self.version_key = 0
        self.min_weights = 1
        self.max_weight = 65535
        self.commit_reveal = False
        self.reveal_period = 1
        #: None for a runtime without this setting.
        self.commit_limit = None
        #: Raised by every connection and read.
        self.outage = None
        #: Error names, pool error numbers or exceptions with which the next calls fail.
        self.refusals = []
        self.drops_reveals = False
        self.on_read = self.after_call = lambda: None
        self.connections = 0
        self.open = False
        #: The block and the payload of each submitted call.
        self.calls = []
        self.payloads = {}
        self._commits = []

    def advance(self, blocks):
        for _ in range(blocks):
            self.block += 1
            while self._commits and self._commits[0][0] + self.reveal_period <= self._epoch():
                payload = self._commits.pop(0)[1]
                if not self.drops_reveals and self._check(payload) is None:
                    self.row = list(zip(payload["uids"], payload["weights"], strict=True))

    def _epoch(self):
        return self.block // (self.tempo + 1)

    def _check(self, payload):
        if payload["version_key"] < self.version_key:
            return "IncorrectWeightVersionKey"
        if len(payload["uids"]) < min(self.min_weights, len(self.names)):
            return "WeightVecLengthIsLow"
        return None

    def _dispatch(self, function, payload):
        commits = function.startswith("commit")
        if commits != self.commit_reveal:
            return "CommitRevealDisabled" if commits else "CommitRevealEnabled"
        if self.last_update and self.block - self.last_update < self.rate_limit:
            return "CommittingWeightsTooFast" if commits else "SettingWeightsTooFast"
        if commits:
            if sum(epoch == self._epoch() for epoch, _ in self._commits) >= (
                self.commit_limit or 10
            ):
                return "TooManyUnrevealedCommits"
            self._commits.append((self._epoch(), payload))
        elif error := self._check(payload):
            return error
        else:
            self.row = list(zip(payload["uids"], payload["weights"], strict=True))
        self.last_update = self.block
        return None

    def _reachable(self):
        if self.outage:
            raise self.outage

    def metagraph(self):
        def account(name):
            return (tuple(KEYS[name].public_key),) if SDK_9 else ADDRESS[name]

        # The SDK reads about 70 fields, and accepts None for those that are not listed.
        return defaultdict(
            lambda: None,
            netuid=NETUID,
            block=self.block,
            owner_hotkey=account("owner"),
            owner_coldkey=account("owner-cold"),
            hotkeys=[account(name) for name in self.names],
            coldkeys=[account("owner-cold" if n in self.owned else "cold") for n in self.names],
            validator_permit=[self.permit and name == "validator" for name in self.names],
            last_update=[self.last_update if name == "validator" else 0 for name in self.names],
            tempo=self.tempo,
            weights_rate_limit=self.rate_limit,
            weights_version=self.version_key,
            min_allowed_weights=self.min_weights,
            max_weights_limit=self.max_weight,
            commit_reveal_weights_enabled=self.commit_reveal,
            commit_reveal_period=self.reveal_period,
        )

    def storage(self):
        since = self.block % (self.tempo + 1)
        return {
            "NetworksAdded": True,
            "Tempo": self.tempo,
            "LastEpochBlock": self.block - since,
            "BlocksSinceLastStep": since,
            "PendingEpochAt": 0,
            "SubnetEpochIndex": self._epoch(),
        }

    # The methods below are those of `SubstrateInterface` that the SDK calls.

    def connect(self, url, **_):
        self.connections += 1
        assert url.startswith("ws://") and "127.0.0.1" in url
        self._reachable()
        self.open = True
        return self

    def close(self):
        self.open = False

    def get_block_hash(self, block):
        self._reachable()
        return self.genesis if block == 0 else f"0x{block:064x}"

    def get_chain_head(self):
        return self.get_block_hash(self.block)

    def get_block_number(self, _):
        return self.block

    def init_runtime(self, block_hash):
        methods = {"get_selective_mechagraph": None, "get_subnet_hyperparams_v2": None}
        return SimpleNamespace(metadata_v15=True, runtime_api_map={"SubnetInfoRuntimeApi": methods})

    def runtime_call(self, api, method, params, block_hash):
        self._reachable()
        assert params[0] == NETUID
        if "hyperparams" in method:
            value = defaultdict(int, tempo=self.tempo, commit_reveal_period=self.reveal_period)
            value["alpha_sigmoid_steepness"] = {"bits": 0}
        else:
            self.on_read()
            value = self.metagraph() if self.exists else None
        return Stored(value) if SDK_9 else value

    def query(self, module, storage_function, params, block_hash=None):
        self._reachable()
        if storage_function == "Weights":
            assert params == [NETUID, self.names.index("validator")]
            return Stored(self.row)
        if storage_function == "MaxTimelockedCommitsPerHotkey":
            if self.commit_limit is None:
                raise ValueError(f'Storage function "{module}.{storage_function}" not found')
            return Stored(self.commit_limit)
        return Stored(self.storage()[storage_function])

    def get_metadata_call_function(self, module_name, call_function_name, block_hash):
        fields = {
            "set_mechanism_weights": "dests weights version_key",
            "commit_timelocked_mechanism_weights": "commit reveal_round commit_reveal_version",
        }
        names = ["netuid", "mecid", *fields[call_function_name].split()]
        return SimpleNamespace(get_param_info=lambda: dict.fromkeys(names))

    def compose_call(self, call_module, call_function, call_params, block_hash=None):
        assert call_params["netuid"] == NETUID and call_params.get("mecid", 0) == 0
        return call_function, call_params

    def get_account_next_index(self, address):
        return len(self.calls)

    def create_signed_extrinsic(self, call, keypair, era, nonce=None):
        assert keypair.ss58_address == ADDRESS["validator"]
        return call

    def submit_extrinsic(self, extrinsic, wait_for_inclusion, wait_for_finalization):
        assert wait_for_inclusion
        function, params = extrinsic
        if "commit" in params:
            payload = self.payloads[bytes(params["commit"])]
        else:
            payload = {**params, "uids": params["dests"]}
        self.advance(1)
        self.calls.append((self.block, payload))
        error = self.refusals.pop(0) if self.refusals else self._dispatch(function, payload)
        if isinstance(error, int):
            data = f"Custom error: {error}"
            refusal = {"code": 1010, "message": "Invalid Transaction", "data": data}
            response = {"jsonrpc": "2.0", "id": 1, "error": refusal}
            raise SubstrateRequestException(response if SDK_11 else str(response))
        if isinstance(error, Exception):
            raise error
        self.after_call()
        return SimpleNamespace(
            is_success=error is None,
            error_message={"type": "Module", "name": error, "docs": ["Refused."]},
            total_fee_amount=0,
        )


class Transport:
    """Presents a `ScriptedChain` as the asynchronous `SubstrateConnection` of SDK 11."""

    def __init__(self, chain, url, fallback_urls, **_):
        assert not fallback_urls
        self._chain, self._url = chain, url

    async def initialize(self):
        self._chain.connect(self._url)

    async def query(self, *args):
        return self._chain.query(*args).value

    async def submit_extrinsic(self, extrinsic, **waits):
        return InclusionReport("0x", **vars(self._chain.submit_extrinsic(extrinsic, **waits)))

    def clear_nonce_cache_for_account(self, address):
        pass

    # SDK 11.3.11 reserves a nonce before it signs, and releases it if the call is not sent.

    async def reserve_nonces(self, address, count):
        return self._chain.get_account_next_index(address)

    async def sign_without_nonce_tracking(self, call, keypair, nonce, era):
        return self._chain.create_signed_extrinsic(call, keypair, era, nonce)

    def release_nonce_reservation(self, address, first, count):
        pass

    def __getattr__(self, name):
        async def call(*args, **options):
            return getattr(self._chain, name)(*args, **options)

        return call


class MockNode:
    """Serves `/v1/shares`. Epochs last 12 seconds, and stop advancing while `halted`."""

    def __init__(self, now):
        self.epoch, self.time = 50, now
        self.halted = False
        self.shares = {"a": 700_000_000, "b": 100_000_000}
        self.burned = 200_000_000
        self.registry = {"genesis": GENESIS, "netuid": NETUID, "height": 900}
        self.overrides = {}
        #: A status and a body to answer with instead.
        self.failure = None
        node = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                assert self.path == "/v1/shares"
                status, body = node.failure or (200, node.body())
                self.send_response(status)
                self.end_headers()
                self.wfile.write(json.dumps(body).encode())

            def log_message(self, *_):
                pass

        self._server = HTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.005,), daemon=True).start()

    def body(self):
        # These uids are wrong on purpose: only hotkeys may decide.
        rows = [
            {"uid": 100 + index, "hotkey": ADDRESS[name], "share_ppb": ppb}
            for index, (name, ppb) in enumerate(self.shares.items())
        ]
        return {
            "subnet": "cd" * 32,
            "epoch": self.epoch,
            "cut": f"{self.epoch:064x}",
            "time_ms": int(self.time * 1000),
            "epoch_ms": 12_000,
            "registry": self.registry,
            "burn_uid": None,
            "burned_ppb": self.burned,
            "shares": rows,
            "incentives": rows,
            "incentives_burned_ppb": self.burned,
            **self.overrides,
        }

    def stop(self):
        self._server.shutdown()
        self._server.server_close()


class Scenario:
    """Runs the publisher's command in this process. Sleeping advances the chain and the node."""

    def __init__(self, wallets, capsys):
        self.now = 1_800_000_000.0
        self.chain = ScriptedChain()
        self.node = MockNode(self.now)
        self.wallets = wallets
        self.hotkey_file = wallets / "w" / "hotkeys" / "default"
        Keyfile(str(self.hotkey_file)).set_keypair(KEYS["validator"], encrypt=False, overwrite=True)
        self.sleeps = []
        self.events = []
        self.notices = []
        self.output = ""
        self._capsys = capsys

    def run(self, *options, polls=200, at=None, rpc=RPC, as_json=True, node=None):
        """Returns the exit code. Calls `at[n]` in the nth pause, and sends SIGTERM in `polls`."""
        self.sleeps = []

        def sleep(seconds):
            self.sleeps.append(seconds)
            self.now += seconds
            self.chain.advance(int(seconds // 12))
            (at or {}).get(len(self.sleeps), lambda: None)()
            if not self.node.halted:
                self.node.epoch += int(seconds // 12)
                self.node.time = self.now
            if len(self.sleeps) == polls:
                signal.raise_signal(signal.SIGTERM)

        argv = ["--rpc", rpc, "--netuid", str(NETUID), "--interval", "12"]
        argv += node or ["--api", self.node.url]
        argv += ["--wallet", "w", "--wallet-path", str(self.wallets), *options]
        self._capsys.readouterr()
        code = publisher.main(argv + ["--json"] * as_json, Clock(lambda: self.now, sleep))
        captured = self._capsys.readouterr()
        self.output = captured.out + captured.err
        events = [json.loads(line) for line in captured.out.splitlines() if as_json]
        self.events = [event for event in events if event.get("code") not in NOTICES]
        self.notices = [event["code"] for event in events if event.get("code") in NOTICES]
        return code

    def named(self, event):
        return [line for line in self.events if line["event"] == event]

    def codes(self, event="error"):
        return [line["code"] for line in self.named(event)]

    def sent(self):
        """The weights of each submitted call, by uid."""
        return [dict(zip(p["uids"], p["weights"], strict=True)) for _, p in self.chain.calls]


@contextlib.contextmanager
def scripted(wallets, capsys, monkeypatch):
    scenario = Scenario(wallets, capsys)
    chain = scenario.chain
    if SDK_11:
        monkeypatch.setattr("bittensor._substrate.SubstrateConnection", partial(Transport, chain))
    else:
        monkeypatch.setattr("bittensor.core.subtensor.SubstrateInterface", chain.connect)

    # The SDK really encrypts. The chain cannot decrypt without drand, so it is shown the input.
    if SDK_9:
        from bittensor.core.extrinsics import commit_reveal as module
    elif SDK_11:
        import bittensor_core as module
    else:
        from bittensor.core.extrinsics import weights as module
    name = "get_encrypted_commit" if SDK_9 else "get_encrypted_commit_v2"
    encrypt = getattr(module, name)

    def record(**payload):
        commit, reveal_round = encrypt(**payload)
        chain.payloads[bytes(commit)] = payload
        return commit, reveal_round

    monkeypatch.setattr(module, name, record)
    try:
        yield scenario
    finally:
        scenario.node.stop()


def change(target, **fields):
    """A step for `Scenario.run`'s `at`."""
    return lambda: vars(target).update(fields)
