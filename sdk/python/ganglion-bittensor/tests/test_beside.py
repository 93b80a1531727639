"""Beside the chain, and what loopback mode keeps on this machine."""

import asyncio
import functools
from types import SimpleNamespace

import async_substrate_interface as substrate
import bittensor as bt
import pytest

from ganglion_bittensor.errors import SetupError, UnsupportedCall
from launcher_support import adapted, serving, wallet

VALIDATOR, MINER, STRANGER = wallet("validator"), wallet("miner"), wallet("stranger")
OWN, MINING = VALIDATOR.hotkey.ss58_address, MINER.hotkey.ss58_address
LOCAL = "ws://127.0.0.1:1"


@pytest.fixture
def chain(tmp_path, monkeypatch):
    """Scripts the SDK's reads. Its uids are not the node's, and no connection can be opened."""
    chain = SimpleNamespace(hotkeys=[MINING, "key-3", OWN, "new"], block=1000, updated=900)
    answers = {
        "get_current_block": lambda: chain.block,
        "get_hyperparameter": lambda: [chain.updated] * len(chain.hotkeys),
        "neurons_lite": lambda: [
            SimpleNamespace(hotkey=hotkey, last_update=chain.updated) for hotkey in chain.hotkeys
        ],
    }

    def script(name, answer):
        async def later(*_, **__):
            return answer()

        for cls, call in ((bt.Subtensor, lambda *_, **__: answer()), (bt.AsyncSubtensor, later)):
            monkeypatch.setattr(cls, name, functools.wraps(getattr(cls, name))(call))

    for name, answer in answers.items():
        script(name, answer)
    for cls in (substrate.SubstrateInterface, substrate.AsyncSubstrateInterface):
        monkeypatch.setattr(cls, "__init__", functools.wraps(cls.__init__)(lambda *_, **__: None))
        monkeypatch.setattr(cls, "__del__", lambda _: None, raising=False)
    with serving(tmp_path) as node:
        chain.node, node.links = node, {0: OWN, 1: MINING}
        with adapted(api=node.url, token_file=str(node.token_file), netuid=7, wallet=OWN):
            yield chain


def test_weights_go_to_the_hotkeys_that_the_neuron_saw(chain, capsys):
    subtensor = bt.Subtensor(LOCAL)
    subtensor.neurons_lite(7)
    chain.hotkeys[0] = "successor"
    subtensor.neurons_lite(8)
    assert subtensor.set_weights(VALIDATOR, 7, [0, 1, 3], [3, 1, 1])[0] is True
    assert chain.node.posted == [{"weights": {MINING: 3, "key-3": 1}}]
    assert "the node does not know: [3]" in capsys.readouterr().err


def test_without_a_metagraph_the_chain_is_asked(chain):
    assert asyncio.run(bt.AsyncSubtensor(LOCAL).set_weights(VALIDATOR, 7, [1], [1]))[0] is True
    assert chain.node.posted == [{"weights": {"key-3": 1}}]


def test_the_publishers_updates_do_not_hold_the_neuron_back(chain):
    subtensor = bt.Subtensor(LOCAL)
    subtensor.set_weights(VALIDATOR, 7, [0], [1])
    chain.block, chain.updated = 1500, 1490
    assert [one.last_update for one in subtensor.neurons_lite(7)] == [1490, 1490, 1000, 1490]
    assert subtensor.blocks_since_last_update(7, 2) == 500


def test_wrong_weights_reach_neither_the_node_nor_the_chain(chain):
    subtensor = bt.Subtensor(LOCAL)
    assert "ganglion link" in subtensor.set_weights(STRANGER, 7, [0], [1])[1]
    assert "uid 4 is not in" in subtensor.set_weights(VALIDATOR, 7, [4], [1])[1]
    assert "knows none" in subtensor.set_weights(VALIDATOR, 7, [3], [1])[1]
    with pytest.raises(UnsupportedCall, match="weights of netuid 7"):
        subtensor.set_weights(VALIDATOR, 8, [0], [1])
    assert chain.node.posted == []


def test_every_dropped_weight_is_reported(chain, capsys):
    chain.node.dropped = [{"uid": 0, "reason": "own"}, {"uid": 2, "reason": "vacant"}]
    assert bt.Subtensor(LOCAL).set_weights(VALIDATOR, 7, [0, 2], [1, 1])[0]
    own, vacant = capsys.readouterr().err.splitlines()
    assert own.endswith("uid 0: own. To burn through it, set payout.burn_uid = 0")
    assert vacant.endswith("uid 2: vacant")


def test_a_busy_node_is_asked_again(chain, capsys):
    chain.node.refusals = [(503, "catching up\x1b[2J")]
    assert bt.Subtensor(LOCAL).set_weights(VALIDATOR, 7, [0], [1])[0]
    assert capsys.readouterr().err == "ganglion-bittensor: catching up [2J; trying again for 60 s\n"


def test_loopback_refuses_a_remote_chain(chain):
    remote = "wss://chain.invalid"
    for connect in (
        lambda: bt.Subtensor(remote),
        lambda: bt.AsyncSubtensor(remote),
        lambda: bt.Subtensor(LOCAL, fallback_endpoints=[remote]),
        lambda: substrate.SubstrateInterface(remote),
    ):
        with pytest.raises(SetupError, match=r"the chain at chain\.invalid"):
            connect()


def test_loopback_keeps_axons_and_dendrites_local(chain):
    axon = bt.Axon(wallet=MINER, external_ip="192.0.2.1")
    dendrite = bt.Dendrite(VALIDATOR.hotkey)
    assert {axon.info().ip, axon.fast_config.host, dendrite.external_ip} == {"127.0.0.1"}
