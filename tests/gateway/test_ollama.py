"""A smoke test with Ollama, set up as the guide says, and llama-server as the reference."""

import json
import os
import subprocess
import sys
from pathlib import Path

import network
import pytest
from network import wait_for
from test_self_test import hello, worker
from wire import CHAT, MODEL, user

from tests.harness import REPOSITORY

sys.path.append(str(REPOSITORY / "examples" / "chat"))

import servers

PARAMS = {"model": MODEL, "context_length": 1024, "max_tokens": 12, "verify": 1, "probes": 0}


def test_the_guide_has_the_tested_modelfile():
    assert servers.MODELFILE.read_text() in (REPOSITORY / "docs/guides/llm.md").read_text()


@pytest.mark.ollama
class TestOllama:
    @pytest.fixture(scope="class")
    @staticmethod
    def urls():
        model = Path(os.environ["GANGLION_MODELS"]) / "135m-q8_0.gguf"
        careless = "FROM ./model.gguf\nPARAMETER repeat_penalty 1.1\nPARAMETER num_ctx 512"
        # Ollama lists the newest model first.
        modelfiles = {MODEL: servers.MODELFILE.read_text(), "careless": careless}
        with servers.llama_server(model) as reference, servers.ollama(model, modelfiles) as ollama:
            yield reference, ollama

    @pytest.fixture(scope="class")
    @staticmethod
    def net(tmp_path_factory, urls):
        roles = ("validator", "miner")
        with network.running(
            tmp_path_factory.mktemp("ollama"),
            {"type": "chat", "scorer": "chat-fidelity"},
            PARAMS,
            [{"name": r, "role": r, "url": url} for r, url in zip(roles, urls, strict=True)],
            times={"answer_time": "30s", "scoring_time": "20s"},
            route=CHAT,
        ) as net:
            yield net

    @staticmethod
    def outcomes(net, reference, *flags):
        command = [net.binary, "worker", "self-test", "--node", "miner", "--json"]
        command += ["--reference", reference, "--quick", *flags]
        done = subprocess.run(command, env=net.environment, stdout=subprocess.PIPE, timeout=600)
        checks = json.loads(done.stdout)["checks"]
        return [check["name"] for check in checks if check["outcome"] == "failed"], checks

    def test_the_miner_scores(self, net):
        results = net.nodes["validator"].round_results
        wait_for("a round score above 0", lambda: any(r["score"] for r in results()), 300)

    def test_users_get_answers(self, net):
        completion = net.gateway.client().chat.completions.create(
            model=MODEL,
            messages=user("What is the capital of France?"),
            temperature=0,
            max_tokens=12,
        )
        assert "Paris" in completion.choices[0].message.content

    def test_a_history_that_ollama_would_cut_is_refused(self, net):
        # Slightly over 2,048 tokens, which the usage would not show.
        turns = [{"role": role, "content": "word " * 100} for role in ("user", "assistant")]
        reply = net.gateway.ask(CHAT, messages=turns * 10 + user("Hi"), max_tokens=1, stream=True)
        assert (reply.status, reply.error["code"]) == (400, "context_length_exceeded"), reply

    def test_the_self_test_passes(self, net, urls):
        failed, checks = self.outcomes(net, urls[0])
        assert not failed, checks

    def test_the_self_test_names_each_missing_line(self, net, urls):
        failed, checks = self.outcomes(net, urls[0], "--model", "careless")
        assert failed == ["template", "penalty", "min_p", "context"], checks

    def test_a_rejection_names_another_template(self, urls):
        request = {"messages": user("What is the capital of France?"), "temperature": 0}
        choice = {"message": {"content": "Bananas fly."}, "finish_reason": "stop"}
        probe = {"input": request, "output": {"choices": [choice], "usage": {"prompt_tokens": 16}}}
        with worker(urls[0], "chat-fidelity") as call:
            assert "result" in hello(call, "validator", "chat")
            verdict = call("score_probe", hotkey="m", source=0, cut=False, **probe)["result"]
        assert verdict["reason"].startswith("its chat template differs (16 prompt tokens, not 37)")
