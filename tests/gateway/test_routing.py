"""A gateway with three equal miners: spread, affinity, failover and admission."""

import contextlib
import os
import signal
import threading
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import network
import pytest
from network import wait_for
from upstream import ANSWER, SLOTS, answer
from wire import CHAT, MODEL, user


@contextlib.contextmanager
def three_miners(directory, **settings):
    """Yields the testnet and the miners' model servers, which share their scripts."""
    with contextlib.ExitStack() as stack:
        scripts = []
        servers = [stack.enter_context(network.serving(scripts)) for _ in range(3)]
        urls = [server.url for server in servers]
        yield stack.enter_context(network.chat_network(directory, urls, settings=settings)), servers


@pytest.fixture(scope="module")
def healthy_net(tmp_path_factory):
    """No miner ever fails here, so the gateway has no reason to avoid one."""
    with three_miners(tmp_path_factory.mktemp("healthy")) as (net, _):
        yield net


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    with three_miners(tmp_path_factory.mktemp("fleet")) as fleet:
        yield fleet


def unrelated(text=""):
    return f"{uuid.uuid4().hex} {text}"


def ask_until_reached(gateway, script, server, check):
    """Sends unrelated prompts until one has reached `server`."""

    def reached():
        check(gateway.ask(CHAT, unrelated(script.prompt), stream=True))
        return any(call.server is server for call in script.calls)

    wait_for("a call to reach the miner", reached)


def assert_answered(reply):
    assert (reply.text, reply.error) == (ANSWER, None)


def test_unrelated_requests_are_spread_evenly(healthy_net, report_figure):
    net, count = healthy_net, 600

    def miner_of_a_call(_):
        return net.gateway.ask(CHAT, unrelated(), max_tokens=1).receipt["hotkey"]

    with ThreadPoolExecutor(3) as pool:
        calls = Counter(pool.map(miner_of_a_call, range(count)))
    shares = [100 * calls[miner.hotkey] / count for miner in net.miners]
    report_figure("shares of three equal miners: " + ", ".join(f"{s:.1f} %" for s in shares))
    assert all(25 <= share <= 42 for share in shares), shares


def test_a_conversation_prefers_one_miner(healthy_net):
    conversations, turns, favoured = 12, 8, 0
    for _ in range(conversations):
        messages, miners = user(unrelated("context " * 40)), Counter()
        for _ in range(turns):
            reply = healthy_net.gateway.post(CHAT, {"model": MODEL, "messages": messages})
            miners[reply.receipt["hotkey"]] += 1
            messages += [{"role": "assistant", "content": reply.text}, *user(unrelated())]
        favoured += max(miners.values())
    # Without affinity it is at most 50 %. A miner that is briefly slow may lose a turn.
    assert favoured >= 0.8 * conversations * turns


@pytest.mark.parametrize("status", [400, 500, 429])
def test_one_miners_error_is_hidden_by_another_miners_answer(fleet, status):
    net, (faulty, *_) = fleet

    def run(call):
        call.error(status, "refused") if call.server is faulty else answer(call)

    ask_until_reached(net.gateway, faulty.script(run), faulty, assert_answered)


def test_a_second_miner_confirms_a_400_and_no_third_is_asked(fleet):
    net, servers = fleet
    script = servers[0].script(lambda call: call.error(400, "refused"))
    assert net.gateway.ask(CHAT, script.prompt).status == 400
    assert len({call.server for call in script.calls}) == len(script.calls) == 2


