"""Weights, axon addresses and commitments without a chain."""

import asyncio
import json
from types import SimpleNamespace

import bittensor as bt
import numpy as np
import pytest

from ganglion_bittensor.errors import Rejected
from launcher_support import MINER, SDK_9, STRANGER, VALIDATOR, adapted, serving, succeeded


@pytest.fixture
def node(tmp_path, monkeypatch):
    with serving(tmp_path) as node, adapted(node, monkeypatch):
        yield node


def test_weights_are_tied_to_the_metagraph_that_was_read(node, capsys):
    subtensor = bt.Subtensor()
    graph = subtensor.metagraph(1)
    node.epoch = 9
    node.dropped = [{"uid": uid, "reason": "changed hands"} for uid in (0, 2, 3)]
    assert subtensor.is_hotkey_registered(VALIDATOR.hotkey.ss58_address, 1)
    result = subtensor.set_weights(VALIDATOR, 1, graph.uids, np.array([1, 3, 0, 1], np.float32))
    success, message = result
    assert success is True and "from epoch 10" in message
    assert type(result).__name__ == ("tuple" if SDK_9 else "ExtrinsicResponse")
    assert node.posted == [{"uids": [0, 1, 2, 3], "values": [1, 3, 0, 1], "epoch": 5}]
    assert capsys.readouterr().err.splitlines() == [
        "ganglion-bittensor: set_weights: dropped the weight of uid 3: changed hands"
    ]
    graph.sync()
    assert asyncio.run(bt.AsyncSubtensor().set_weights(VALIDATOR, 1, [1, 59], [2, 0]))[0]
    assert node.posted[1] == {"uids": [1], "values": [2], "epoch": 9}


def test_last_update_is_the_neurons_own_and_not_the_nodes_repetition(node):
    subtensor = bt.Subtensor()
    assert subtensor.blocks_since_last_update(1, 0) == 90
    subtensor.set_weights(VALIDATOR, 1, [1], [1])
    node.epoch = node.rows[0]["last_update"] = 8
    assert subtensor.metagraph(1).last_update[0] == 5 * 360 + 90
    assert subtensor.blocks_since_last_update(1, 0) == 3 * 360


@pytest.mark.parametrize(
    ("uids", "values", "cause"),
    [
        ([1], [float("nan")], "uid 1 has nan"),
        ([1], [float("inf")], "uid 1 has inf"),
        ([1], [-1], "uid 1 has -1"),
        ([1, 3], [1], "2 uids, but 1 values"),
        ([1, 1], [1, 1], "uid 1 appears twice"),
        ([1.5], [1], "1.5 is not a uid"),
        ([-1], [1], "-1 is not a uid"),
        ([4], [1], "uid 4 is not in the metagraph of 4 uids"),
        (None, [1], "sequences of numbers"),
    ],
)
def test_a_bad_vector_names_the_cause_and_sends_nothing(node, uids, values, cause):
    success, message = bt.Subtensor().set_weights(VALIDATOR, 1, uids, values)
    assert success is False and cause in message
    assert node.posted == []


def test_the_nodes_refusal_is_passed_on(node):
    subtensor = bt.Subtensor()
    node.refuse_weights = (400, "too few entries")
    assert tuple(subtensor.set_weights(VALIDATOR, 1, [1], [1])) == (False, "too few entries")
    assert subtensor.blocks_since_last_update(1, 0) == 90
    if not SDK_9:
        with pytest.raises(Rejected, match="too few entries"):
            subtensor.set_weights(VALIDATOR, 1, [1], [1], raise_error=True)
    node.token_file.unlink()
    assert "cannot read the node's API token" in subtensor.set_weights(VALIDATOR, 1, [1], [1])[1]
    node.stop()
    assert "cannot reach the node" in subtensor.set_weights(VALIDATOR, 1, [1], [1])[1]


@pytest.mark.parametrize(
    ("wallet", "hint"),
    [
        (STRANGER, "`ganglion link --wallet stranger --wallet-hotkey default`"),
        (MINER, "is linked to the key key-1 of uid 1, not to key-0"),
    ],
)
def test_only_the_linked_wallet_changes_anything(node, capsys, wallet, hint):
    assert not succeeded(bt.Subtensor().set_weights(wallet, 1, [1], [1]))
    assert not succeeded(bt.Subtensor().set_commitment(wallet, 1, "x"))
    assert capsys.readouterr().err.count(hint) == 2
    assert node.posted == node.binary.calls == []


def test_an_axon_is_published_once(node):
    subtensor = bt.Subtensor()
    axon = SimpleNamespace(wallet=VALIDATOR, external_ip="127.0.0.1", external_port=8091)
    result = subtensor.serve_axon(netuid=1, axon=axon)
    assert result is True if SDK_9 else result.success
    [[*words, value]] = node.binary.calls
    api = [f"--api={node.url}", f"--api-token-file={node.token_file}"]
    assert words == ["--json", "record", "set", *api, "--", "axon"]
    assert succeeded(subtensor.serve_axon(1, axon))
    node.epoch, node.records = 20, {(0, "axon"): value}
    assert subtensor.metagraph(1).addresses[0] == "/ipv4/127.0.0.1:8091"
    assert succeeded(subtensor.serve_axon(1, axon))
    axon.external_port = 70_000
    assert not succeeded(subtensor.serve_axon(1, axon))
    assert len(node.binary.calls) == 1


def test_a_commitment_changes_once_per_epoch(node, capsys):
    def commit(value):
        return succeeded(bt.Subtensor().set_commitment(VALIDATOR, 1, value))

    node.epoch_ms, node.records = 3_600_000, {(0, "commitment"): "old"}
    assert commit("--new")
    assert node.binary.calls[0][-4:] == ["--no-wait", "--", "commitment", "--new"]
    assert not commit("old")
    assert "only once per epoch" in capsys.readouterr().err
    node.epoch = 7  # The operation was lost.
    assert commit("--new")
    node.epoch, node.records = 8, {(0, "commitment"): "--new"}
    assert commit("")
    assert [call[2] for call in node.binary.calls] == ["set", "set", "delete"]


@pytest.mark.parametrize("value", ["é" * 257, "a\0b", "\ud800"])
def test_an_invalid_commitment_is_not_sent(node, capsys, value):
    assert not succeeded(bt.Subtensor().set_commitment(VALIDATOR, 1, value))
    assert "invalid commitment" in capsys.readouterr().err
    assert node.binary.calls == []


def test_a_miner_without_a_node_signs_with_its_own_key(tmp_path, monkeypatch, capsys):
    with serving(tmp_path) as node, adapted(node, monkeypatch, key="key-1", signer="m1"):
        error = {"message": "the subnet has no records", "cure": "Revise records.per_uid."}
        node.binary.error.write_text(json.dumps({"errors": [error]}))
        assert not succeeded(bt.Subtensor().set_commitment(MINER, 1, "x"))
        assert "has no records. Revise records.per_uid." in capsys.readouterr().err
        node.binary.error.unlink()
        assert succeeded(bt.Subtensor().set_commitment(MINER, 1, "x"))
        assert ["--hotkey=m1" in call for call in node.binary.calls] == [True, True]
