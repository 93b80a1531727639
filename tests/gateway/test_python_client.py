"""OpenAI's Python client works on every route."""

import json

import openai
import pytest
from pydantic import BaseModel
from upstream import ANSWER, CONTEXT_LENGTH, LOGPROB, PROMPT_TOKENS, TOOL_ARGUMENTS, tokens, vector
from wire import MODEL, decode_vector, user

TOKENS = tokens(ANSWER)
TOO_LONG = "word " * (CONTEXT_LENGTH + 1)
PARAMETERS = {"type": "object", "properties": {"city": {"type": "string"}}, "required": ["city"]}
FUNCTIONS = [{"name": name, "parameters": PARAMETERS} for name in ("weather", "time")]
CHAT_TOOLS = [{"type": "function", "function": function} for function in FUNCTIONS]
RESPONSES_TOOLS = [{"type": "function", "strict": False, **function} for function in FUNCTIONS]
CALLS = [("weather", TOOL_ARGUMENTS), ("time", TOOL_ARGUMENTS)]

streamed_or_not = pytest.mark.parametrize("stream", [False, True], ids=["plain", "stream"])


class Place(BaseModel):
    city: str
    height: int


@pytest.fixture(scope="module")
def client(chat_net):
    return chat_net.gateway.client()


@pytest.fixture(scope="module")
def embeddings(embeddings_net):
    return embeddings_net.gateway.client().embeddings


def complete(client, stream, **request):
    """Returns a chat completion, which the client's stream helper may have assembled."""
    if not stream:
        return client.chat.completions.create(model=MODEL, **request)
    options = {"include_usage": True}
    with client.chat.completions.stream(model=MODEL, stream_options=options, **request) as events:
        return events.get_final_completion()


def respond(client, stream, **request):
    if not stream:
        return client.responses.parse(model=MODEL, **request)
    with client.responses.stream(model=MODEL, **request) as events:
        return events.get_final_response()


def test_models_show_the_subnets_model(client):
    (model,) = client.models.list()
    assert (model.id, model.context_length) == (MODEL, CONTEXT_LENGTH)
    assert client.models.retrieve(MODEL) == model
    with pytest.raises(openai.NotFoundError) as caught:
        client.models.retrieve("other")
    assert caught.value.code == "model_not_found"
    assert caught.value.request_id


@pytest.mark.parametrize("name", ["bootnode", "validator", "miner-1"])
def test_every_node_is_a_gateway(chat_net, name):
    node = chat_net.nodes[name]
    chat_net.wait_until_serving("/v1/chat/completions", node)
    assert complete(node.client(), True, messages=user("Hi")).choices[0].message.content == ANSWER


@streamed_or_not
def test_chat(client, chat_net, stream):
    completion = complete(client, stream, messages=user("Hi"))
    (choice,) = completion.choices
    assert (choice.message.role, choice.message.content) == ("assistant", ANSWER)
    assert (choice.finish_reason, completion.model) == ("stop", MODEL)
    usage = completion.usage
    assert (usage.prompt_tokens, usage.completion_tokens) == (PROMPT_TOKENS, len(TOKENS))
    assert usage.total_tokens == PROMPT_TOKENS + len(TOKENS)


def test_completions_and_requests_have_their_own_ids(client):
    first, second = (complete(client, False, messages=user("Hi")) for _ in range(2))
    assert first.id != second.id
    assert first._request_id != second._request_id


@pytest.mark.parametrize("include_usage", [False, True])
def test_a_chat_stream_has_usage_only_on_request(client, include_usage):
    options = {"stream_options": {"include_usage": True}} if include_usage else {}
    chunks = list(
        client.chat.completions.create(model=MODEL, messages=user("Hi"), stream=True, **options)
    )
    if include_usage:
        last = chunks.pop()
        assert (last.choices, last.usage.completion_tokens) == ([], len(TOKENS))
    assert not any(chunk.usage for chunk in chunks)
    assert chunks[0].choices[0].delta.role == "assistant"
    assert "".join(chunk.choices[0].delta.content or "" for chunk in chunks) == ANSWER
    assert chunks[-1].choices[0].finish_reason == "stop"


@pytest.mark.parametrize("limit", ["max_tokens", "max_completion_tokens"])
def test_chat_token_limit(client, limit):
    (choice,) = complete(client, False, messages=user("Hi"), **{limit: 2}).choices
    assert (choice.message.content, choice.finish_reason) == ("".join(TOKENS[:2]), "length")


@streamed_or_not
def test_chat_tools_with_a_follow_up(client, stream):
    messages = user("Weather and time?")
    (choice,) = complete(client, stream, messages=messages, tools=CHAT_TOOLS).choices
    calls = choice.message.tool_calls
    assert choice.finish_reason == "tool_calls"
    assert [(c.function.name, json.loads(c.function.arguments)) for c in calls] == CALLS

    messages.append(choice.message)
    for call, result in zip(calls, ["rain", "noon"], strict=True):
        messages.append({"role": "tool", "tool_call_id": call.id, "content": result})
    (choice,) = complete(client, stream, messages=messages, tools=CHAT_TOOLS).choices
    assert choice.message.content == "weather said rain; time said noon"


@streamed_or_not
def test_chat_json_schema(client, stream):
    request = {"messages": user("A place?"), "response_format": Place}
    parse = client.chat.completions.parse
    completion = complete(client, True, **request) if stream else parse(model=MODEL, **request)
    assert completion.choices[0].message.parsed == Place(city="Zürich", height=42)


