"""`[serving]`: miners serve only validators with enough stake, and their gateways."""

import json
import sys
from pathlib import Path

import network
import pytest
from wire import CHAT, MODEL, Exchange

RULE = ("[serving]", {"least_stake": 0.02})


def running(directory, tables, nodes):
    return network.from_tables(directory, [("[testnet]", {"epoch_length": "3s"}), *tables], nodes)


def test_only_large_validators_and_their_gateways_are_served(tmp_path):
    tables = [
        RULE,
        ("[manifest.task]", {"type": "chat", "scorer": "chat-quiz", "batch_size": 2}),
        ("[manifest.task.params]", {"model": MODEL}),
        ("[[service]]", network.SCRIPTED_SERVICE),
    ]
    nodes = [
        {"name": "large", "role": "validator", "stake": "1000"},
        {"name": "small", "role": "validator", "stake": "10"},
        {"name": "miner", "role": "miner", "url": "{model}"},
    ]
    with running(tmp_path, tables, nodes) as net:
        large, small, miner = (net.nodes[node["name"]] for node in nodes)
        net.wait_until_serving(CHAT)
        net.wait_until_serving(CHAT, large)
        for node in (small, miner):
            refused = node.ask(CHAT, "Hi")
            error = refused.error
            assert (refused.status, error["code"]) == (403, "gateway_not_authorised")
            assert f"ganglion gateway authorise {node.hotkey}" in error["message"]
            task = Exchange(node.port, "POST", "/v1/tasks", {"input": {"prompt": "Hi"}})
            assert b"gateway authorise" in task.read()
            assert task.response.status == 403
        for command, code in ((["chat", "Hi"], 1), (["task", "submit", "--input", "{}"], 2)):
            assert "gateway list" in net.cli(*command, "--node", "small", code=code).stderr
        net.wait_for("the notice", lambda: "not_served" in str(small.get("/v1/status")["notices"]))
        assert small.metric("ganglion_probes_total") == 0

        net.cli("gateway", "authorise", small.hotkey, "--node", "large")
        net.wait_until_serving(CHAT, small)
        net.cli("gateway", "revoke", net.gateway.hotkey, "--node", "large")
        net.wait_for("the revocation", lambda: net.gateway.ask(CHAT, "Hi").status == 403)
        listed = json.loads(net.cli("gateway", "list", "--node", "large", "--json").stdout)
        rows = [(row["qualifies"], row["gateways"]) for row in listed["validators"]]
        assert rows == [(True, [small.hotkey]), (False, [])]


@pytest.mark.slow
@pytest.mark.parametrize(("tables", "least", "most"), [([], 0.5, 2), ([RULE], 0, 0.05)])
def test_a_relay_earns_only_without_the_rule(tmp_path, report_figure, tables, least, most):
    relay = [sys.executable, str(Path(__file__).with_name("relay.py"))]
    nodes = [
        {"name": "validator", "role": "validator"},
        {"name": "model", "role": "miner", "worker": "digits-mlp"},
        {"name": "relay", "role": "miner", "command": [*relay, f"{tmp_path}/net/testnet.json"]},
    ]
    with running(tmp_path, [*tables, ("[manifest.task]", {"batch_size": 8})], nodes) as net:
        net.wait_for("epoch 8", lambda: net.gateway.get("/v1/status")["epoch"] >= 8, 120)
        _, model, relay = (row["incentive"] for row in net.gateway.get("/v1/metagraph")["rows"])
    report_figure(f"relay {'with' if tables else 'without'} [serving]: {relay / model:.1%}")
    assert least <= relay / model <= most
