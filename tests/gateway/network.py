"""Runs testnets with a gateway, and scripted model servers."""

import contextlib
import sys
import time

import upstream
from wire import CHAT, EMBEDDINGS, MODEL, TIMEOUT, Gateway

from tests.harness import checks, testnet
from tests.harness.api import in_thread
from tests.harness.processes import attempt, find_binary, log_tails, logs

SCRIPTED_SERVICE = {
    "name": "model",
    "command": [sys.executable, "-I", "-S", upstream.__file__, "--port", "{port}"],
}
# These outlast the watchdog, so they neither fail a slow call nor end one that a test expects
# something else to end.
NO_TIME_LIMITS = {"gateway_stall_timeout": "1h", "call_time_limit": "1h"}
# The testnets that are running, for the report of a failed test.
RUNNING = []


def wait_for(what, probe, seconds=TIMEOUT, **options):
    """Calls the harness's `wait_for` with the defaults of these tests."""
    return checks.wait_for(what, probe, seconds, pause=0.05, **options)


class Node(testnet.Node, Gateway):
    def __init__(self, net, record):
        super().__init__(net, record)
        Gateway.__init__(self, self.port)
        self.timeout = TIMEOUT

    def round_results(self):
        """Returns a validator's results for miners in its finished rounds."""
        reports = filter(None, (row.get("validator") for row in self.finished_rounds().values()))
        return [result for report in reports for result in report["miners"]]


class Network(testnet.Testnet):
    """A running testnet with an observer called `gateway`."""

    node_type = Node

    def __init__(self, directory):
        super().__init__(find_binary(), directory)

    @property
    def gateway(self):
        return self.nodes["gateway"]

    @property
    def miners(self):
        return self.role("miner")

    def cli(self, *arguments, stdin="", code=0, environment=None):
        env = {**self.environment, **(environment or {})}
        result = attempt(self.binary, *map(str, arguments), env=env, input=stdin, timeout=TIMEOUT)
        assert result.returncode == code, result
        return result

    def wait_until_serving(self, route, gateway=None):
        """Waits until every miner has answered a call through the gateway."""
        pending = {miner.hotkey for miner in self.miners}

        def all_answered():
            limit = {} if route == EMBEDDINGS else {"max_tokens": 1}
            reply = (gateway or self.gateway).ask(route, f"Hi {time.time_ns()}", **limit)
            if reply.status == 200:
                pending.discard(reply.receipt["hotkey"])
            return not pending

        self.wait_for("an answer from every miner", all_answered)

    def pay(self):
        """Returns each miner's part of what all miners were paid in the last epoch."""
        rows = {row["hotkey"]: row for row in self.gateway.get("/v1/metagraph")["rows"]}
        paid = {miner.name: int(rows[miner.hotkey]["paid_rao"]) for miner in self.miners}
        return {name: rao / (sum(paid.values()) or 1) for name, rao in paid.items()}

    def wait_until_idle(self):
        def is_idle():
            metrics = self.gateway.metrics()
            calls = [metrics[f"ganglion_gateway_{kind}_calls"] for kind in ("active", "queued")]
            calls += [miner.metric("ganglion_miner_active_calls") for miner in self.miners]
            return not any(calls)

        wait_for("all calls to be released", is_idle)

    def logs(self):
        return {path: path.read_text(errors="replace") for path in logs(self.directory)}


@contextlib.contextmanager
def from_tables(directory, tables, nodes, route=None):
    """Runs a testnet of `nodes` and a gateway. With `route`, waits until all miners serve it."""
    nodes = [("[[node]]", node) for node in [*nodes, {"name": "gateway", "role": "observer"}]]
    net = Network(directory)
    RUNNING.append(net)
    with contextlib.ExitStack() as stack:
        stack.callback(RUNNING.remove, net)
        try:
            stack.enter_context(net.running(testnet.toml([*tables, *nodes]), genesis_in=3))
            net.wait_until_started()
            if route:
                net.wait_until_serving(route)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{log_tails(directory)}") from None
        yield net


def running(directory, task, params, nodes, *, services=(), settings=None, times=None, route=None):
    tables = [
        ("[testnet]", times or {"epoch_length": "10s"}),
        ("[manifest.task]", {"batch_size": 2, **task}),
        ("[manifest.task.params]", params),
        ("[settings]", settings),
        *(("[[service]]", service) for service in services),
    ]
    return from_tables(directory, tables, nodes, route)


def chat_network(directory, urls, *, task=None, nodes=(), settings=None, **options):
    """Runs a chat subnet with one miner for each URL: `miner-1`, `miner-2` and so on."""
    miners = [{"name": f"miner-{n}", "role": "miner", "url": url} for n, url in enumerate(urls, 1)]
    return running(
        directory,
        {"type": "chat", "scorer": "chat-quiz", **(task or {})},
        {"model": MODEL, "context_length": upstream.CONTEXT_LENGTH, "probes": 0},
        [{"name": "validator", "role": "validator"}, *miners, *nodes],
        settings=NO_TIME_LIMITS | (settings or {}),
        route=CHAT,
        **options,
    )


def fidelity_network(directory, task, params, url, **options):
    """Runs a subnet whose validator and miner use the same model server."""
    return running(
        directory,
        {"type": task, "scorer": f"{task}-fidelity"},
        {"model": MODEL, "probes": 0, **params},
        [{"name": role, "role": role, "url": url} for role in ("validator", "miner")],
        route=CHAT if task == "chat" else EMBEDDINGS,
        **options,
    )


def track_tables(task, params, *, least_score=0, **tracks):
    """Returns the tables of a subnet whose tracks are each given as (share, own params)."""
    tables = [
        ("", {"rules": 4}),
        ("[manifest.task]", {"batch_size": 2, **task}),
        ("[manifest.task.params]", params),
    ]
    for name, (share, own) in tracks.items():
        tables += [(f"[manifest.tracks.{name}]", {"share": share, "least_score": least_score})]
        tables += [(f"[manifest.tracks.{name}.params]", own)]
    return tables


def serving(scripts=None):
    """Runs a scripted server in this process, so that a test can control it."""
    return in_thread(upstream.Upstream(scripts=scripts))
