"""A node whose model server cannot serve is not ready, and no caller can bring that about."""

import json

import network
import pytest
import upstream
from wire import CHAT, Exchange


def readiness(node):
    return json.loads(Exchange(node.port, "GET", "/readyz").read())


@pytest.mark.slow
def test_a_server_that_only_lists_its_models_fails_the_miner_and_the_reference(tmp_path):
    with (
        network.serving() as server,
        network.fidelity_network(tmp_path, "embeddings", {}, f"{server.url}/v1") as net,
    ):
        nodes = [net.nodes["miner"], net.nodes["validator"]]
        net.wait_for("readiness", lambda: all(readiness(node)["ready"] for node in nodes))
        server.scripts.append(upstream.Script(lambda call: call.error(500, "no device"), prompt=""))
        for node in nodes:
            notice = {"code": "worker_unhealthy"}
            net.wait_for("a notice", lambda n=node, c=notice: n.metric("ganglion_notice", **c), 90)
            [reason] = readiness(node)["reasons"]
            assert server.url in reason and "500" in reason
            assert node.get("/v1/status")["worker"] == "failing"
            assert node.metric("ganglion_worker_up") == 0
        doctor = net.cli("doctor", "--node", "miner", code=1)
        assert "its model server" in doctor.stdout + doctor.stderr
        server.scripts.clear()
        net.wait_for("recovery", lambda: all(readiness(node)["ready"] for node in nodes))
        assert [node.metric("ganglion_worker_restarts_total") for node in nodes] == [0, 0]


@pytest.mark.slow
def test_requests_that_fail_at_a_working_server_leave_its_miner_ready(scripted_net, server):
    [miner] = scripted_net.miners
    crafted = server.script(lambda call: call.error(500, "cannot parse"))
    checks = upstream.Script(prompt='"content":"Hello"')
    server.scripts.append(checks)

    def checked_twice():
        assert scripted_net.gateway.ask(CHAT, crafted.prompt).status == 502
        assert miner.metric("ganglion_worker_up") == 1
        return len(checks.calls) >= 2

    try:
        network.wait_for("the node's own requests", checked_twice)
    finally:
        server.scripts.remove(checks)
