"""Weights, axon addresses and commitments without a chain, with SDK 9 or 10."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import bittensor as bt
import numpy as np
import pytest

from ganglion_bittensor import _reads
from ganglion_bittensor.errors import Rejected, UnsupportedCall
from launcher_support import NETUID, NOWHERE, adapted, succeeded, wallet
from tests.harness.checks import wait_for

SDK_9 = bt.__version__.startswith("9.")
VALIDATOR, MINER, STRANGER = wallet("validator"), wallet("miner"), wallet("stranger")


def test_weights_can_be_set_at_any_rate_and_are_paid(subtensor):
    graph = subtensor.metagraph(NETUID)
    assert asyncio.run(bt.AsyncSubtensor(NOWHERE).set_weights(VALIDATOR, NETUID, [1, 59], [2, 0]))[
        0
    ]
    with ThreadPoolExecutor(2) as pool:
        assert all(pool.map(lambda _: subtensor.set_weights(VALIDATOR, NETUID, [3], [1])[0], "abc"))
    first = subtensor.block
    result = subtensor.set_weights(VALIDATOR, NETUID, graph.uids, np.array([0, 3, 1, 1], "float32"))
    assert subtensor.blocks_since_last_update(NETUID, 0) <= subtensor.block - first + 1
    last = subtensor.block
    assert (result[0], type(result).__name__) == (True, "tuple" if SDK_9 else "ExtrinsicResponse")
    shares = pytest.approx([0, 0.75, 0, 0.25], abs=1e-3)
    wait_for("the pay", lambda: [one.incentive for one in subtensor.neurons_lite(NETUID)] == shares)
    graph.sync(lite=False)
    assert graph.W[0].tolist() == shares
    assert subtensor.weights(NETUID) == [(0, [(1, 65535), (3, 21845)])]
    # The node's repetitions do not count.
    assert first <= graph.last_update[0] <= last + 1


def test_an_extrinsic_expires(subtensor, monkeypatch):
    sent = []
    monkeypatch.setattr(
        type(subtensor.substrate), "submit_extrinsic", lambda _, one, **__: sent.append(one)
    )
    subtensor.set_weights(VALIDATOR, NETUID, [1], [1])
    assert sent[0].value["era"]["period"] == 128


def test_a_bad_vector_names_the_cause(subtensor):
    for uids, values, cause in [
        ([1], [float("nan")], "uid 1 has nan"),
        ([1], [float("inf")], "uid 1 has inf"),
        ([1], [-1], "uid 1 has -1"),
        ([1, 3], [1], "2 uids, but 1 values"),
        ([1, 1], [1, 1], "uid 1 appears twice"),
        ([1.5], [1], "1.5 is not a uid"),
        ([-1], [1], "-1 is not a uid"),
        ([4], [1], "uid 4 is not in the metagraph of 4 uids"),
        (None, [1], "sequences of numbers"),
        ([1], [0], "above 0"),
    ]:
        success, message = subtensor.set_weights(VALIDATOR, NETUID, uids, values)
        assert success is False and cause in message
    with pytest.raises(UnsupportedCall, match=r"Subtensor\.set_weights is not"):
        subtensor.set_weights(VALIDATOR, NETUID + 1, [1], [1])
    if not SDK_9:
        with pytest.raises(Rejected, match="above 0"):
            subtensor.set_weights(VALIDATOR, NETUID, [1], [0], raise_error=True)
        with pytest.raises(UnsupportedCall, match="mechid=1"):
            subtensor.set_weights(VALIDATOR, NETUID, [1], [1], mechid=1)


def test_only_the_linked_wallet_changes_anything(subtensor, capsys):
    for other, hint in ((STRANGER, "run `ganglion link"), (MINER, "belongs to uid 1")):
        assert not succeeded(subtensor.set_weights(other, NETUID, [1], [1]))
        assert not succeeded(subtensor.set_commitment(other, NETUID, "x"))
        assert capsys.readouterr().err.count(hint) == 2


def test_a_miner_without_a_node_publishes_its_axon(net, capsys):
    def serve(ip, port, **options):
        axon = SimpleNamespace(wallet=MINER, external_ip=ip, external_port=port)
        return succeeded(subtensor.serve_axon(netuid=99, axon=axon, **options))

    with adapted(endpoint=net.endpoint("--hotkey=miner")), bt.Subtensor(NOWHERE) as subtensor:
        assert subtensor.is_hotkey_registered(MINER.hotkey.ss58_address)
        assert serve("127.0.0.1", 8091) and serve("127.0.0.1", 8091)
        assert not serve("127.0.0.1", 70_000) and not serve("192.0.2.1", 8091)
        assert "192.0.2.1 is not a loopback address" in capsys.readouterr().err
        with pytest.raises(UnsupportedCall, match="certificate"):
            serve("127.0.0.1", 8091, certificate="x")
        assert subtensor.metagraph(99).addresses[1] == "/ipv4/127.0.0.1:8091"


@pytest.mark.parametrize("value", ["modèle", "0x" + "ab" * 255, ""], ids=len)
def test_a_commitment_is_read_back(subtensor, value):
    hotkey = VALIDATOR.hotkey.ss58_address
    assert succeeded(subtensor.set_commitment(VALIDATOR, NETUID, value))
    assert [subtensor.get_commitment(NETUID, uid) for uid in (0, 2, 9)] == [value, "", ""]
    assert subtensor.get_all_commitments(NETUID) == ({hotkey: value} if value else {})
    if value and not SDK_9:
        assert subtensor.get_metagraph_info(NETUID).commitments == ((hotkey, value),)
        [field] = subtensor.get_commitment_metadata(NETUID, hotkey)["info"]["fields"]
        assert list(field.values()) == [f"0x{value.encode().hex()}"]


def test_a_hash_does_not_keep_commitments_from_being_read(subtensor):
    params = {"netuid": NETUID, "info": {"fields": [[{"Sha256": b"\xff" * 32}]]}}
    call = subtensor.substrate.compose_call("Commitments", "set_commitment", params)
    assert subtensor.sign_and_send_extrinsic(call, VALIDATOR, sign_with="hotkey")[0]
    assert subtensor.get_all_commitments(NETUID) == {VALIDATOR.hotkey.ss58_address: ""}
    assert subtensor.get_commitment(NETUID, 0) == ""


def test_every_kind_of_field_decodes():
    for field, text in [
        (({"Raw2": ((0xFF, 0x61),)},), "a"),
        (({"ResetBondsFlag": ()},), ""),
        ({"Raw2": "0xff61"}, "a"),
        ({"Raw0": []}, ""),
        ("ResetBondsFlag", ""),
    ]:
        assert _reads._decode({"info": {"fields": [field]}}) == text


def test_an_invalid_commitment_is_not_sent(subtensor, capsys):
    for value in ("é" * 257, "a\0b", "\ud800"):
        assert not succeeded(subtensor.set_commitment(VALIDATOR, NETUID, value))
        assert "invalid commitment" in capsys.readouterr().err
