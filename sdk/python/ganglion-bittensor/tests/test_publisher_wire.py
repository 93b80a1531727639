"""The SDK over a WebSocket, with all values encoded by the metadata of subtensor's spec 461.

No runtime executes here. This checks what a scripted substrate interface cannot: that the
names, types and shapes which the publisher relies on are those of a current chain.
With SDK 11, the server's codec needs `pip install async-substrate-interface`.
"""

import contextlib
import gzip
import itertools
import json
import threading
from pathlib import Path

import pytest
from async_substrate_interface.utils.hasher import xxh128
from scalecodec import ScaleBytes
from scalecodec.base import RuntimeConfigurationObject
from scalecodec.type_registry import load_type_registry_preset
from websockets.sync.server import serve

from publisher_support import GENESIS, NETUID, SDK_9, Scenario, change

METADATA = Path(__file__).parents[4] / "chain/tests/golden/subtensor-461-metadata.scale.gz"


class Wire:
    """Serves a `ScriptedChain` over JSON-RPC. It stores every vector and refuses every commit."""

    def __init__(self, chain):
        self.chain = chain
        self.calls = []
        self.extrinsic = None
        # No hash repeats, because the SDK reloads all types whenever it recognises one.
        self.hashes = (f"0x{number:064x}" for number in itertools.count(1))
        self.raw = gzip.decompress(METADATA.read_bytes())
        self.codec = RuntimeConfigurationObject(ss58_format=42)
        self.codec.update_type_registry(load_type_registry_preset("core"))
        self.metadata = self.codec.create_scale_object("MetadataVersioned", ScaleBytes(self.raw))
        v15 = self.metadata.decode()[1]["V15"]
        self.codec.add_portable_registry(self.metadata)
        self.types = {entry["id"]: entry["type"] for entry in v15["types"]["types"]}
        self.pallets = {pallet["name"]: pallet for pallet in v15["pallets"]}
        self.outputs = {
            f"{api['name']}_{method['name']}": method["output"]
            for api in v15["apis"]
            for method in api["methods"]
        }

    def encode(self, kind, value):
        name = kind if isinstance(kind, str) else f"scale_info::{kind}"
        return self.codec.create_scale_object(name).encode(value).to_hex()

    def state_call(self, name, *_):
        if name == "Metadata_metadata_at_version":
            return "0x01" + self.encode("Compact<u32>", len(self.raw))[2:] + self.raw.hex()
        if name == "SubnetInfoRuntimeApi_get_subnet_hyperparams_v3":
            period = {"name": "commit_reveal_period", "value": {"U64": 1}}
            return self.encode(self.outputs[name], [period])
        if name == "SubnetInfoRuntimeApi_get_metagraph":
            kind, zeros = f"scale_info::{self.outputs[name]}", ScaleBytes("0x01" + "00" * 999)
            empty = self.codec.create_scale_object(kind, zeros).decode(check_remaining=False)
            assert set(self.chain.metagraph()) <= set(empty)
            return self.encode(kind, empty | self.chain.metagraph())
        assert name == "SubnetInfoRuntimeApi_get_selective_mechagraph"
        inner = self.types[self.types[self.outputs[name]]["params"][0]["type"]]
        fields = [field["name"] for field in inner["def"]["composite"]["fields"]]
        metagraph = self.chain.metagraph()
        assert set(metagraph) <= set(fields)
        return self.encode(self.outputs[name], {field: metagraph[field] for field in fields})

    def state_getStorageAt(self, key, *_):
        if key[2:66] == (xxh128(b"System") + xxh128(b"Events")).hex():
            return self.events()
        for entry in self.pallets["SubtensorModule"]["storage"]["entries"]:
            if key[34:66] == xxh128(entry["name"].encode()).hex():
                kind = entry["type"]["Map"]["value"]
                if entry["name"] == "Weights":
                    assert key[66:] == "07000100"  # The netuid, and the validator's uid.
                    return self.encode(kind, self.chain.row)
                return self.encode(kind, self.chain.storage()[entry["name"]])
        raise KeyError(key)

    def events(self):
        # One record of extrinsic 0, from the pallet System, with an empty weight and no topics.
        event = "0000"
        if self.chain.commit_reveal:
            pallet = self.pallets["SubtensorModule"]
            errors = self.types[pallet["error"]["ty"]]["def"]["variant"]["variants"]
            [index] = [e["index"] for e in errors if e["name"] == "TooManyUnrevealedCommits"]
            event = f"000103{pallet['index']:02x}{index:02x}000000"
        return f"0x04{'00' * 5}{event}{'00' * 5}"

    def author_submitAndWatchExtrinsic(self, extrinsic):
        self.extrinsic = extrinsic
        data = ScaleBytes(extrinsic)
        call = self.codec.create_scale_object("Extrinsic", data, metadata=self.metadata).decode()
        assert call["nonce"] == 0, "the nonce must be the chain's, and not a count of own calls"
        args = {arg["name"]: arg["value"] for arg in call["call"]["call_args"]}
        self.calls.append((call["call"]["call_function"], args))
        if "dests" in args:
            self.chain.row = list(zip(args["dests"], args["weights"], strict=True))
        return "subscription"

    def answer(self, method, params):
        head = next(self.hashes)
        header = {"parentHash": head, "number": hex(self.chain.block), "digest": {"logs": []}}
        constants = {
            "rpc_methods": {"methods": ["account_nextIndex", "state_getStorageAt"]},
            "chain_getHead": head,
            "chain_getFinalizedHead": head,
            "chain_getBlockHash": "0x" + GENESIS if params == [0] else head,
            "chain_getHeader": header,
            "chain_getBlock": {"block": {"header": header, "extrinsics": [self.extrinsic]}},
            "state_getRuntimeVersion": {"specVersion": 461, "transactionVersion": 1},
            "account_nextIndex": 0,
            "author_unwatchExtrinsic": True,
        }
        return constants[method] if method in constants else getattr(self, method)(*params)

    def handle(self, socket):
        for message in socket:
            request = json.loads(message)
            try:
                result = self.answer(request["method"], request["params"])
            except Exception as error:
                socket.send(json.dumps({"id": request["id"], "error": {"message": repr(error)}}))
                continue
            socket.send(json.dumps({"id": request["id"], "result": result}))
            if result == "subscription":
                update = {"subscription": result, "result": {"inBlock": next(self.hashes)}}
                socket.send(json.dumps({"params": update}))


