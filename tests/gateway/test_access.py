"""API keys, host names, CORS, the second listener and the miner's key for its model server."""

import json
import threading

import network
import openai
import pytest
from network import wait_for
from upstream import ANSWER, answer
from wire import CHAT, GENERATIONS, MODEL, MODELS, Exchange, Gateway

from tests.harness.api import free_port

HOST = "llm.example"
GATEWAY_HOST = "public.example"
ORIGIN = "https://app.example"
SERVER_KEY = "key-of-the-model-server"


@pytest.fixture(scope="module")
def net(tmp_path_factory, server):
    """Only the node `keyed` ever has API keys. The test starts the node `public` itself."""
    directory = tmp_path_factory.mktemp("access")
    key_file = directory / "server.key"
    key_file.touch(0o600)
    key_file.write_text(SERVER_KEY + "\n")
    settings = {"api_hosts": HOST, "cors_origins": ORIGIN, "worker_api_key_file": str(key_file)}
    settings["gateway_hosts"] = GATEWAY_HOST
    nodes = [
        {"name": "keyed", "role": "observer"},
        {"name": "public", "role": "observer", "behaviour": "offline"},
    ]
    with network.chat_network(directory, [server.url], nodes=nodes, settings=settings) as net:
        net.wait_until_serving(CHAT, net.nodes["keyed"])
        yield net


@pytest.fixture
def keyed(net):
    return net.nodes["keyed"]


def api_key(net, *arguments, **options):
    return net.cli("api-key", *arguments, "--node", "keyed", **options).stdout.strip()


def bearer(key):
    return {"authorization": f"Bearer {key}"}


def assert_unauthorized(reply):
    assert reply.status == 401 and reply.error["code"] == "invalid_api_key", reply


def test_a_key_works_from_creation_to_revocation(net, keyed):
    key = api_key(net, "create", "app")
    for route in GENERATIONS:
        assert keyed.ask(route, headers=bearer(key)).text == ANSWER
        for headers in ({}, bearer(key[:-1]), bearer(key + "0"), bearer("")):
            assert_unauthorized(keyed.ask(route, headers=headers))
    assert_unauthorized(keyed.fetch(MODELS))
    assert keyed.client(key).models.list().data

    api_key(net, "revoke", "app")
    with pytest.raises(openai.AuthenticationError):
        keyed.client(key).models.list()
    # Revoking the last key must not open the gateway.
    assert_unauthorized(keyed.ask(CHAT))


def test_a_key_is_shown_once_and_stored_hashed(net, keyed):
    key = api_key(net, "create", "secret")
    assert keyed.ask(CHAT, headers=bearer(key)).text == ANSWER
    listed = api_key(net, "list") + api_key(net, "list", "--json")
    assert "secret" in listed and key not in listed
    assert key not in keyed.text("/metrics")
    small = [p for p in keyed.directory.rglob("*") if p.is_file() and p.stat().st_size < 1 << 20]
    assert not [path for path in small if key.encode() in path.read_bytes()]


def test_a_name_cannot_be_taken_twice_and_an_unknown_one_cannot_be_revoked(net, keyed):
    key = api_key(net, "create", "twice")
    assert "twice" in net.cli("api-key", "create", "twice", "--node", "keyed", code=2).stderr
    assert "nobody" in net.cli("api-key", "revoke", "nobody", "--node", "keyed", code=2).stderr
    assert keyed.ask(CHAT, headers=bearer(key)).text == ANSWER


def test_usage_is_counted_for_each_key(net, keyed):
    key = api_key(net, "create", "counted")
    usage = keyed.ask(CHAT, headers=bearer(key)).json["usage"]
    keyed.ask(CHAT, headers=bearer(key), stream=True)
    expected = {name: 2 * usage[name] for name in ("prompt_tokens", "completion_tokens")}
    expected["requests"] = 2

    def is_counted():
        rows = json.loads(api_key(net, "list", "--json"))["keys"]
        (row,) = [row for row in rows if row["name"] == "counted"]
        return {name: row["usage"][name] for name in expected} == expected

    net.wait_for("the usage to be listed", is_counted)


def assert_limited(reply):
    assert reply.status == 429 and reply.error["code"] == "rate_limit_exceeded", reply
    assert int(reply.headers["retry-after"]) >= 1


def test_rate_limit(net, keyed):
    limited, other = api_key(net, "create", "rate", "--rate", "2"), api_key(net, "create", "free")
    assert keyed.ask(CHAT, headers=bearer(limited)).text == ANSWER
    # Sent at once, because the allowance grows while a slow call runs.
    exchanges = [keyed.begin(CHAT, headers=bearer(limited)) for _ in range(9)]
    replies = [exchange.reply() for exchange in exchanges]
    refused = [reply for reply in replies if reply.error]
    assert len(refused) >= 5
    assert_limited(refused[0])
    assert keyed.ask(CHAT, headers=bearer(other)).text == ANSWER


def test_concurrency_limit(net, keyed, server):
    headers = bearer(api_key(net, "create", "narrow", "--concurrency", "2"))
    release = threading.Event()
    script = server.script(lambda call: (call.hold(release), answer(call)))
    first, second = (keyed.begin(CHAT, script.prompt, headers) for _ in range(2))
    wait_for("both calls to arrive", lambda: len(script.calls) == 2)
    assert_limited(keyed.ask(CHAT, headers=headers))

    first.close()
    wait_for("a disconnect to free a place", lambda: not keyed.ask(CHAT, headers=headers).error)
    release.set()
    assert second.reply().text == ANSWER


