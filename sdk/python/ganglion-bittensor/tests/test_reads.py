"""What a neuron reads without a chain."""

import asyncio
import copy
import inspect
import json
import pickle

import bittensor as bt
import pytest
from bittensor.core.chain_data.utils import decode_metadata

from ganglion_bittensor import _calls, _records, _state
from ganglion_bittensor.errors import NodeError, UnsupportedCall
from launcher_support import MINER, SDK_9, STRANGER, VALIDATOR, adapted, serving

HOTKEYS = [VALIDATOR.hotkey.ss58_address, MINER.hotkey.ss58_address, "0" * 48, "key-3"]


@pytest.fixture
def node(tmp_path, monkeypatch):
    with serving(tmp_path) as node, adapted(node, monkeypatch):
        yield node


def axon(**fields):
    return json.dumps({"ip": "127.0.0.1", "port": 8091, "version": 7} | fields)


def test_the_metagraph_shows_links_vacant_uids_stakes_and_axons(node):
    node.records = {(1, "axon"): axon(), (3, "axon"): axon(ip="::1")}
    graph = bt.Subtensor().metagraph(7)
    assert type(graph) is bt.Metagraph
    assert (graph.netuid, graph.n.item(), graph.block.item()) == (7, 4, 5 * 360 + 90)
    assert graph.hotkeys == HOTKEYS
    assert graph.coldkeys[:2] == ["cold-0", "cold-1"]
    assert graph.S.tolist() == graph.alpha_stake.tolist() == [1e7, 0, 0, 0]
    assert graph.validator_permit.tolist() == [True, False, False, False]
    assert graph.I.tolist() == pytest.approx([0, 0.75, 0, 0.25], abs=1e-4)
    assert graph.E.tolist() == [0, 3, 0, 0]
    assert graph.block_at_registration == [0, 720, 0, 0]
    assert [one.is_serving for one in graph.axons] == [False, True, False, True]
    assert graph.addresses[1::2] == ["/ipv4/127.0.0.1:8091", "/ipv6/::1:8091"]
    assert (graph.name, graph.tempo, graph.hparams.immunity_period) == ("demo", 360, 14 * 360)


def test_a_full_metagraph_has_weights_and_can_be_copied_and_saved(node, tmp_path):
    graph = bt.Metagraph(1, lite=False)
    assert graph.W[0].tolist() == pytest.approx([0, 0.75, 0, 0.25])
    assert copy.deepcopy(graph).axons == pickle.loads(pickle.dumps(graph)).axons == graph.axons
    graph.save([str(tmp_path)])
    assert (tmp_path / "network-ganglion/netuid-1/block-1890.pt").is_file()


def test_sync_follows_the_node(node):
    subtensor = bt.Subtensor(network="finney")
    graph = subtensor.metagraph(1)
    node.epoch, node.rows = 6, node.rows[:2]
    graph.sync(subtensor=subtensor)
    assert graph.hotkeys == HOTKEYS[:2]
    assert graph.subtensor is subtensor


def test_syncs_in_a_loop_are_spaced(node, monkeypatch):
    pauses = []
    monkeypatch.setattr(_calls, "SYNC_SECONDS", 100)
    monkeypatch.setattr(_calls.time, "monotonic", lambda: 1000)
    monkeypatch.setattr(_calls.time, "sleep", pauses.append)
    bt.Metagraph(1).sync()
    assert pauses == [0, 100]


@pytest.mark.parametrize(
    "value",
    [
        *[None, "", "[]", "7", "null", '"x"', "{}", "[" * 512, '{"ip": "127.0.0.1"}'],
        *[axon(ip=ip) for ip in (2130706433, "localhost", "::1%\x1b[2J", "192.0.2.1", "0.0.0.0")],
        *[axon(port=port) for port in (0, 65536, "80", True, 80.5, float("nan"))],
        *[axon(version=version) for version in (-1, 1 << 64, "1", None)],
    ],
)
def test_an_invalid_axon_record_means_not_serving(node, value):
    node.records = {(1, "axon"): value, (3, "axon"): axon()}
    assert [one.is_serving for one in bt.Metagraph(1).axons] == [False, False, False, True]


