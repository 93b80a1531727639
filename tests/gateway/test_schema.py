"""The checks in wire.py reject what the model server sends, so passing them means something."""

import json

import openai_schema
import pytest
from wire import CHAT, COMPLETIONS, EMBEDDINGS, MODELS, Exchange, Reply, request_for

pytestmark = pytest.mark.skipif(not openai_schema.PATH, reason="needs OpenAI's schema")


@pytest.mark.parametrize(
    ("route", "body", "complaint"),
    [
        (MODELS, None, "'owned_by' is a required property"),
        (CHAT, request_for(CHAT, "Hi", logprobs=True), "invalid CreateChatCompletionStream"),
        (CHAT, request_for(CHAT, "word " * 600), "invalid ErrorResponse"),
        (EMBEDDINGS, request_for(EMBEDDINGS, "word " * 600), "invalid ErrorResponse"),
    ],
    ids=["models", "logprobs", "chat-error", "embeddings-error"],
)
def test_the_model_servers_own_replies_are_invalid(server, route, body, complaint):
    exchange = Exchange(server.server_port, "POST" if body else "GET", route, body)
    data, response = exchange.read(), exchange.response
    with pytest.raises(AssertionError, match=complaint):
        Reply(route, response.status, [*response.getheaders(), ("x-request-id", "1")], data)


def test_a_stream_without_a_finish_reason_is_invalid():
    choice = {"index": 0, "text": "Hi", "logprobs": None, "finish_reason": None}
    chunk = {"id": "1", "object": "text_completion", "created": 1, "model": "m"}
    headers = [("x-request-id", "1"), ("content-type", "text/event-stream")]

    def parse(*choices):
        events = [*(json.dumps({**chunk, "choices": [c]}) for c in choices), "[DONE]"]
        return Reply(COMPLETIONS, 200, headers, "".join(f"data: {e}\n\n" for e in events).encode())

    assert parse(choice, {**choice, "finish_reason": "stop"}).text == "HiHi"
    with pytest.raises(AssertionError):
        parse(choice)
