"""Calls reach only the miners of their track, and each model is judged by its own reference."""

import contextlib
import json
import sys
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import network
import pytest
import test_audit
from network import Network
from upstream import Call, Handler, Script, Upstream
from wire import CHAT, RESPONSES, user

import ganglion_sdk

pytestmark = pytest.mark.slow

# A scripted model continues the alphabet from the letter with which its template ends.
STARTS = {"Big": "p", "Small": "t", "Newer": "r"}
ANSWERS = {"Big": "qrstuvwxyz", "Small": "uvwxyz", "Newer": "stuvwxyz"}


def test_all_tasks_for_a_track_reach_it_first(tmp_path: Path) -> None:
    command = [sys.executable, str(Path(__file__).with_name("track_worker.py"))]
    nodes = [{"name": "validator", "role": "validator", "command": command}]
    nodes += [{"name": name, "role": "miner", "track": name, "command": command} for name in "ab"]
    task = {"type": "names", "scorer": "names"}
    tables = network.track_tables(task, None, a=(0.8, None), b=(0.1, None), empty=(0.1, None))
    tables.append(("[testnet]", {"epoch_length": "4s"}))

    with network.from_tables(tmp_path, tables, nodes) as net:
        net.wait_for("pay for both", lambda: all(net.pay().values()), 120)
        client = ganglion_sdk.Client(f"http://127.0.0.1:{net.gateway.port}")
        for number in range(100):
            result = client.submit(number, track="b", miners=1 + number % 2, timeout=30)
            answers = [(answer.hotkey, answer.output) for answer in result.answers]
            assert (answers, result.failures) == ([(net.nodes["b"].hotkey, "b")], [])
        assert net.nodes["a"].metric("ganglion_miner_calls_total") == 0
        assert [client.ask(0, str), client.ask(0, str, track="b")] == ["a", "b"]

        assert net.gateway.get("/v1/tasks/sample")["input"] == "a"
        assert '0: "b"' in net.gateway.cli("task", "submit", "--sample", "0", "--track", "b")
        with pytest.raises(ganglion_sdk.ApiError, match="this subnet has a, b, empty"):
            client.submit(0, track="c")
        with pytest.raises(ganglion_sdk.ApiError, match="the track empty has no miner"):
            client.submit(0, track="empty")

        net.control("stop", "b")
        with pytest.raises(ganglion_sdk.ApiError, match="none of 1 miners answered"):
            client.submit(0, track="b")


class AllModels(Handler):
    def do_GET(self) -> None:
        if self.path.startswith("/props"):
            return self.reply(200, {"total_slots": 8, "eos_token": test_audit.END})
        return self.reply(200, {"data": [{"id": name} for name in STARTS]})


def serve_any_model(call: Call) -> None:
    if call.path == "/apply-template":
        test_audit.reference(call, STARTS[call.body["model"]])
    elif call.path == CHAT:
        test_audit.say(call, ANSWERS[call.body["model"]])
    else:
        test_audit.reference(call)


@contextlib.contextmanager
def model_server() -> Iterator[Upstream]:
    with network.serving([Script(serve_any_model, prompt="")]) as server:
        server.RequestHandlerClass = AllModels
        yield server


def scored(net: Network, after: int) -> list[dict[str, Any]]:
    """Returns the validator's rows with a score, from the rounds after this epoch."""
    rounds = net.nodes["validator"].finished_rounds()
    reports = [row["validator"] for epoch, row in rounds.items() if epoch > after]
    rows = [row for report in filter(None, reports) for row in report["miners"]]
    return [row for row in rows if row["score"] is not None]


def use_until_scored(net: Network, miner: str) -> list[dict[str, Any]]:
    """Calls both models until the miner has three more full scores. Returns those rounds' rows."""
    start = net.gateway.status()["epoch"] + 1
    uid = net.nodes[miner].status()["uid"]

    def is_scored() -> bool:
        for track in ("big", "small"):
            reply = net.gateway.ask(CHAT, uuid.uuid4().hex, model=track, temperature=0)
            if reply.status == 200:
                assert (reply.text == ANSWERS["Big"]) == (track == "big"), reply
        return sum(row["uid"] == uid and row["score"] == 1 for row in scored(net, start)) >= 3

    net.wait_for(f"three scores of {miner}", is_scored, 180)
    return scored(net, start)


