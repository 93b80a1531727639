"""What a neuron reads without a chain, with SDK 9 or 10."""

import asyncio
import copy
import inspect
import multiprocessing
import pickle
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import bittensor as bt
import pytest
from async_substrate_interface.errors import SubstrateRequestException

from ganglion_bittensor import _reads
from ganglion_bittensor.errors import NodeError, UnsupportedCall
from launcher_support import NETUID, NOWHERE, TEMPO, adapted, wallet
from tests.harness.checks import WATCHDOG_SECONDS, wait_for

HOTKEYS = [wallet("validator").hotkey.ss58_address, wallet("miner").hotkey.ss58_address, "0" * 48]
# The other reads of release 0.2.0 have tests of their own.
ANSWERS = {
    "subnetwork_n": 4,
    "get_subnet_validator_permits": [True, False, False, False],
    "is_hotkey_registered": True,
    "is_hotkey_registered_any": True,
    "is_hotkey_registered_on_subnet": True,
    "does_hotkey_exist": True,
    "get_uid_for_hotkey_on_subnet": 1,
    "tempo": TEMPO,
    "min_allowed_weights": 1,
    "max_weight_limit": 1.0,
    "weights_rate_limit": TEMPO,
    "commit_reveal_enabled": True,
    "get_subnet_reveal_period_epochs": 1,
    "subnet_exists": True,
    "is_subnet_active": True,
    "get_mechanism_count": 1,
    "get_commitment": "",
}


def test_the_metagraph_shows_links_vacant_uids_and_stakes(net, subtensor):
    rows = net.get("/v1/metagraph")["rows"]
    graph = subtensor.metagraph(NETUID)
    assert graph.hotkeys == [*HOTKEYS, rows[2]["hotkey"]]
    assert graph.coldkeys[:3] == [rows[0]["coldkey"], rows[1]["coldkey"], HOTKEYS[2]]
    assert graph.S.tolist() == graph.alpha_stake.tolist() == [1000, 0, 0, 0]
    assert (graph.netuid, graph.tempo, graph.hparams.weights_rate_limit) == (NETUID, TEMPO, TEMPO)
    info = subtensor.get_metagraph_info(str(NETUID))
    assert info.hotkeys == [one.hotkey for one in copy.deepcopy(info.axons)] == graph.hotkeys
    assert (info.axons[0].ip, info.axons[0]["ip"]) == ("0.0.0.0", 0)
    assert [one.is_null for one in subtensor.neurons(NETUID)] == [False, False, True, False]
    assert all(subtensor.neuron_for_uid(uid, NETUID).is_null for uid in (graph.uids[2], -1, None))
    assert subtensor.get_neuron_for_pubkey_and_subnet(HOTKEYS[1], NETUID).uid == 1
    assert subtensor.get_hotkey_owner(HOTKEYS[1]) == rows[1]["coldkey"]
    assert subtensor.get_stake_for_hotkey(HOTKEYS[0], NETUID).tao == 1000


def test_a_vacant_uids_hotkey_is_like_any_unknown_one(net, subtensor):
    node_key = net.get("/v1/metagraph")["rows"][1]["hotkey"]
    for other in (wallet("stranger").hotkey.ss58_address, node_key, HOTKEYS[2], "not an address"):
        assert not subtensor.is_hotkey_registered(other)
        assert not subtensor.does_hotkey_exist(other)
        assert subtensor.get_uid_for_hotkey_on_subnet(other, NETUID) is None
        assert subtensor.get_hotkey_owner(other) is None
        assert subtensor.get_hotkey_stake(other, NETUID).rao == 0
    assert not subtensor.get_stake_info_for_coldkey(HOTKEYS[2])
    assert subtensor.query_subtensor("TotalHotkeyAlpha", params=[HOTKEYS[2], NETUID]).value == 0


def test_a_metagraph_can_be_copied_pickled_and_saved(subtensor, tmp_path):
    graph = bt.Metagraph(NETUID, network=NOWHERE, lite=False)
    restored = pickle.loads(pickle.dumps(graph))
    assert copy.deepcopy(graph).axons == restored.axons == graph.axons
    restored.sync(block=graph.block)
    graph.save([str(tmp_path)])
    assert (tmp_path / f"network-ganglion/netuid-7/block-{graph.block.item()}.pt").is_file()


def test_syncs_in_a_loop_are_spaced(subtensor, monkeypatch):
    pauses = []
    _reads.SYNC_SECONDS = 100
    monkeypatch.setattr(_reads, "time", SimpleNamespace(monotonic=lambda: 1e3, sleep=pauses.append))
    subtensor.metagraph(NETUID).sync()
    subtensor.get_commitment(NETUID, 1)
    assert pauses == [0, 100]


def test_both_classes_give_the_released_answers(subtensor):
    given = {"netuid": NETUID, "uid": 3, "hotkey_ss58": HOTKEYS[1]}
    expected = {name: value for name, value in ANSWERS.items() if hasattr(subtensor, name)}

    def ask(client, name):
        wanted = inspect.signature(getattr(client, name)).parameters
        return getattr(client, name)(**{key: given[key] for key in wanted if key in given})

    async def ask_all():
        async with bt.AsyncSubtensor(NOWHERE) as client:
            assert (await client.metagraph(NETUID)).hotkeys[:3] == HOTKEYS
            assert await client.wait_for_block() is True
            assert await client.get_next_epoch_start_block(NETUID) % TEMPO == 0
            return await asyncio.gather(*(ask(client, name) for name in expected))

    assert {name: ask(subtensor, name) for name in expected} == expected
    assert asyncio.run(ask_all()) == list(expected.values())


