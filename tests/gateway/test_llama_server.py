"""A smoke test with llama-server and real models."""

import json
import math
import os
import time
from pathlib import Path
from typing import Literal

import network
import openai
import pytest
from network import wait_for
from pydantic import BaseModel
from wire import CHAT, MODEL, request_for, user

pytestmark = pytest.mark.llm

CONTEXT_LENGTH = 512
SLOTS = 3
QUESTION = "What is the capital of France?"
GREEDY = {"model": MODEL, "temperature": 0}


class Answer(BaseModel):
    city: Literal["Paris", "Rome"]


def llama_server(file, *options):
    model = Path(os.environ["GANGLION_MODELS"]).resolve() / file
    command = ["llama-server", "-m", str(model), "--host", "127.0.0.1", "--port", "{port}"]
    return {"name": "llama", "command": [*command, "-t", "1", "--cache-ram", "0", *options]}


def assert_miner_scores(net):
    results = net.nodes["validator"].round_results
    wait_for("a round score above 0", lambda: any(r["score"] for r in results()), 300)


class TestChat:
    @pytest.fixture(scope="class")
    @staticmethod
    def net(tmp_path_factory):
        options = ["-c", str(SLOTS * CONTEXT_LENGTH), "-np", str(SLOTS)]
        with network.fidelity_network(
            tmp_path_factory.mktemp("llama-chat"),
            "chat",
            {"context_length": CONTEXT_LENGTH, "max_tokens": 12, "verify": 1},
            "{llama}",
            services=[llama_server("135m-q8_0.gguf", *options)],
            times={"answer_time": "15s", "scoring_time": "15s"},
        ) as net:
            yield net

    @pytest.fixture
    def client(self, net):
        return net.gateway.client()

    def test_streamed_answer(self, client):
        *chunks, last = client.chat.completions.create(
            messages=user(QUESTION),
            max_tokens=12,
            stream=True,
            stream_options={"include_usage": True},
            **GREEDY,
        )
        pieces = [chunk.choices[0].delta.content or "" for chunk in chunks]
        assert "Paris" in "".join(pieces)
        assert sum(map(bool, pieces)) > 1
        assert 0 < last.usage.completion_tokens <= 12

    def test_json_schema(self, client):
        completion = client.chat.completions.parse(
            messages=user(QUESTION), response_format=Answer, max_tokens=60, **GREEDY
        )
        assert isinstance(completion.choices[0].message.parsed, Answer)

    def test_logprobs_choices_and_receipt(self, net, tmp_path):
        request = request_for(CHAT, QUESTION, max_tokens=3, logprobs=True, top_logprobs=2, n=2)
        reply = net.gateway.post(CHAT, {**request, **GREEDY})
        assert len(reply.json["choices"]) == 2
        for choice in reply.json["choices"]:
            entries = choice["logprobs"]["content"]
            assert "".join(entry["token"] for entry in entries) == choice["message"]["content"]
            assert all(e["logprob"] <= 0 and len(e["top_logprobs"]) == 2 for e in entries)

        sent, received = tmp_path / "request.json", tmp_path / "response.json"
        sent.write_text(json.dumps({**request, **GREEDY}))
        received.write_text(reply.body)
        net.cli("receipt", "verify", "--request", sent, "--response", received)

    def test_legacy_completion(self, client):
        request = {"prompt": "1, 2, 3, 4, 5, 6,", "max_tokens": 3, "logprobs": 1, **GREEDY}
        (choice,) = client.completions.create(**request).choices
        assert "7" in choice.text
        assert "".join(choice.logprobs.tokens) == choice.text
        chunks = client.completions.create(stream=True, **request)
        assert "7" in "".join(chunk.choices[0].text for chunk in chunks)

    def test_responses(self, client):
        request = {"input": QUESTION, "max_output_tokens": 16, **GREEDY}
        assert "Paris" in client.responses.create(**request).output_text
        *_, last = client.responses.create(stream=True, **request)
        assert "Paris" in last.response.output_text

    def test_too_long_a_context(self, client):
        with pytest.raises(openai.BadRequestError) as caught:
            client.chat.completions.create(messages=user("word " * 2 * CONTEXT_LENGTH), **GREEDY)
        assert caught.value.code == "context_length_exceeded"

    def test_an_honest_miner_scores(self, net):
        assert_miner_scores(net)