@pytest.fixture
def s(tmp_path, capsys, monkeypatch):
    monkeypatch.setenv("BITTENSOR_RUNTIME_CACHE_DIR", str(tmp_path / "cache"))
    scenario = Scenario(tmp_path, capsys)
    yield scenario
    scenario.node.stop()


@contextlib.contextmanager
def served(wire):
    with serve(wire.handle, "127.0.0.1", 0) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"ws://127.0.0.1:{server.socket.getsockname()[1]}"


@pytest.mark.skipif(SDK_9, reason="SDK 9 predates this runtime")
def test_sets_and_commits_in_the_encoding_of_a_current_runtime(s):
    s.chain.min_weights, s.chain.version_key = 4, 1020
    wire = Wire(s.chain)
    with served(wire) as rpc:
        assert s.run(rpc=rpc, polls=2, at={1: change(s.chain, commit_reveal=True)}) == 0

    assert s.codes() == ["TooManyUnrevealedCommits"], s.output
    assert len(s.named("confirmed")) == 1
    (set_call, set_args), (commit_call, commit_args) = wire.calls
    assert (set_call, commit_call) == (
        "set_mechanism_weights",
        "commit_timelocked_mechanism_weights",
    )
    assert set_args == {
        "netuid": NETUID,
        "mecid": 0,
        "dests": [0, 1, 2, 3],
        "weights": [18724, 0, 65535, 9362],
        "version_key": 1020,
    }
    assert (commit_args["netuid"], commit_args["commit_reveal_version"]) == (NETUID, 4)
