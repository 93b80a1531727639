"""What clients rely on at the level of HTTP: complete responses, and refusals that arrive."""

import http.client
import json

import network
import pytest
from upstream import ANSWER, answer
from wire import CHAT, GENERATIONS, RESPONSES, TIMEOUT, Exchange, Gateway, request_for

from tests.harness.api import free_port

# Far more than the buffers of a socket hold.
LARGE = b" " * (20 << 20)
ORIGIN = "https://app.example"


@pytest.fixture(scope="module")
def net(tmp_path_factory, server):
    """The node `keyed` has a second listener, and a key whose rate is used up."""
    directory = tmp_path_factory.mktemp("clients")
    nodes = [{"name": "keyed", "role": "observer", "behaviour": "offline"}]
    options = {"nodes": nodes, "settings": {"cors_origins": ORIGIN}}
    with network.chat_network(directory, [server.url], **options) as net:
        net.second = Gateway(free_port())
        where = ["--data-dir", net.nodes["keyed"].directory]
        net.start_manually(net.nodes["keyed"], "--gateway", f"127.0.0.1:{net.second.port}")
        net.wait_until_serving(CHAT, net.second)
        key = net.cli("api-key", "create", "app", "--rate", "1", *where).stdout.strip()
        net.bearer = {"authorization": f"Bearer {key}"}
        yield net


