"""Bad requests get an OpenAI error and never reach the model server."""

import json

import pytest
import upstream
from upstream import ANSWER
from wire import (
    CHAT,
    COMPLETIONS,
    EMBEDDINGS,
    GENERATIONS,
    MODEL,
    RESPONSES,
    Exchange,
    request_for,
    user,
)

MAX_INPUT_BYTES = 1 << 20
PIXEL = "data:image/gif;base64,R0lGODlhAQABAAAAACw="


@pytest.fixture
def gateway(scripted_net):
    return scripted_net.gateway


@pytest.fixture
def unreached(server):
    """A prompt that the model server must not see."""
    script = server.script()
    yield script.prompt
    assert not script.calls


def assert_refused(reply, status=400):
    assert reply.status == status, reply
    assert reply.error["type"] == "invalid_request_error"


MALFORMED = {
    "truncated": b'{"model": "test-model", "messages": [',
    "not-json": b"hello",
    "not-utf8": b'{"model": "\xff\xfe"}',
    "array": b"[]",
    "null": b"null",
    "no-input": b'{"model": "test-model"}',
    "trailing-text": b'{"model": "test-model"} x',
    "lone-surrogate": b'{"model": "test-model", "prompt": "\\ud800", "input": "\\ud800"}',
    "deep-arrays": b"[" * 100_000 + b"]" * 100_000,
    "deep-objects": b'{"model": "test-model", "x": ' + b'{"a":' * 50_000 + b"1" + b"}" * 50_001,
}


@pytest.mark.parametrize("name", MALFORMED)
def test_malformed_body(gateway, embeddings_net, name):
    for route in GENERATIONS:
        assert_refused(gateway.post(route, MALFORMED[name]))
    assert_refused(embeddings_net.gateway.post(EMBEDDINGS, MALFORMED[name]))


@pytest.mark.parametrize(
    ("route", "field", "value"),
    [
        (CHAT, "messages", []),
        (CHAT, "messages", "Hi"),
        (CHAT, "messages", [{"content": "Hi"}]),
        (CHAT, "messages", [{"role": "wizard", "content": "Hi"}]),
        (CHAT, "messages", [{"role": "user"}]),
        (CHAT, "messages", [{"role": "user", "content": 1}]),
        (CHAT, "temperature", "warm"),
        (CHAT, "temperature", -1),
        (CHAT, "max_tokens", -2),
        (CHAT, "stream", "yes"),
        (CHAT, "n", 0),
        (CHAT, "n", 9),
        (CHAT, "tools", [{"type": "function"}]),
        (CHAT, "response_format", {"type": "xml"}),
        (COMPLETIONS, "prompt", [1, 2, 3]),
        (COMPLETIONS, "echo", True),
        (COMPLETIONS, "suffix", "end"),
        (COMPLETIONS, "best_of", 2),
        (RESPONSES, "input", 1),
        (RESPONSES, "previous_response_id", "resp_1"),
        (RESPONSES, "conversation", "conv_1"),
        (RESPONSES, "background", True),
        (RESPONSES, "include", ["message.output_text.logprobs"]),
        (RESPONSES, "tool_choice", {"type": "web_search"}),
    ],
    ids=str,
)
def test_an_invalid_field_is_named(gateway, unreached, route, field, value):
    reply = gateway.post(route, {**request_for(route, unreached), field: value})
    assert_refused(reply)
    assert (reply.error["param"] or "").startswith(field), reply


@pytest.mark.parametrize(
    "fields",
    [{"input": []}, {"input": [1, 2]}, {"input": None}, {"encoding_format": "hex"}],
    ids=str,
)
def test_invalid_embedding_request(embeddings_net, fields):
    reply = embeddings_net.gateway.ask(EMBEDDINGS, **fields)
    assert_refused(reply)
    assert (reply.error["param"] or "").startswith(*fields), reply


@pytest.mark.parametrize("route", GENERATIONS)
def test_unknown_model(gateway, unreached, route):
    reply = gateway.ask(route, unreached, model=upstream.MODEL)
    assert (reply.status, reply.error["code"]) == (404, "model_not_found")


def test_a_route_of_another_task_type(gateway, embeddings_net, unreached):
    for reply in (gateway.ask(EMBEDDINGS, unreached), embeddings_net.gateway.ask(CHAT)):
        assert reply.status in (400, 404), reply


@pytest.mark.parametrize("chunked", [False, True], ids=["content-length", "chunked"])
def test_oversized_body(gateway, unreached, chunked):
    body = json.dumps(request_for(CHAT, unreached + "x" * MAX_INPUT_BYTES)).encode()
    assert_refused(gateway.post(CHAT, iter([body]) if chunked else body), 413)


def test_a_body_near_the_limit_arrives_intact(gateway, server):
    script = server.script()
    prompt = script.prompt + "x" * (MAX_INPUT_BYTES - 4096)
    assert gateway.ask(CHAT, prompt).text == ANSWER
    assert script.calls[0].body["messages"] == user(prompt)


def test_wrong_content_type(gateway, unreached):
    assert_refused(gateway.ask(CHAT, unreached, {"content-type": "text/plain"}), 415)


def test_wrong_method(gateway):
    assert_refused(gateway.fetch(CHAT), 405)