@streamed_or_not
def test_chat_logprobs(client, stream):
    completion = complete(client, stream, messages=user("Hi"), logprobs=True, top_logprobs=1)
    entries = completion.choices[0].logprobs.content
    assert [(entry.token, entry.logprob) for entry in entries] == [(t, LOGPROB) for t in TOKENS]
    assert [entry.top_logprobs[0].token for entry in entries] == TOKENS
    assert b"".join(bytes(entry.bytes) for entry in entries).decode() == ANSWER


@streamed_or_not
def test_chat_with_several_choices(client, stream):
    choices = complete(client, stream, messages=user("Hi"), n=3).choices
    found = [(choice.index, choice.message.content, choice.finish_reason) for choice in choices]
    assert found == [(index, ANSWER, "stop") for index in range(3)]


@streamed_or_not
def test_too_long_a_context(client, stream):
    for create, content in [
        (client.chat.completions.create, {"messages": user(TOO_LONG)}),
        (client.completions.create, {"prompt": TOO_LONG}),
        (client.responses.create, {"input": TOO_LONG}),
    ]:
        with pytest.raises(openai.BadRequestError) as caught:
            create(model=MODEL, stream=stream, **content)
        assert caught.value.code == "context_length_exceeded"


def test_legacy_completion(client):
    completion = client.completions.create(model=MODEL, prompt="Hi", max_tokens=3, logprobs=1)
    (choice,) = completion.choices
    assert (choice.text, choice.finish_reason) == ("".join(TOKENS[:3]), "length")
    assert (choice.logprobs.tokens, choice.logprobs.token_logprobs) == (TOKENS[:3], [LOGPROB] * 3)
    assert (completion.model, completion.usage.completion_tokens) == (MODEL, 3)


def test_legacy_completion_stream(client):
    *chunks, last = client.completions.create(
        model=MODEL, prompt="Hi", logprobs=1, stream=True, stream_options={"include_usage": True}
    )
    choices = [chunk.choices[0] for chunk in chunks]
    assert "".join(choice.text for choice in choices) == ANSWER
    assert [token for c in choices if c.logprobs for token in c.logprobs.tokens] == TOKENS
    assert choices[-1].finish_reason == "stop"
    assert (last.choices, last.usage.completion_tokens) == ([], len(TOKENS))


@streamed_or_not
def test_response(client, stream):
    response = respond(client, stream, input="Hi", instructions="Be brief.", metadata={"a": "b"})
    assert (response.status, response.output_text, response.model) == ("completed", ANSWER, MODEL)
    assert (response.instructions, response.metadata) == ("Be brief.", {"a": "b"})
    usage = response.usage
    assert (usage.input_tokens, usage.output_tokens) == (PROMPT_TOKENS, len(TOKENS))


def test_response_events_come_in_order(client):
    events = list(client.responses.create(model=MODEL, input="Hi", stream=True))
    assert list(dict.fromkeys(event.type.removeprefix("response.") for event in events)) == [
        "created",
        "in_progress",
        "output_item.added",
        "content_part.added",
        "output_text.delta",
        "output_text.done",
        "content_part.done",
        "output_item.done",
        "completed",
    ]
    assert "".join(e.delta for e in events if e.type == "response.output_text.delta") == ANSWER
    assert events[-4].text == ANSWER
    assert events[-1].response.output == [events[-2].item]


@streamed_or_not
def test_response_token_limit(client, stream):
    request = {"model": MODEL, "input": "Hi", "max_output_tokens": 2}
    response = client.responses.create(stream=stream, **request)
    if stream:
        last = list(response)[-1]
        assert last.type == "response.incomplete"
        response = last.response
    assert (response.status, response.output_text) == ("incomplete", "".join(TOKENS[:2]))
    assert response.incomplete_details.reason == "max_output_tokens"


@streamed_or_not
def test_response_tools_with_a_follow_up(client, stream):
    items = user("Weather and time?")
    calls = respond(client, stream, input=items, tools=RESPONSES_TOOLS).output
    assert [(call.name, json.loads(call.arguments)) for call in calls] == CALLS

    items += calls
    for call, result in zip(calls, ["rain", "noon"], strict=True):
        items.append({"type": "function_call_output", "call_id": call.call_id, "output": result})
    response = respond(client, stream, input=items, tools=RESPONSES_TOOLS)
    assert response.output_text == "weather said rain; time said noon"


@streamed_or_not
def test_response_structured_output(client, stream):
    response = respond(client, stream, input="A place?", text_format=Place)
    assert response.output_parsed == Place(city="Zürich", height=42)


@pytest.mark.parametrize("encoding", [openai.omit, "float", "base64"], ids=["default", "f", "b64"])
def test_embeddings(embeddings, encoding):
    texts = ["one", "two words", "café 🦀"]
    result = embeddings.create(model=MODEL, input=texts, encoding_format=encoding)
    decode = decode_vector if encoding == "base64" else list
    found = [(one.index, decode(one.embedding)) for one in result.data]
    assert found == list(enumerate(map(vector, texts)))
    assert (result.model, result.usage.prompt_tokens) == (MODEL, 5)


def test_embedding_of_one_string(embeddings):
    (one,) = embeddings.create(model=MODEL, input="one").data
    assert one.embedding == vector("one")


def test_an_overlong_embedding_input_is_the_callers_error(embeddings):
    with pytest.raises(openai.BadRequestError) as caught:
        embeddings.create(model=MODEL, input=["short", TOO_LONG])
    assert caught.value.code == "context_length_exceeded"
