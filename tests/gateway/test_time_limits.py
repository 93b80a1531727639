"""Calls that stall or never end are stopped; calls that make progress are not."""

import contextlib
import http.client
import json
import socket
from concurrent.futures import ThreadPoolExecutor

import network
import pytest
from network import wait_for
from upstream import ANSWER, answer
from wire import CHAT, GENERATIONS, TIMEOUT, Exchange, request_for, user


def is_silent(call):
    call.hold()


def stalls(call):
    call.start()
    call.text("partial")
    call.hold()


def repeating(send):
    def run(call):
        call.start()
        call.text("partial")
        while True:
            send(call)
            call.hold(seconds=0.2)

    return run


def assert_all_time_out(net, server, runs):
    """Runs each script on all routes at once, streamed and not."""
    cases = [
        (route, stream, server.script(run))
        for run in runs
        for route in GENERATIONS
        for stream in (False, True)
    ]

    def have_all_arrived():
        """On a slow machine, a call may expire before it reaches its script, and shows nothing."""
        exchanges = [
            net.gateway.begin(route, script.prompt, stream=stream)
            for route, stream, script in cases
            if not script.calls
        ]
        for exchange in exchanges:
            reply = exchange.reply()
            assert reply.error and reply.error["code"] == "timeout", reply
            assert reply.events or reply.status == 504, reply
        return not exchanges

    wait_for("a call to each script", have_all_arrived)
    for *_, script in cases:
        wait_for("the model server to stop", lambda s=script: all(c.closed_at for c in s.calls))
    net.wait_until_idle()
    net.wait_until_serving(CHAT)


def test_a_stalled_call_times_out(tmp_path, server):
    settings = {"gateway_stall_timeout": "3s", "worker_concurrency": "64"}
    with network.chat_network(tmp_path, [server.url], settings=settings) as net:
        pings = repeating(lambda call: call.write(b": ping\n\n"))
        empty = repeating(lambda call: call.delta({}))
        assert_all_time_out(net, server, [is_silent, stalls, pings, empty])
        assert net.gateway.metric("ganglion_gateway_miner_failures_total", reason="stalled") > 0


def test_a_call_that_never_ends_times_out(tmp_path, server):
    settings = {"call_time_limit": "3s", "worker_concurrency": "64"}
    with network.chat_network(tmp_path, [server.url], settings=settings) as net:
        assert_all_time_out(net, server, [is_silent, repeating(lambda call: call.text("more"))])


@pytest.mark.slow
def test_a_call_may_outlast_the_time_limit_of_other_routes(scripted_net, server):
    prompt = server.script(lambda call: (call.hold(seconds=12), answer(call))).prompt
    gateway = scripted_net.gateway
    task = {"input": {"messages": user(prompt)}, "timeout_ms": 80_000}
    task = Exchange(gateway.port, "POST", "/v1/tasks", task)
    with ThreadPoolExecutor() as pool:
        replies = pool.map(lambda stream: gateway.ask(CHAT, prompt, stream=stream), [False, True])
    assert [(reply.text, reply.error) for reply in replies] == [(ANSWER, None)] * 2
    assert len(json.loads(task.read())["answers"]) == 1


def send_head(gateway, length):
    """Opens a connection with a small receive buffer, and sends the head of a chat request."""
    client = socket.socket()
    client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    client.settimeout(TIMEOUT)
    client.connect(("127.0.0.1", gateway.port))
    head = ["host: localhost", "content-type: application/json", f"content-length: {length}"]
    client.sendall("\r\n".join([f"POST {CHAT} HTTP/1.1", *head, "", ""]).encode())
    return client


@pytest.mark.slow
def test_a_client_that_never_reads_is_dropped(tmp_path, server):
    def floods(call):
        call.start()
        while True:
            call.text("x" * 100)

    limit = 16 << 20
    script = server.script(floods)
    body = json.dumps(request_for(CHAT, script.prompt, stream=True)).encode()
    with (
        network.chat_network(tmp_path, [server.url], task={"max_output_bytes": limit}) as net,
        send_head(net.gateway, len(body)) as client,
    ):
        client.sendall(body)
        (call,) = wait_for("the call to arrive", lambda: script.calls)

        def is_dropped():
            assert net.gateway.ask(CHAT, stream=True).text == ANSWER
            return call.closed_at

        wait_for("the model server to stop", is_dropped)
        net.wait_until_idle()
        # The size limit would have counted as a failure.
        assert net.gateway.metric("ganglion_gateway_requests_total", result="cancelled") == 1

        received = bytearray()
        response = http.client.HTTPResponse(client)
        with contextlib.suppress(ConnectionError, http.client.IncompleteRead):
            response.begin()
            while data := response.read1():
                received += data
        assert b"[DONE]" not in received


@pytest.mark.slow
def test_a_client_that_never_finishes_its_request_is_dropped(scripted_net):
    with send_head(scripted_net.gateway, 1000) as client:
        client.sendall(b'{"model":')
        assert scripted_net.gateway.ask(CHAT).text == ANSWER
        # Either an error status, or the end of the connection.
        assert client.recv(10) in (b"HTTP/1.1 4", b"")
    scripted_net.wait_until_idle()