def test_other_routes_keep_their_error_format(gateway):
    exchange = Exchange(gateway.port, "POST", "/v1/tasks", b"hello")
    assert {"code", "message", "cure"} <= json.loads(exchange.read()).keys()
    assert exchange.response.status == 400


def referring_requests(location, prompt):
    """Yields requests that would make a model server open `location`."""
    text = {"type": "text", "text": prompt}
    for part in [
        {"type": "image_url", "image_url": {"url": location}},
        {"type": "image_url", "image_url": location},
        {"type": "video_url", "video_url": {"url": location}},
        {"type": "audio_url", "audio_url": {"url": location}},
        {"type": "file", "file": {"file_id": location}},
    ]:
        yield CHAT, {"messages": user([text, part])}
    text = {"type": "input_text", "text": prompt}
    for part in [
        {"type": "input_image", "image_url": location},
        {"type": "input_file", "file_url": location},
    ]:
        yield RESPONSES, {"input": user([text, part])}
    schema = {"type": "object", "properties": {"a": {"$ref": location}}}
    named, function = {"name": "a", "schema": schema}, {"name": "a", "parameters": schema}
    yield CHAT, {"response_format": {"type": "json_schema", "json_schema": named}}
    yield CHAT, {"tools": [{"type": "function", "function": function}]}
    yield RESPONSES, {"text": {"format": {"type": "json_schema", **named}}}
    yield RESPONSES, {"tools": [{"type": "function", **function}]}


def test_content_that_names_a_url_or_file_is_refused(gateway, server, unreached, tmp_path):
    file = tmp_path / "image.gif"
    file.touch()
    for location in (f"{server.url}/image.gif", file.as_uri(), str(file)):
        for route, fields in referring_requests(location, unreached):
            reply = gateway.ask(route, unreached, **fields)
            assert reply.status == 400, fields
    assert "/image.gif" not in server.fetched


def test_the_tasks_route_does_not_bypass_these_checks(gateway, server, unreached):
    image = {"type": "image_url", "image_url": {"url": f"{server.url}/image.gif"}}
    task = {"input": {"messages": user([{"type": "text", "text": unreached}, image])}}
    exchange = Exchange(gateway.port, "POST", "/v1/tasks", task)
    assert exchange.read() and exchange.response.status >= 400

    script = server.script()
    task = {"input": {"messages": user(script.prompt), "grammar": "root ::= x"}}
    exchange = Exchange(gateway.port, "POST", "/v1/tasks", task)
    assert json.loads(exchange.read())["answers"]
    assert "grammar" not in script.calls[0].body


def test_inline_images_and_local_references_pass(gateway, server):
    script = server.script()
    image = {"type": "image_url", "image_url": {"url": PIXEL}}
    content = [{"type": "text", "text": script.prompt}, image]
    schema = {"type": "object", "properties": {"a": {"$ref": "#/$defs/a"}}, "$defs": {"a": {}}}
    tools = [{"type": "function", "function": {"name": "a", "parameters": schema}}]
    assert gateway.ask(CHAT, content, tools=tools).status == 200
    assert script.calls[0].body["messages"] == user(content)
    assert script.calls[0].body["tools"] == tools


@pytest.mark.parametrize("route", GENERATIONS)
def test_only_known_fields_and_no_headers_are_forwarded(gateway, server, route):
    script = server.script()
    unknown = {"grammar": "root ::= x", "id_slot": 0, "lora": [], "chat_template": "x"}
    headers = {"authorization": "Bearer callers-key", "cookie": "callers-cookie"}
    reply = gateway.ask(route, script.prompt, headers, temperature=0.5, top_p=0.75, **unknown)
    assert reply.text == ANSWER
    (call,) = script.calls
    assert not unknown.keys() & call.body.keys()
    assert (call.body["temperature"], call.body["top_p"]) == (0.5, 0.75)
    assert call.body["model"] == upstream.MODEL != MODEL
    assert "callers-" not in str(call.headers)


def test_unknown_fields_inside_messages_are_not_forwarded(gateway, server):
    script = server.script()
    part = {"type": "text", "text": script.prompt}
    message = {"role": "user", "content": [{**part, "extra": 1}], "extra": 1}
    assert gateway.post(CHAT, {"model": MODEL, "messages": [message]}).text == ANSWER
    assert "extra" not in json.dumps(script.calls[0].body)


def test_sampling_fields_are_forwarded(gateway, server):
    script = server.script()
    fields = {"seed": 7, "stop": ["\n"], "presence_penalty": 0.5, "frequency_penalty": -0.5}
    assert gateway.ask(CHAT, script.prompt, **fields).text == ANSWER
    assert {name: script.calls[0].body.get(name) for name in fields} == fields


def test_the_order_of_schema_properties_is_kept(gateway, server):
    # A model generates the properties in this order, so "reasoning first" depends on it.
    script = server.script()
    names = ["reasoning", "answer", "confidence"]
    schema = {"type": "object", "properties": {name: {"type": "string"} for name in names}}
    wanted = {"type": "json_schema", "json_schema": {"name": "a", "schema": schema}}
    assert list(json.loads(gateway.ask(CHAT, script.prompt, response_format=wanted).text)) == names
