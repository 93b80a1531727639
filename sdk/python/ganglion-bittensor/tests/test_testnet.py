"""What a testnet reports, what fails in a strict one, and a miner that joins late."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from ganglion_bittensor._adapt import FIRST_ADAPTED, sdk_version
from ganglion_bittensor._node import find_binary
from launcher_support import NOWHERE, RUN
from tests.harness.checks import WATCHDOG_SECONDS, CommandError
from tests.harness.testnet import Testnet, faults

SDK = sdk_version()
START = f"""
import contextlib, copy, json, os, pickle, sys, threading
import bittensor as bt
from pytest import raises
chain = bt.Subtensor({NOWHERE!r})
"""
STRICT = """
[testnet]
strict = true
epoch_length = "3s"
tempo = 10
worker_startup_timeout = "10m"

[[node]]
name = "v"
role = "validator"
neuron = "validator.py"

[[node]]
name = "m"
role = "miner"
behaviour = "offline"
neuron = "-m miner"
wallet = "shared"
env = { UID = "{node.uid}" }
"""
VALIDATOR = """
wallet = bt.Wallet("v", "default", os.environ["BT_WALLET_PATH"])
assert (chain.weights_rate_limit(1), chain.commit_reveal_enabled(1)) == (0, False)
assert chain.subnet(1).alpha_out_emission.tao == 1
info = chain.get_metagraph_info(1)
assert info.trust == info.rank == info.pruning_score == []
assert not any(hasattr(one, "__wrapped__") for one in (chain.set_weights, chain.metagraph))
with raises(Exception, match="not found") as caught:
    chain.substrate.query("Proxy", "Proxies", [])
assert "ganglion" not in caught.type.__module__
while not (serving := [one for one in chain.neurons_lite(1) if one.axon_info.is_serving]):
    chain.wait_for_block()
late = bt.Wallet("late", "default", os.environ["BT_WALLET_PATH"])
assert serving[0].coldkey == late.coldkeypub.ss58_address
assert chain.set_weights(wallet, 1, [serving[0].uid], [1.0])[0]
threading.Event().wait()
"""
MINER = """
assert (sys.argv[1], os.environ["UID"]) == ("late", "2")
wallet = bt.Wallet("shared", "default", os.environ["BT_WALLET_PATH"])
chain.serve_axon(1, bt.Axon(wallet, port=int(os.environ["BT_AXON_PORT"])))
threading.Event().wait()
"""


@pytest.mark.skipif(SDK >= (11, 0), reason="version 11 has no axons")
def test_a_miner_that_joins_a_strict_testnet_is_paid(script, monkeypatch):
    monkeypatch.setenv("PATH", os.path.dirname(sys.executable), prepend=os.pathsep)
    script(START + VALIDATOR, "validator.py")
    script(START + MINER, "miner.py")
    net = Testnet(find_binary(), Path.cwd())
    add, log = ["add-miner", "--name=late", "--command"], net.output
    with net.running(STRICT, 3, "--epochs=1", "--json"):
        net.wait_for("the wallets", lambda: "linking the wallets" in log.read_text())
        for command, cause in [
            ("absent.py", "there is no file"),
            ("python3 miner.py", "without python3"),
            ("miner.py {node.absent}", "unknown placeholder"),
        ]:
            with pytest.raises(CommandError, match=cause):
                net.control(*add, command)
        assert "late is live with uid 2" in net.control(*add, "-m miner {node.name}")
        _, report = net.verdict()
    paid = [row["name"] for row in report["metagraph"] if row["incentive"]]
    assert (paid, faults(report)) == (["late"], []), log.read_text()
    assert [one["message"].split()[0] for one in report["problems"]] == ["Proxy.Proxies"]
    assert "1.000 alpha per block" in log.read_text()
    assert "rate limit is 0 and commit-reveal is off" in log.read_text()


def check_warnings(net, script, start, calls):
    """Runs each call under the launcher. It must add a warning with its text, or none."""
    lines = [START, start, "log = open('warnings', 'w+')", "seen = []"]
    for call in calls:
        lines += [f"with contextlib.suppress(Exception): {call}", "seen.append(log.read())"]
    lines.append("print(json.dumps(seen), flush=True); os._exit(0)")
    words = [*RUN, f"--endpoint={net.url}", "--loopback", script("\n".join(lines))]
    env = os.environ | {"GANGLION_WARNINGS_FILE": "warnings"}
    output = subprocess.check_output(words, env=env, timeout=WATCHDOG_SECONDS)
    seen = json.loads(output.splitlines()[-1])
    wrong = {
        call: text
        for (call, part), text in zip(calls.items(), seen, strict=True)
        if (part not in text if part else text)
    }
    assert not wrong


@pytest.mark.skipif(SDK >= (11, 0), reason="version 11 has another interface")
def test_caught_refusals_and_differences_are_reported_when_they_are_used(net, script):
    start = """