def test_chat_command_with_a_key(net, tmp_path):
    key = api_key(net, "create", "terminal")
    file = tmp_path / "key"
    file.touch(0o600)
    file.write_text(key + "\n")
    chat = ("chat", "Hi", "--node", "keyed")
    assert ANSWER in net.cli(*chat, "--api-key-file", file).stdout
    assert ANSWER in net.cli(*chat, environment={"OPENAI_API_KEY": key}).stdout
    assert "key" in net.cli(*chat, code=1).stderr


@pytest.mark.parametrize("header", [{"forwarded": "for=127.0.0.1"}, {"x-forwarded-for": "::1"}])
def test_a_proxied_request_needs_a_key(net, header):
    assert net.gateway.ask(CHAT).text == ANSWER
    assert_unauthorized(net.gateway.ask(CHAT, headers=header))


def test_host_names(net):
    for host in ("localhost", HOST, f"{HOST}:8443"):
        assert net.gateway.ask(CHAT, headers={"host": host}).text == ANSWER
    for host in ("other.example", f"{HOST}.other.example", f"x{HOST}"):
        assert net.gateway.ask(CHAT, headers={"host": host}).status == 421


def test_a_gateway_host_opens_no_other_route(net):
    visitor, operator = {"host": GATEWAY_HOST}, {"host": HOST}
    assert net.gateway.ask(CHAT, headers=visitor).text == ANSWER
    assert net.gateway.fetch("/v1/status", visitor).status == 404
    assert Exchange(net.gateway.port, "GET", "/v1/status", None, operator).head().status == 200


def preflight(node, origin, route=CHAT):
    headers = {
        "origin": origin,
        "access-control-request-method": "POST",
        "access-control-request-headers": "authorization,content-type,x-stainless-lang",
    }
    exchange = Exchange(node.port, "OPTIONS", route, None, headers)
    exchange.read()
    return exchange.response


def test_a_listed_origin_may_call_from_a_browser(net, keyed):
    api_key(net, "create", "browser")
    # A preflight request never has a key.
    response = preflight(keyed, ORIGIN)
    assert response.status in (200, 204)
    assert response.getheader("access-control-allow-origin") == ORIGIN
    allowed = response.getheader("access-control-allow-headers").lower()
    assert "authorization" in allowed and ("x-stainless-lang" in allowed or "*" in allowed)

    headers = {"origin": ORIGIN}
    for reply in (
        net.gateway.ask(CHAT, "Hi", headers, stream=True),
        keyed.ask(CHAT, "Hi", headers),
    ):
        assert reply.headers["access-control-allow-origin"] == ORIGIN
        assert "x-request-id" in reply.headers["access-control-expose-headers"]


def test_a_browser_may_send_its_key_as_anthropics_clients_do(net, keyed):
    key, path = api_key(net, "create", "anthropic"), "/v1/messages"
    asking = {"origin": ORIGIN, "access-control-request-headers": "x-api-key,anthropic-version"}
    allowed = Exchange(keyed.port, "OPTIONS", path, None, asking).head()
    assert "x-api-key" in allowed.getheader("access-control-allow-headers")
    body = json.dumps({"model": MODEL, "messages": [{"role": "user", "content": "Hi"}]}).encode()
    for sent, expected in ((key, ANSWER), (key[:-1], "authentication_error")):
        headers = {"origin": ORIGIN, "x-api-key": sent, "content-type": "application/json"}
        exchange = Exchange(keyed.port, "POST", path, body, headers)
        assert expected in exchange.read().decode()
        assert exchange.response.getheader("access-control-allow-origin") == ORIGIN


def test_other_origins_may_not(net, chat_net):
    for node, origin in [(net.gateway, f"{ORIGIN}.other.example"), (chat_net.gateway, ORIGIN)]:
        assert preflight(node, origin).getheader("access-control-allow-origin") is None
        assert "access-control-allow-origin" not in node.fetch(MODELS, {"origin": origin}).headers


def test_the_second_listener_serves_only_openai_routes(net):
    public = Gateway(free_port())
    net.start_manually(net.nodes["public"], "--gateway", f"127.0.0.1:{public.port}")
    net.wait_until_serving(CHAT, public)
    assert public.ask(CHAT, stream=True).text == ANSWER
    for route in ("/v1/status", "/v1/metagraph", "/metrics"):
        assert public.fetch(route).status == 404
    for route in ("/v1/tasks", "/v1/ops"):
        assert public.post(route, {"input": 1}).status == 404

    key = net.cli("api-key", "create", "app", "--node", "public").stdout.strip()
    assert_unauthorized(public.ask(CHAT))
    assert public.ask(CHAT, headers=bearer(key)).text == ANSWER


def test_the_miner_sends_its_own_key_to_the_model_server(net, server):
    script = server.script()
    assert net.gateway.ask(CHAT, script.prompt, bearer("callers-key")).text == ANSWER
    assert script.calls[0].headers["authorization"] == f"Bearer {SERVER_KEY}"
    assert not [path for path, text in net.logs().items() if SERVER_KEY in text]