def assert_nobody_was_penalised(net: Network) -> None:
    validator = net.nodes["validator"]
    assert all(row["service"] == 1 for row in scored(net, 0))
    for metric in ("ganglion_probes_total", "ganglion_audited_calls_total"):
        assert validator.metric(metric, result="passed") > 0
        assert validator.metric(metric, result="rejected") == 0


class TestModels:
    """The miners' server has every model, so they are honest on any track."""

    @pytest.fixture(scope="class")
    @staticmethod
    def small_reference() -> Iterator[Upstream]:
        with model_server() as server:
            yield server

    @pytest.fixture(scope="class")
    @staticmethod
    def net(
        tmp_path_factory: pytest.TempPathFactory, small_reference: Upstream
    ) -> Iterator[Network]:
        tables = network.track_tables(
            {"type": "chat", "scorer": "chat-fidelity"},
            {"context_length": 4096, "probes": 2},
            big=(0.7, {"model": "Big"}),
            small=(0.2, {"model": "Small", "context_length": 2048}),
            unset=(0.1, {"model": "Unset"}),
        )
        tables.append(("[testnet]", {"epoch_length": "6s"}))
        tables.append(("[settings]", {"worker_references": [f"small={small_reference.url}"]}))
        miners = {"big": "big", "small": "small", "mover": "big"}
        nodes = [{"name": "validator", "role": "validator"}]
        nodes += [{"name": name, "role": "miner", "track": track} for name, track in miners.items()]

        with model_server() as server:
            nodes = [{**node, "url": server.url} for node in nodes]
            with network.from_tables(tmp_path_factory.mktemp("models"), tables, nodes) as net:
                net.wait_for("pay for all", lambda: all(net.pay().values()), 120)
                yield net

    def test_both_apis_list_and_select_the_models(self, net: Network) -> None:
        models = net.gateway.get("/v1/models")["data"]
        listed = [(model["id"], model["context_length"]) for model in models]
        assert listed == [("Big", 4096), ("Small", 2048), ("Unset", 4096)]
        _, page = net.gateway.request("/v1/models", headers={"anthropic-version": "2023-06-01"})
        assert json.loads(page)["last_id"] == "Unset"

        for model in ("Big", "Small"):
            for route in (CHAT, RESPONSES):
                assert net.gateway.ask(route, model=model, stream=True).text == ANSWERS[model]
            request = {"model": model, "messages": user("Hi"), "max_tokens": 32}
            message = json.loads(net.gateway.text("/v1/messages", request))
            assert (message["model"], message["content"][0]["text"]) == (model, ANSWERS[model])
        assert net.gateway.cli("chat", "--model", "small", "Hi").startswith(ANSWERS["Small"])
        assert net.gateway.ask(CHAT, model="chat").error["code"] == "model_not_found"

    def test_a_track_without_a_reference_does_not_borrow_one(self, net: Network) -> None:
        log = (net.nodes["validator"].directory / "log").read_text()
        assert "the track unset has no reference model" in log

    def test_a_switch_costs_no_service_factor(self, net: Network) -> None:
        use_until_scored(net, "mover")
        net.nodes["mover"].cli("set-track", "small", "--no-wait")
        use_until_scored(net, "mover")

        net.wait_for("its new pay", lambda: 0.05 < net.pay()["mover"] < 0.12, 120)
        assert_nobody_was_penalised(net)

    def test_a_new_model_costs_no_service_factor(self, net: Network) -> None:
        words = ["--track-param", "small:model=Newer", "--coldkey", "validator"]
        net.nodes["validator"].cli("subnet", "revise", *words)

        def is_revised() -> bool:
            reply = net.gateway.ask(CHAT, uuid.uuid4().hex, model="small", temperature=0)
            return reply.status == 200 and reply.text == ANSWERS["Newer"]

        net.wait_for("the new model", is_revised, 180)
        use_until_scored(net, "small")
        assert_nobody_was_penalised(net)

    def test_a_dead_reference_voids_only_its_track(
        self, net: Network, small_reference: Upstream
    ) -> None:
        small_reference.scripts[0].run = Call.abort
        rows = use_until_scored(net, "big")
        assert net.nodes["small"].status()["uid"] not in {row["uid"] for row in rows}
        assert net.pay()["small"] > 0.1

        small_reference.scripts[0].run = serve_any_model
        use_until_scored(net, "small")
        assert_nobody_was_penalised(net)