from types import SimpleNamespace
wallet = SimpleNamespace(hotkey=bt.Keypair.create_from_uri("//Stranger"))
graph, info = chain.metagraph(7), chain.get_metagraph_info(7)
thread = threading.Thread(target=chain.get_current_block)
"""
    calls = {
        "graph.sync(), graph.S, str(info), chain.subnet(7), copy.deepcopy(graph)": None,
        "info.trust": "trust has values",
        "graph.emissions.alpha_out_emission": "1 alpha per block",
        "chain.query_subtensor('Rank', params=[7])": "Rank has values",
        "chain.substrate.runtime_call('SubnetInfoRuntimeApi', 'get_metagraph', [7])": "rank has",
        "chain.substrate.query('Proxy', 'Proxies', [])": "Proxy.Proxies is not supported",
        "chain.substrate.compose_call('Contracts', 'call')": "Contracts.call is not supported",
    }
    if SDK >= FIRST_ADAPTED:
        calls |= {
            "chain.weights_rate_limit(7)": "weights_rate_limit is 20",
            "graph.hparams.commit_reveal_weights_enabled": "enabled is True",
            "chain.set_reveal_commitment(wallet, 7, 'a')": "set_reveal_commitment is not",
            "chain.set_weights(wallet, 7, [1], [-1])": "set_weights was refused",
            "chain.set_commitment(wallet, 7, 'a' * 200)": "more than 128 bytes",
            "chain.set_commitment(wallet, 7, chr(233))": "not ASCII",
            "chain.is_hotkey_registered('nobody', 7)": "not an address",
            "chain.neuron_for_uid(-1, 7)": "a uid outside",
            "chain.tempo('7')": "of type str",
            "chain.tempo(7, block=10**6)": "future block",
            "info.axons[0].ip": "has dictionaries",
            "pickle.dumps(graph)": "pickling",
            "thread.start(), thread.join()": "threads share",
        }
    if SDK >= (10, 0):
        calls["chain.set_weights(wallet, 7, [1], [1], mechid=1)"] = "mechid=1"
        calls["chain.compose_call('Proxy', 'proxy', {})"] = "Proxy.proxy is not supported"
    check_warnings(net, script, start, calls)


@pytest.mark.skipif(SDK < (11, 0), reason="needs the client of version 11")
def test_version_11_is_reported_too(net, script):
    start = f"""
import asyncio
from bittensor._transport.interface import SubstrateConnection
client, run = SubstrateConnection({NOWHERE!r}), asyncio.new_event_loop().run_until_complete
run(client.initialize())
"""
    calls = {
        "run(client.query('SubtensorModule', 'Tempo', [7]))": None,
        "run(client.query('Proxy', 'Proxies'))": "Proxy.Proxies is not supported",
        "run(client.compose_call('Contracts', 'call'))": "Contracts.call is not supported",
        "chain.subnets.metagraph(netuid=7)": "rank has values",
    }
    check_warnings(net, script, start, calls)