@pytest.mark.parametrize(
    "ip", ["127.0.0.1", "::1", "::ffff:127.0.0.1", "::", "fe80::1", "224.0.0.1"]
)
def test_outside_a_testnet_an_axon_cannot_be_on_the_validators_machine(ip):
    with pytest.raises(ValueError, match="address"):
        _records.endpoint(ip, 8091, 0, loopback=False)
    assert _records.endpoint("192.0.2.1", 8091, 0, loopback=False).ip_type == 4


def test_registration_is_by_the_linked_address(node):
    subtensor, miner = bt.Subtensor(), MINER.hotkey.ss58_address
    assert subtensor.is_hotkey_registered(netuid=1, hotkey_ss58=miner)
    assert subtensor.is_hotkey_registered(miner)
    assert subtensor.get_uid_for_hotkey_on_subnet(miner, 1) == 1
    assert subtensor.get_neuron_for_pubkey_and_subnet(miner, 1).uid == 1
    assert subtensor.get_hotkey_owner(miner) == "cold-1"
    assert subtensor.get_stake_for_hotkey(HOTKEYS[0], 1).rao == 10**16
    for other in (STRANGER.hotkey.ss58_address, "key-1", HOTKEYS[2]):
        assert not subtensor.is_hotkey_registered_on_subnet(other, 1)
        assert subtensor.get_uid_for_hotkey_on_subnet(other, 1) is None
    assert [one.is_null for one in subtensor.neurons(1)] == [False, False, True, False]
    assert subtensor.neuron_for_uid(2, 1).is_null
    assert subtensor.weights(1) == [(0, [(1, 60000), (3, 20000)])]


def test_hyperparameters_are_in_blocks(node):
    subtensor = bt.Subtensor()
    assert (subtensor.tempo(1), subtensor.weights_rate_limit(1)) == (360, 360)
    assert (subtensor.min_allowed_weights(1), subtensor.max_weight_limit(1)) == (2, 1.0)
    assert subtensor.get_hyperparameter("LastUpdate", 1) == [1800, 0, 0, 0]
    rules = subtensor.get_subnet_hyperparameters(1)
    assert (rules.activity_cutoff, rules.max_difficulty, rules.rho) == (14 * 360, 1 << 62, None)
    info = subtensor.get_metagraph_info(1)
    assert (info.hotkeys, info.blocks_since_last_step, info.alpha_in) == (HOTKEYS, 90, None)


def test_blocks_follow_epochs_and_never_go_back(node):
    subtensor, seen = bt.Subtensor(), []
    times = [(0, 60_000), (0, 5_000), (0, 0), (0, 0), (1, 9_000), (1, 9_900), (0, 0), (3, 10_000)]
    for node.epoch, node.deadline_in_ms in times:
        seen.append(subtensor.block)
    assert seen == [0, 180, 359, 359, 396, 396, 396, 1080]
    assert subtensor.get_next_epoch_start_block(1) == 1440


def test_wait_for_block_returns_once_the_block_is_reached(node):
    node.on_status = lambda: setattr(node, "epoch", node.epoch + 1)
    assert bt.Subtensor().wait_for_block(8 * 360) is True
    assert node.epoch == 8
    assert bt.Subtensor().wait_for_block() is True
    assert node.epoch == 10


def test_an_earlier_block_has_its_own_state_or_none(node):
    subtensor = bt.Subtensor()
    first = subtensor.block
    node.epoch, node.rows = 7, node.rows[:2]
    assert (subtensor.subnetwork_n(1, block=first), subtensor.subnetwork_n(1)) == (4, 2)
    with pytest.raises(UnsupportedCall, match="the state at block 2160"):
        subtensor.metagraph(1, block=6 * 360)
    with pytest.raises(ValueError, match="in the future"):
        subtensor.metagraph(1, block=8 * 360)
    for node.epoch in range(8, 8 + _state.SNAPSHOTS_MAX):
        subtensor.get_current_block()
    with pytest.raises(UnsupportedCall):
        subtensor.subnetwork_n(1, block=first)