def send(port, method, path, body, headers):
    """Sends the whole body before it reads, and fails if the connection breaks."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)
    connection.request(method, path, body, {"content-type": "application/json", **headers})
    with connection.getresponse() as response:
        value = json.load(response)
    connection.close()
    return response.status, value.get("error", value)["message"]


@pytest.mark.parametrize(("connection", "chunked"), [("close", False), ("keep-alive", True)])
def test_every_refusal_reaches_a_client_with_a_large_body(net, connection, chunked):
    api, keyed, second = net.gateway.port, net.nodes["keyed"].port, net.second.port
    net.second.ask(CHAT, headers=net.bearer)
    stranger, text = {"host": "stranger.example"}, {"content-type": "text/plain"}
    for port, method, path, headers, expected in [
        (keyed, "POST", CHAT, {}, {401}),
        (second, "POST", CHAT, {}, {401}),
        # The key's rate allows a request now and then.
        (second, "POST", CHAT, net.bearer, {429, 413}),
        (second, "POST", CHAT, stranger, {421}),
        (second, "POST", "/v1/tasks", {}, {404}),
        (api, "POST", CHAT, {}, {413}),
        (api, "POST", CHAT, text, {415}),
        (api, "PUT", CHAT, {}, {405}),
        (api, "POST", CHAT, {"x-ganglion-miner": "x"}, {403}),
        (api, "POST", "/v1/tasks", {}, {413}),
        (api, "POST", "/v1/tasks", stranger, {421}),
        (api, "POST", "/v1/ops", {}, {401, 413}),
        (api, "POST", "/v1/status", {}, {405, 413}),
        (api, "POST", "/nowhere", {}, {404, 413}),
    ]:
        body, headers = iter([LARGE]) if chunked else LARGE, {**headers, "connection": connection}
        status, message = send(port, method, path, body, headers)
        assert status in expected, (port, method, path, headers, message)


@pytest.mark.parametrize("path", [CHAT, "/v1/tasks"])
def test_a_refusal_does_not_wait_for_the_body(net, path):
    headers = {"content-length": str(len(LARGE))}
    assert send(net.gateway.port, "POST", path, None, headers)[0] == 413


def test_a_base_url_without_v1_is_named_on_both_listeners(net):
    # Other routes take much smaller bodies than a conversation.
    for body in (b"{}", b" " * 500_000):
        for port in (net.gateway.port, net.second.port):
            status, message = send(port, "POST", "/chat/completions", body, {})
            assert status == 404 and "must end in /v1" in message


def test_a_task_that_miners_call_invalid_is_the_clients_error(net):
    task = json.dumps({"input": {"messages": 1}})
    status, message = send(net.gateway.port, "POST", "/v1/tasks", task, {})
    assert status == 400 and "/v1/tasks/sample" in message


@pytest.mark.parametrize("route", GENERATIONS)
def test_a_web_page_may_read_what_was_ignored(net, route):
    reply = net.gateway.ask(route, headers={"origin": ORIGIN}, min_tokens=3, stream=True)
    assert reply.headers["x-ganglion-ignored"] == "min_tokens"
    assert "x-ganglion-ignored" in reply.headers["access-control-expose-headers"]


# What Open Responses requires of a response, beyond OpenAI's schema.
REQUIRED = {
    *("completed_at", "status", "previous_response_id", "truncation", "text", "reasoning"),
    *("presence_penalty", "frequency_penalty", "top_logprobs", "usage", "max_output_tokens"),
    *("max_tool_calls", "store", "background", "service_tier", "safety_identifier"),
    "prompt_cache_key",
}


def test_every_response_object_has_the_required_members(net):
    tools = [{"type": "function", "name": "f"}, {"type": "web_search"}]
    fields = {"tools": tools, "text": {"verbosity": "low"}, "reasoning": {"summary": "auto"}}
    events = net.gateway.ask(RESPONSES, stream=True, **fields).events
    responses = [event["response"] for event in events if "response" in event]
    for response in [*responses, net.gateway.ask(RESPONSES, **fields).json]:
        assert response.keys() >= REQUIRED
        assert (response["completed_at"] is None) == (response["status"] == "in_progress")
        assert response["text"]["format"] == {"type": "text"}
        assert response["reasoning"].keys() == {"effort", "summary"}
        (tool,) = response["tools"]
        assert tool.keys() == {"type", "name", "description", "parameters", "strict"}


def test_a_call_names_the_namespace_of_its_function(net):
    function = {"type": "function", "name": "f"}
    tools = [{"type": "namespace", "name": "files", "description": "", "tools": [function]}]
    (call,) = net.gateway.ask(RESPONSES, tools=tools).json["output"]
    assert (call["namespace"], call["name"]) == ("files", "f")


def test_responses_report_usage_details(net, server):
    def reports_details(call):
        call.start()
        call.text(ANSWER)
        details = {
            "prompt_tokens_details": {"cached_tokens": 4},
            "completion_tokens_details": {"reasoning_tokens": 2},
        }
        call.chunk([], usage={"prompt_tokens": 7, "completion_tokens": 5, **details})
        call.finish()

    usage = net.gateway.ask(RESPONSES, server.script(reports_details).prompt).json["usage"]
    assert usage["input_tokens_details"]["cached_tokens"] == 4
    assert usage["output_tokens_details"]["reasoning_tokens"] == 2


@pytest.mark.slow
def test_a_stream_begins_with_comments_while_the_model_is_silent(scripted_net, server):
    prompt = server.script(lambda call: (call.hold(seconds=20), answer(call))).prompt
    gateway = scripted_net.gateway
    exchanges = [gateway.begin(route, prompt, stream=True) for route in GENERATIONS]
    with gateway.client() as client:
        chunks = client.chat.completions.create(**request_for(CHAT, prompt), stream=True)
        assert "".join(chunk.choices[0].delta.content or "" for chunk in chunks) == ANSWER
    for reply in map(Exchange.reply, exchanges):
        assert reply.body.startswith(": keep-alive\n\n") and reply.text == ANSWER


@pytest.mark.slow
def test_a_body_that_never_comes_gets_408(scripted_net):
    headers = {"content-type": "application/json", "content-length": "100"}
    port = scripted_net.gateway.port
    for exchange in [Exchange(port, "POST", path, None, headers) for path in (CHAT, "/v1/tasks")]:
        assert exchange.read() and exchange.response.status == 408