def test_all_miners_busy(tmp_path):
    release = threading.Event()

    def run(call):
        call.start()
        call.text("partial")
        call.hold(release)
        call.finish()

    with three_miners(tmp_path, gateway_queue_time="1s") as (net, servers):
        script = servers[0].script(run)
        held = []
        while (
            exchange := net.gateway.begin(CHAT, script.prompt, stream=True)
        ).head().status == 200:
            held.append(exchange)
            assert len(held) <= 3 * SLOTS
        refused = exchange.reply()
        assert (refused.status, refused.error["code"]) == (429, "miners_busy")
        assert int(refused.headers["retry-after"]) >= 1
        # All calls have one prefix, yet they filled every miner, except for its share for rounds.
        assert list(Counter(call.server for call in script.calls).values()) == [SLOTS * 3 // 4] * 3

        release.set()
        assert [exchange.reply().error for exchange in held] == [None] * len(held)
        net.wait_until_idle()
        assert_answered(net.gateway.ask(CHAT))


def test_a_queued_call_gets_the_next_free_slot(tmp_path, server):
    release = threading.Event()
    script = server.script(lambda call: (call.hold(release), answer(call)))
    settings = {"worker_concurrency": "2", "gateway_queue_time": "10m"}
    with network.chat_network(tmp_path, [server.url], settings=settings) as net:
        net.wait_until_idle()
        exchanges = [net.gateway.begin(CHAT, script.prompt) for _ in range(3)]
        wait_for("a queued call", lambda: net.gateway.metric("ganglion_gateway_queued_calls"))
        release.set()
        for exchange in exchanges:
            assert_answered(exchange.reply())


def hold_on(victim, gateway, pool, *, stream, token):
    """Leaves one call unfinished on a model server, and returns its future reply."""
    waiting, received = threading.Event(), threading.Event()

    def run(call):
        if call.server is not victim:
            return answer(call)
        call.start()
        call.delta({"content": "partial"} if token else {"role": "assistant", "content": None})
        waiting.set()
        call.hold()

    def ask():
        exchange = gateway.begin(CHAT, unrelated(script.prompt), stream=stream)
        exchange.head()
        received.set()
        return exchange.reply()

    script = victim.script(run)
    for _ in range(200):
        received.clear()
        future = pool.submit(ask)
        wait_for("an answer or a held call", lambda f=future: f.done() or waiting.is_set())
        if waiting.is_set():
            if stream and token:
                wait_for("the first token", received.is_set)
            return future
        assert_answered(future.result())
    pytest.fail("no call reached the miner")


def test_killing_a_miner_fails_no_call_that_has_no_token_yet(tmp_path, report_figure):
    stop, replies = threading.Event(), []

    def load(stream):
        while not stop.is_set():
            replies.append(net.gateway.ask(CHAT, unrelated(slow.prompt), stream=stream))

    def wait_for_more_calls():
        goal = len(replies) + 60
        wait_for("more calls", lambda: len(replies) >= goal or any(c.done() for c in clients))

    with (
        ThreadPoolExecutor(16) as pool,
        three_miners(tmp_path, worker_concurrency="32") as (net, (victim, *_)),
    ):
        slow = victim.script(lambda call: (call.hold(seconds=0.1), answer(call)))
        clients = [pool.submit(load, index % 2 == 0) for index in range(12)]
        try:
            wait_for_more_calls()
            untouched = [
                hold_on(victim, net.gateway, pool, stream=stream, token=token)
                for stream, token in [(True, False), (False, False), (False, True)]
            ]
            begun = hold_on(victim, net.gateway, pool, stream=True, token=True)
            os.kill(net.nodes["miner-1"].pid, signal.SIGKILL)
            for future in untouched:
                assert_answered(future.result())
            assert (begun.result().text, begun.result().error["code"]) == (
                "partial",
                "miner_failed",
            )
            wait_for_more_calls()
        finally:
            stop.set()
        for client in clients:
            client.result()

    failed = [reply for reply in replies if reply.error]
    assert all(reply.events and reply.text for reply in failed), failed
    assert all(reply.text == ANSWER for reply in replies if not reply.error)
    report_figure(f"a miner killed during {len(replies)} calls: {len(failed)} failed mid-stream")


def test_without_a_running_miner_the_gateway_says_so(tmp_path, server):
    with network.chat_network(tmp_path, [server.url], settings={"gateway_queue_time": "1s"}) as net:
        net.control("stop", "miner-1")
        wait_for("the miner to stop", lambda: net.gateway.ask(CHAT).error)
        reply = net.gateway.ask(CHAT, stream=True)
        assert (reply.status, reply.error["code"]) in [(503, "no_miner"), (502, "miner_failed")]
        net.control("start", "miner-1")
        net.wait_until_serving(CHAT)
