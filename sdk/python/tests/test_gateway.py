"""A generator miner behind a real gateway, with the official OpenAI client."""

import openai
import pytest

from ganglion_sdk import ApiError, ReceiptError, Testnet, verify_gateway_receipt
from tests.harness.checks import WATCHDOG_SECONDS, wait_for

MINER = """
import os
import time
import ganglion_sdk as g

@g.miner
def chat(request: dict):
    prompt = request.get("prompt") or request["messages"][-1]["content"]
    if prompt == "endless":
        try:
            while True:
                yield "more "
                time.sleep(0.05)
        finally:
            print("the endless call stopped")
    if prompt == "invalid":
        raise g.InvalidInput("not this one")
    if prompt == "tool":
        yield {"reasoning_content": "hm"}
        function = {"name": "f", "arguments": "{"}
        yield {"tool_calls": [{"index": 0, "id": "c1", "function": function}]}
        yield {"tool_calls": [{"index": 0, "function": {"arguments": "}"}}]}
    yield from ("one", " twö")
    if request.get("n") == 2:
        logprobs = {"content": [{"token": "2", "logprob": -0.1}]}
        yield {"choices": [{"index": 1, "delta": {"refusal": "2"}, "logprobs": logprobs}]}
    if prompt == "long":
        yield {"finish_reason": "length", "usage": {"prompt_tokens": 3, "completion_tokens": 2}}
    if prompt.startswith("crash after "):
        while not os.path.exists(prompt.removeprefix("crash after ")):
            time.sleep(0.01)
        raise RuntimeError("the model failed")

g.serve(concurrency=8)
"""
TESTNET = """
[testnet]
epoch_length = "4s"

[manifest.task]
type = "chat"
scorer = "chat-quiz"
batch_size = 1
params = { model = "demo", probes = 0 }

[[node]]
name = "judge"
role = "validator"

[[node]]
name = "miner"
role = "miner"
command = ["python3", "miner.py"]
"""
PLAIN = ["one twö", "", "", [], []]
TOOL = ["one twö", "hm", "", [["c1", "f", "{}"]], [], "tool_calls"]


def chat(prompt):
    return {"model": "demo", "messages": [{"role": "user", "content": prompt}], "temperature": 0.7}


@pytest.fixture(scope="module")
def net(binary, tmp_path_factory):
    project = tmp_path_factory.mktemp("project")
    (project / "miner.py").write_text(MINER, encoding="utf-8")
    (project / "net.toml").write_text(TESTNET)
    with Testnet(project / "net.toml", genesis_in="2s", timeout=WATCHDOG_SECONDS) as net:
        post = net.client().post
        wait_for("an answer", lambda: post("/v1/chat/completions", chat("hi")), retry=(ApiError,))
        yield net


@pytest.fixture(scope="module")
def client(net):
    http = openai.DefaultHttpxClient(trust_env=False)
    url = f"{net.client().url}/v1"
    with openai.OpenAI(base_url=url, api_key="none", max_retries=0, http_client=http) as client:
        yield client


def route(client, name, prompt):
    return {
        "chat": (client.chat.completions, chat(prompt)),
        "completions": (client.completions, {"model": "demo", "prompt": prompt}),
        "responses": (client.responses, {"model": "demo", "input": prompt}),
    }[name]


@pytest.mark.filterwarnings("ignore:deprecated")  # The client's warning about completions.
@pytest.mark.parametrize("stream", [False, True], ids=["plain", "stream"])
@pytest.mark.parametrize(
    ("name", "prompt", "output"),
    [
        *((name, "hi", [*PLAIN, "stop"]) for name in ("chat", "completions", "responses")),
        *((name, "long", [*PLAIN, "length"]) for name in ("chat", "completions", "responses")),
        *((name, "tool", TOOL) for name in ("chat", "responses")),
    ],
)
def test_receipts_verify(net, client, name, prompt, output, stream):
    resource, request = route(client, name, prompt)
    request["stream"] = stream
    subnet = net.client().status()["subnet"]
    with resource.with_streaming_response.create(**request) as raw:
        text = raw.text()
    for response in (resource.create(**request), text):
        receipt = verify_gateway_receipt(request, response, subnet=subnet)
        assert (receipt.hotkey, receipt.output) == (net.hotkeys["miner"], [output])
    with pytest.raises(ReceiptError, match="another output"):
        verify_gateway_receipt(request, text.replace(" tw", " TW"))
    with pytest.raises(ReceiptError, match="another request"):
        verify_gateway_receipt({**request, "temperature": 0}, text)


@pytest.mark.parametrize("stream", [False, True], ids=["plain", "stream"])
def test_a_receipt_covers_every_choice(client, stream):
    request = {**chat("hi"), "n": 2, "logprobs": True, "stream": stream}
    if stream:
        request["stream_options"] = {"include_usage": True}
    receipt = verify_gateway_receipt(request, client.chat.completions.create(**request))
    assert receipt.output == [[*PLAIN, "stop"], ["", "", "2", [], [["2", -0.1]], "stop"]]


def test_a_request_may_contain_an_earlier_answer(client):
    request = chat("long")
    first = client.chat.completions.create(**request)
    assert first.usage.completion_tokens == 2
    request["messages"] += [first.choices[0].message, {"role": "user", "content": "again"}]
    second = client.chat.completions.create(**request)
    assert verify_gateway_receipt(request, second).output == [[*PLAIN, "stop"]]


def test_a_disconnect_runs_the_finally_block_of_the_generator(net, client):
    with client.chat.completions.create(**chat("endless"), stream=True) as stream:
        texts = filter(None, (chunk.choices[0].delta.content for chunk in stream))
        assert [next(texts), next(texts)] == ["more ", "more "]
        assert "the endless call stopped" not in net.log("miner")
    wait_for("the generator to stop", lambda: "the endless call stopped" in net.log("miner"))


def test_a_task_may_take_ten_minutes(net):
    assert net.client().ask(chat("hi"), timeout=600) == "one twö"


def test_failures_reach_the_client_and_have_no_receipt(client, tmp_path):
    with pytest.raises(openai.BadRequestError):
        client.chat.completions.create(**chat("invalid"))
    # A failure before the stream has begun would be a 502 instead.
    begun = tmp_path / "begun"
    request = {**chat(f"crash after {begun}"), "stream": True}
    with client.chat.completions.with_streaming_response.create(**request) as raw:
        begun.touch()
        text = raw.text()
    assert "one" in text
    with pytest.raises(ReceiptError, match="is an error"):
        verify_gateway_receipt(request, text)