class TestEmbeddings:
    @pytest.fixture(scope="class")
    @staticmethod
    def net(tmp_path_factory):
        with network.fidelity_network(
            tmp_path_factory.mktemp("llama-embeddings"),
            "embeddings",
            {},
            "{llama}",
            services=[llama_server("minilm-f16.gguf", "--embeddings")],
            times={"answer_time": "3s", "scoring_time": "3s"},
        ) as net:
            yield net

    @pytest.mark.parametrize("encoding", [openai.omit, "float"], ids=["base64", "float"])
    def test_similar_texts_are_close(self, net, encoding):
        texts = ["A cat sleeps on the sofa.", "A kitten naps on the couch.", "Bond yields rose."]
        create = net.gateway.client().embeddings.create
        result = create(model=MODEL, input=texts, encoding_format=encoding)
        cat, kitten, bonds = (one.embedding for one in result.data)
        assert len(cat) == 384
        assert math.dist(cat, kitten) < math.dist(cat, bonds)

    def test_too_long_an_input(self, net):
        with pytest.raises(openai.BadRequestError) as caught:
            net.gateway.client().embeddings.create(model=MODEL, input="word " * 600)
        assert caught.value.code == "context_length_exceeded"

    def test_an_honest_miner_scores(self, net):
        assert_miner_scores(net)


def test_two_models_share_a_gateway_and_a_substitute_loses_its_pay(tmp_path, report_figure):
    tables = network.track_tables(
        {"type": "chat", "scorer": "chat-fidelity"},
        {"context_length": CONTEXT_LENGTH, "max_tokens": 24, "probes": 0},
        # Short answers may pass by chance. One such round does not lift an average to this.
        least_score=0.6,
        small=(0.3, {"model": "SmolLM2-135M"}),
        big=(0.7, {"model": "SmolLM2-360M"}),
    )
    options = ["-c", str(SLOTS * CONTEXT_LENGTH), "-np", str(SLOTS)]
    tables += [
        ("[testnet]", {"answer_time": "40s", "scoring_time": "40s"}),
        ("[manifest.hyperparameters]", {"commit_reveal_weights_enabled": False}),
        ("[settings]", {"worker_references": ["big={big}"]}),
        ("[[service]]", {**llama_server("135m-q8_0.gguf", *options), "name": "small"}),
        ("[[service]]", {**llama_server("360m-q8_0.gguf", *options), "name": "big"}),
    ]
    nodes = [
        {"name": "validator", "role": "validator", "url": "{small}"},
        {"name": "135m", "role": "miner", "track": "small", "url": "{small}"},
        {"name": "360m", "role": "miner", "track": "big", "url": "{big}"},
        {"name": "substitute", "role": "miner", "track": "big", "url": "{small}"},
    ]
    with network.from_tables(tmp_path, tables, nodes) as net:
        validator = net.nodes["validator"]

        def rejected():
            rows = validator.round_results()
            return {row["uid"] for row in rows if "pinned model" in (row["problem"] or "")}

        def is_settled():
            time.sleep(1)
            pay = pytest.approx({"135m": 0.3, "360m": 0.7, "substitute": 0}, abs=1e-6)
            return rejected() and net.pay() == pay

        net.wait_for("pay for the honest miners only", is_settled, 900)
        assert rejected() == {net.nodes["substitute"].status()["uid"]}
        report_figure(f"pay after {validator.status()['epoch']} epochs: {net.pay()}")

        models = net.gateway.client().models.list().data
        for model, miner in zip(models, ["135m", "360m"], strict=True):
            reply = net.gateway.ask(CHAT, QUESTION, model=model.id, temperature=0, max_tokens=12)
            assert "Paris" in reply.text
            assert reply.receipt["hotkey"] == net.nodes[miner].hotkey