def test_hyperparameters_are_in_blocks(net, subtensor):
    ledger = {one["name"]: one["value"] for one in net.get("/v1/parameters")["parameters"]}
    rules = subtensor.get_subnet_hyperparameters(NETUID)
    assert rules.immunity_period == subtensor.immunity_period(NETUID)
    assert rules.immunity_period == ledger["immunity_period"] * TEMPO
    assert (rules.weights_rate_limit, rules.commit_reveal_weights_enabled) == (TEMPO, True)


def test_an_epoch_has_tempo_blocks(subtensor):
    block = subtensor.block
    start = block - block % TEMPO
    assert subtensor.blocks_since_last_step(NETUID, block=block) == block - start
    assert subtensor.get_next_epoch_start_block(NETUID, block=block) == start + TEMPO
    if hasattr(subtensor, "blocks_until_next_epoch"):
        assert subtensor.blocks_until_next_epoch(NETUID, block=block) == start + TEMPO - block
    assert subtensor.wait_for_block(1) is subtensor.wait_for_block(block + 2) is True
    assert subtensor.block >= block + 2
    with pytest.raises(ValueError, match="in the future"):
        subtensor.metagraph(NETUID, block=10**6)


def test_every_class_ignores_the_network_and_its_fallbacks(net, subtensor):
    others = {"fallback_endpoints": [NOWHERE], "archive_endpoints": [NOWHERE]}
    for name in ("finney", "test", "wss://chain.invalid", None):
        assert bt.Subtensor.setup_config(name, None) == (net.url, "ganglion")
    with bt.SubtensorApi(NOWHERE, **others) as api:
        assert api.metagraphs.metagraph(NETUID).hotkeys[:3] == HOTKEYS

    async def neuron():
        api = bt.SubtensorApi(NOWHERE, async_subtensor=True, **others)
        async with api:
            return await api.subnets.tempo(NETUID)

    assert asyncio.run(neuron()) == TEMPO


def test_one_object_serves_threads_forks_and_event_loops(subtensor):
    def read(_=None):
        assert [subtensor.tempo(NETUID) for _ in range(5)] == [TEMPO] * 5
        return subtensor.substrate.ws

    child = multiprocessing.get_context("fork").Process(target=read, daemon=True)
    child.start()
    with ThreadPoolExecutor(1) as pool:
        other, own = pool.submit(read), read()
    with ThreadPoolExecutor(1) as pool:
        assert pool.submit(read).result() is other.result() is not own
    child.join(WATCHDOG_SECONDS)
    assert (child.exitcode, read()) == (0, own)
    abandoned = bt.Subtensor(NOWHERE).substrate.ws
    wait_for("the connection to close", lambda: abandoned.close_code)
    subtensor.close()
    read()
    later = bt.AsyncSubtensor(NOWHERE)
    assert [asyncio.run(later.tempo(NETUID)) for _ in range(2)] == [TEMPO] * 2


def test_what_only_a_chain_has_is_refused_by_name(subtensor):
    client = subtensor.substrate
    for name, call in {
        "Subtensor.add_stake": lambda: subtensor.add_stake(wallet("miner"), NETUID),
        "Subtensor.get_hyperparameter": lambda: subtensor.get_hyperparameter("Absent", NETUID),
        "Subtensor.tempo": lambda: subtensor.tempo(NETUID + 1),
        "Subtensor.metagraph": lambda: subtensor.metagraph(0),
        "Metagraph.sync": lambda: bt.Metagraph(NETUID + 1, subtensor=subtensor),
        "System.Absent": lambda: client.query_map("System", "Absent"),
        "Absent": lambda: client.query("Absent", "Item"),
        "AbsentApi.get": lambda: client.runtime_call("AbsentApi", "get"),
        "SubtensorModule.absent": lambda: client.compose_call("SubtensorModule", "absent"),
        "the RPC method absent": lambda: client.rpc_request("absent", []),
    }.items():
        with pytest.raises(UnsupportedCall) as caught:
            call()
        assert str(pickle.loads(pickle.dumps(caught.value))).startswith(f"{name} is not supported")
    # Handlers for the client's own exception, which depends on its version, still apply.
    with pytest.raises((ValueError, SubstrateRequestException), match=r"SubtensorModule\.Absent"):
        subtensor.query_subtensor("Absent")


def test_a_node_that_is_down_is_a_connection_error(subtensor):
    # The endpoint waits for most of a minute before it answers this.
    response = {"error": {"code": -32002, "message": "", "data": "cannot reach\x1bthe node"}}
    with pytest.raises(NodeError, match="cannot reach the node"):
        subtensor.substrate._process_response(response, 0)


def test_an_endpoint_that_is_gone_is_named():
    with adapted(endpoint=NOWHERE):
        for call in (bt.Subtensor, lambda url: asyncio.run(bt.AsyncSubtensor(url).initialize())):
            with pytest.raises(NodeError, match="cannot reach Ganglion's subtensor endpoint"):
                call(NOWHERE)
