"""Anthropic's official Python client against `/v1/messages`."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import anthropic
import pydantic
import pytest
from anthropic.types import Message
from network import Network
from upstream import ANSWER, CONTEXT_LENGTH, PROMPT_TOKENS, TOOL_ARGUMENTS, Call, Upstream, tokens
from wire import MODEL, TIMEOUT

SCHEMA = {"type": "object", "properties": {"city": {"type": "string"}}}
TOOLS = [{"name": name, "input_schema": SCHEMA} for name in ("weather", "time")]
both_ways = pytest.mark.parametrize("stream", [False, True], ids=["plain", "stream"])


@pytest.fixture
def client(scripted_net: Network) -> Iterator[anthropic.Anthropic]:
    """Validates every response and event against the library's own types."""
    with anthropic.Anthropic(
        base_url=f"http://127.0.0.1:{scripted_net.gateway.port}",
        api_key="unused",
        max_retries=0,
        timeout=TIMEOUT,
        http_client=anthropic.DefaultHttpxClient(trust_env=False),
        _strict_response_validation=True,
    ) as client:
        yield client


def request(prompt: str, *turns: object, **fields: object) -> dict[str, Any]:
    messages = [{"role": "user", "content": prompt}, *turns]
    return {"model": MODEL, "max_tokens": 100, "messages": messages, **fields}


def ask(client: anthropic.Anthropic, stream: bool, body: dict[str, Any]) -> Message:
    if not stream:
        message: Message = client.messages.create(**body)
        return message
    with client.messages.stream(**body) as events:
        return events.get_final_message()


def blocks(message: Message) -> list[dict[str, Any]]:
    return [block.model_dump(exclude_none=True) for block in message.content]


@both_ways
def test_text_with_usage_and_a_token_limit(client: anthropic.Anthropic, stream: bool) -> None:
    message = ask(client, stream, request("Hi", system="Be brief."))
    assert (blocks(message), message.stop_reason) == (
        [{"type": "text", "text": ANSWER}],
        "end_turn",
    )
    usage = (message.usage.input_tokens, message.usage.output_tokens)
    assert usage == (PROMPT_TOKENS, len(tokens(ANSWER)))
    assert ask(client, stream, request("Hi", max_tokens=2)).stop_reason == "max_tokens"


@both_ways
def test_tools_and_a_second_turn(client: anthropic.Anthropic, stream: bool) -> None:
    first = ask(client, stream, request("Hi", tools=TOOLS))
    calls = blocks(first)
    assert first.stop_reason == "tool_use"
    assert [(one["name"], one["input"]) for one in calls] == [
        ("weather", TOOL_ARGUMENTS),
        ("time", TOOL_ARGUMENTS),
    ]
    sunny = [{"type": "text", "text": "sunny"}]
    results = [
        {"type": "tool_result", "tool_use_id": calls[0]["id"], "content": sunny},
        {"type": "tool_result", "tool_use_id": calls[1]["id"], "content": "off", "is_error": True},
    ]
    turns = [{"role": "assistant", "content": first.content}, {"role": "user", "content": results}]
    second = ask(client, stream, request("Hi", *turns, tools=TOOLS))
    assert blocks(second)[0]["text"] == "weather said sunny; time said Error: off"


@both_ways
def test_thinking_and_cached_tokens(
    client: anthropic.Anthropic, server: Upstream, stream: bool
) -> None:
    def think(call: Call) -> None:
        call.start()
        call.delta({"reasoning_content": "Hm."})
        call.delta({"content": "Yes."}, finish_reason="stop")
        usage = {"prompt_tokens": 9, "completion_tokens": 2}
        call.chunk([], usage={**usage, "prompt_tokens_details": {"cached_tokens": 6}})
        call.done()

    script = server.script(think)
    message = ask(client, stream, request(script.prompt, thinking={"type": "adaptive"}))
    thinking = {"type": "thinking", "thinking": "Hm.", "signature": ""}
    assert blocks(message) == [thinking, {"type": "text", "text": "Yes."}]
    assert (message.usage.input_tokens, message.usage.cache_read_input_tokens) == (3, 6)
    assert script.calls[0].body["chat_template_kwargs"] == {"enable_thinking": True}