def test_commitments_are_records(node):
    node.records = {(1, "commitment"): "modèle", (3, "commitment"): None, (2, "commitment"): "gone"}
    subtensor = bt.Subtensor()
    assert subtensor.get_all_commitments(1) == {HOTKEYS[1]: "modèle"}
    assert [subtensor.get_commitment(1, uid) for uid in range(5)] == ["", "modèle", "", "", ""]
    if not SDK_9:
        metadata = subtensor.get_commitment_metadata(1, HOTKEYS[1])
        assert (decode_metadata(metadata), metadata["block"]) == ("modèle", 4 * 360)


def test_async_and_api_classes_answer_too(node):
    async def neuron():
        async with bt.AsyncSubtensor(network="finney") as subtensor:
            graph = await subtensor.metagraph(1)
            await graph.sync()
            waiting = asyncio.create_task(subtensor.wait_for_block(2160))
            assert await subtensor.block == 1890
            assert not waiting.done()
            node.epoch = 6
            assert await waiting
        api = bt.SubtensorApi(async_subtensor=True)
        async with api:
            assert await api.subnets.tempo(1) == 360
        return graph.hotkeys

    assert asyncio.run(neuron()) == HOTKEYS
    with bt.SubtensorApi() as api:
        assert api.metagraphs.metagraph(1).hotkeys == HOTKEYS


def test_every_method_answers_or_names_itself(node):
    given = {"netuid": 1, "uid": 1, "hotkey_ss58": HOTKEYS[1], "param_name": "Tempo"}
    others = {*vars(_calls.Writes), "close", "initialize", "wait_for_block"}
    for cls in (bt.Subtensor, bt.AsyncSubtensor):
        answered = []
        for name, method in vars(cls).items():
            if name.startswith("_") or name in others or name == "block":
                continue
            wanted = inspect.signature(method).parameters
            try:
                result = method(cls(), **{key: given[key] for key in wanted if key in given})
                result = asyncio.run(result) if inspect.iscoroutine(result) else result
            except UnsupportedCall as error:
                assert str(error).startswith(f"{cls.__name__}.{name} is not supported")
                assert name not in vars(_calls.Reads)
            else:
                assert result is not None, name
                answered.append(name)
        assert set(answered) - set(vars(_calls.Reads)) == {"metagraph"}
        assert len(answered) > 30


def test_what_only_a_chain_has_is_refused_by_name(node):
    subtensor = bt.Subtensor()
    graph = subtensor.metagraph(1, lite=False)
    for name, call in {
        "Subtensor.substrate.query": lambda: subtensor.substrate.query("System", "Number"),
        "Metagraph.pool.tao_in": lambda: graph.pool.tao_in,
        "Metagraph.bonds": lambda: graph.B[0],
        "Subtensor.get_hyperparameter('Rho')": lambda: subtensor.get_hyperparameter("Rho", 1),
        "Metagraph.sync(netuid=2)": lambda: subtensor.metagraph(2),
        "Subtensor.tempo(netuid=0)": lambda: subtensor.tempo(0),
    }.items():
        with pytest.raises(UnsupportedCall) as caught:
            call()
        assert str(pickle.loads(pickle.dumps(caught.value))).startswith(f"{name} is not supported")


def test_a_node_that_is_down_is_named(node):
    node.stop()
    with pytest.raises(NodeError, match=f"cannot reach the node at {node.url}.*ganglion run"):
        bt.Subtensor().get_current_block()


def test_a_busy_node_is_asked_again(tmp_path, monkeypatch, capsys):
    with serving(tmp_path) as node, adapted(node, monkeypatch, patience=60):
        node.refusals = [(503, "catching up\x1b[2J")] * 3
        assert bt.Subtensor().block == 1890
    assert capsys.readouterr().err == "ganglion-bittensor: catching up [2J; trying again for 60 s\n"
