"""What a model server sends in its own dialect reaches clients in OpenAI's."""

import network
import pytest
from upstream import Call, Upstream, text_of, tokens
from wire import CHAT, GENERATIONS, RESPONSES

streamed_or_not = pytest.mark.parametrize("stream", [False, True], ids=["plain", "stream"])


@streamed_or_not
def test_reasoning_and_usage_details_reach_the_client(
    scripted_net: network.Network, server: Upstream, stream: bool
) -> None:
    def run(call: Call) -> None:
        call.start()
        call.delta({"reasoning": "Hm."})
        call.write(b"event: ping\ndata: 12:00:00\n\n")
        call.delta({"content": "Hi."}, finish_reason="stop")
        usage = {"prompt_tokens": 9, "completion_tokens": 5, "reasoning_tokens": 3}
        call.chunk([], usage={**usage, "prompt_tokens_details": {"cached_tokens": 4}})
        call.done()

    prompt, gateway = server.script(run).prompt, scripted_net.gateway
    options = {"stream_options": {"include_usage": True}} if stream else {}
    chat = gateway.ask(CHAT, prompt, stream=stream, **options)
    assert '"reasoning":"Hm."' in chat.body and '"reasoning_content":"Hm."' in chat.body, chat
    for reply in (chat, gateway.ask(RESPONSES, prompt, stream=stream)):
        assert reply.text == "Hi." and reply.receipt
        assert '"cached_tokens":4' in reply.body and '"reasoning_tokens":3' in reply.body, reply


@streamed_or_not
def test_an_error_in_a_stream_has_its_own_status(
    scripted_net: network.Network, server: Upstream, stream: bool
) -> None:
    def run(call: Call) -> None:
        call.start()
        call.event({"error": {"code": 400, "message": "over the context length"}})
        call.done()

    for route in GENERATIONS:
        reply = scripted_net.gateway.ask(route, server.script(run).prompt, stream=stream)
        assert (reply.status, reply.error["code"]) == (400, "context_length_exceeded"), reply


@streamed_or_not
def test_input_that_the_server_cut_gets_no_receipt(
    scripted_net: network.Network, server: Upstream, stream: bool
) -> None:
    def run(call: Call) -> None:
        call.start()
        call.delta({"content": "Hi."}, finish_reason="stop")
        read = min(len(tokens(text_of(call.body["messages"][0]))), 500)
        call.chunk([], usage={"prompt_tokens": read})
        call.done()

    prompt, gateway = server.script(run).prompt, scripted_net.gateway
    assert gateway.ask(CHAT, prompt + " word" * 499, stream=stream).receipt
    reply = gateway.ask(CHAT, prompt + " word" * 1000, stream=stream)
    assert reply.error["code"] == "context_length_exceeded" and "receipt" not in reply.body, reply