@both_ways
def test_interleaved_and_cut_off_tool_calls(
    client: anthropic.Anthropic, server: Upstream, stream: bool
) -> None:
    def interleave(call: Call) -> None:
        call.start()
        for index in (0, 1):
            function = {"name": "weather", "arguments": '{"city":'}
            call.delta({"tool_calls": [{"index": index, "id": f"c{index}", "function": function}]})
        call.delta({"tool_calls": [{"index": 0, "function": {"arguments": '"Bern"}'}}]})
        call.finish("length")

    message = ask(client, stream, request(server.script(interleave).prompt, tools=TOOLS))
    assert [one["input"] for one in blocks(message)] == [{"city": "Bern"}]
    assert message.stop_reason == "max_tokens"


def test_structured_output(client: anthropic.Anthropic) -> None:
    class Place(pydantic.BaseModel):
        city: str

    message = client.messages.parse(**request("Hi"), output_format=Place)
    assert message.parsed_output == Place(city="Zürich")


def test_the_beta_route_names_what_it_leaves_out(
    client: anthropic.Anthropic, server: Upstream
) -> None:
    script = server.script()
    tools = [{"type": "web_search_20250305", "name": "web_search"}]
    prefill = {"role": "assistant", "content": "Well,"}
    body = request(script.prompt, prefill, tools=tools, metadata={"user_id": "alice"})
    reply = client.beta.messages.with_raw_response.create(**body, stop_sequences=["END"])
    assert reply.headers["x-ganglion-ignored"] == "metadata, tools.web_search_20250305"
    sent = script.calls[0].body
    assert "alice" not in json.dumps(sent) and "tools" not in sent
    assert (sent["stop"], sent["continue_final_message"]) == (["END"], True)


def test_models_and_the_token_estimate(client: anthropic.Anthropic) -> None:
    (model,) = client.models.list()
    assert (model.id, model.max_input_tokens) == (MODEL, CONTEXT_LENGTH)
    assert client.models.retrieve(MODEL).display_name == MODEL
    count = client.messages.count_tokens(model=MODEL, messages=request("abc" * 500)["messages"])
    assert 500 < count.input_tokens < 550


@both_ways
def test_errors_raise_the_clients_exceptions(
    client: anthropic.Anthropic, server: Upstream, stream: bool
) -> None:
    with pytest.raises(anthropic.BadRequestError, match="prompt is too long"):
        ask(client, stream, request("word " * (CONTEXT_LENGTH + 1)))
    with pytest.raises(anthropic.NotFoundError, match=MODEL):
        ask(client, stream, request("Hi", model="another"))

    def crash(call: Call) -> None:
        call.start()
        call.text("Hello")
        call.abort()

    with pytest.raises(anthropic.APIStatusError, match="api_error"):
        ask(client, stream, request(server.script(crash).prompt))


@both_ways
@pytest.mark.parametrize(("tools", "signed"), [([], "friend"), (TOOLS, "city")])
def test_the_receipt_verifies(
    client: anthropic.Anthropic,
    scripted_net: Network,
    tmp_path: Path,
    stream: bool,
    tools: list[object],
    signed: str,
) -> None:
    def verify(body: dict[str, Any], response: str, code: int) -> str:
        (tmp_path / "request").write_text(json.dumps(body, indent=2, sort_keys=True))
        (tmp_path / "response").write_text(response)
        files = ["--request", tmp_path / "request", "--response", tmp_path / "response"]
        return str(scripted_net.cli("receipt", "verify", *files, code=code).stdout)

    body = request("Grüezi", tools=tools, stream=stream)
    with client.messages.with_streaming_response.create(**body) as reply:
        response = reply.text()
    if not stream:
        response = json.dumps(json.loads(response), indent=2, sort_keys=True)
    assert scripted_net.miners[0].hotkey in verify(body, response, 0)
    verify({**body, "system": "Lie."}, response, 1)
    verify(body, response.replace(signed, "other", 1), 1)
