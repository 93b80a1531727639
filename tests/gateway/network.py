"""Runs `ganglion testnet up` and scripted model servers."""

import contextlib
import http.client
import json
import os
import shutil
import subprocess
import sys
import threading
import time

import upstream
from wire import CHAT, EMBEDDINGS, MODEL, TIMEOUT, Exchange, Gateway

SCRIPTED_SERVICE = {
    "name": "model",
    "command": [sys.executable, "-I", "-S", upstream.__file__, "--port", "{port}"],
}
# The testnets that are running, for the report of a failed test.
RUNNING = []


def wait_for(what, probe, seconds=TIMEOUT):
    """Polls `probe` until it returns something true."""
    deadline = time.monotonic() + seconds
    while not (found := probe()):
        assert time.monotonic() < deadline, f"timed out after {seconds} s waiting for {what}"
        time.sleep(0.05)
    return found


def find_binary():
    found = shutil.which(os.environ.get("GANGLION", "ganglion"))
    assert found, "cannot find ganglion: set GANGLION to the path of the binary"
    return os.path.abspath(found)


def toml(tables):
    """Renders (header, table) pairs. JSON strings, integers and arrays are valid TOML."""
    return "\n".join(
        line
        for header, table in tables
        if table
        for line in (header, *(f"{key} = {json.dumps(value)}" for key, value in table.items()))
    )


class Node(Gateway):
    def __init__(self, net, record):
        super().__init__(record["api_port"])
        self.name, self.role, self.hotkey = record["name"], record["role"], record["hotkey"]
        self.pid = record.get("pid")
        self.directory = net.home / "nodes" / self.name

    def page(self, path):
        """Returns the body of a route that is not OpenAI's."""
        exchange = Exchange(self.port, "GET", path)
        body = exchange.read().decode()
        assert exchange.response.status == 200, body
        return body

    def metrics(self):
        lines = self.page("/metrics").splitlines()
        pairs = (line.rsplit(" ", 1) for line in lines if line and not line.startswith("#"))
        return {series: float(value) for series, value in pairs}

    def metric(self, name, **labels):
        """Returns the sum of the series that have these labels."""
        wanted = [f'{label}="{value}"' for label, value in labels.items()]
        values = [
            value
            for series, value in self.metrics().items()
            if series.split("{")[0] == name and all(label in series for label in wanted)
        ]
        assert values, f"{self.name} has no series {name} {wanted}"
        return sum(values)

    def round_results(self):
        """Returns a validator's results for miners in its finished rounds."""
        rounds = json.loads(self.page("/v1/rounds"))["rounds"]
        reports = [one["validator"] for one in rounds if one["finished"] and one.get("validator")]
        return [result for report in reports for result in report["miners"]]


class Network:
    """A running testnet with an observer called `gateway`."""

    def __init__(self, directory):
        self.directory, self.home = directory, directory / "net"
        self.output = directory / "output.log"
        self.processes, self.nodes = [], {}
        inherited = os.environ.items()
        self.environment = {
            k: v for k, v in inherited if not k.startswith(("GANGLION_", "OPENAI_"))
        }
        self.environment["GANGLION_HOME"] = str(self.home)

    @property
    def gateway(self):
        return self.nodes["gateway"]

    @property
    def miners(self):
        return [node for node in self.nodes.values() if node.role == "miner"]

    def spawn(self, *arguments):
        with self.output.open("ab") as output:
            streams = {"stdin": subprocess.PIPE, "stdout": output, "stderr": output}
            command = [find_binary(), *arguments]
            self.processes.append(subprocess.Popen(command, env=self.environment, **streams))

    def cli(self, *arguments, stdin="", code=0, environment=None):
        result = subprocess.run(
            [find_binary(), *map(str, arguments)],
            env={**self.environment, **(environment or {})},
            input=stdin,
            capture_output=True,
            text=True,
            timeout=TIMEOUT,
        )
        assert result.returncode == code, result
        return result

    def wait_for(self, what, probe, seconds=TIMEOUT):
        """Like `wait_for`, but allows nodes to refuse connections, and fails if a process ends."""

        def attempt():
            assert all(p.poll() is None for p in self.processes), f"exited before {what}"
            with contextlib.suppress(ConnectionError, http.client.HTTPException):
                return probe()

        return wait_for(what, attempt, seconds)

    def start(self, tables, genesis_in):
        file = self.directory / "testnet.toml"
        file.write_text(toml(tables))
        self.spawn("testnet", "up", file, "--dir", self.home, "--genesis-in", genesis_in)
        state = self.home / "testnet.json"

        def started_nodes():
            records = json.loads(state.read_text())["nodes"] if state.exists() else []
            started = all(r.get("pid") or r["behaviour"]["is"] == "offline" for r in records)
            return started and records

        self.nodes = {r["name"]: Node(self, r) for r in self.wait_for("the nodes", started_nodes)}
        self.subnet = json.loads(state.read_text())["subnet"]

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

    def wait_until_idle(self):
        def is_idle():
            metrics = self.gateway.metrics()
            calls = [metrics[f"ganglion_gateway_{kind}_calls"] for kind in ("active", "queued")]
            calls += [miner.metric("ganglion_miner_active_calls") for miner in self.miners]
            return not any(calls)

        wait_for("all calls to be released", is_idle)

    def logs(self):
        paths = [self.output, *sorted(self.home.glob("nodes/*/log"))]
        paths += self.home.glob("**/service-*.log")
        return {path: path.read_text(errors="replace") for path in paths}

    def log_tails(self):
        return "\n".join(
            f"-- {path}\n" + "\n".join(line[:300] for line in text.splitlines()[-12:])
            for path, text in self.logs().items()
        )

    def stop(self):
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            try:
                process.communicate(timeout=30)
            except subprocess.TimeoutExpired:
                # The nodes of a killed `testnet up` exit because their standard input closes.
                process.kill()
                process.wait()


@contextlib.contextmanager
def running(directory, task, params, nodes, *, services=(), settings=None, times=None, route=None):
    """Runs a testnet. With `route`, waits until all miners serve it."""
    tables = [
        ("[testnet]", times or {"epoch_length": "10s"}),
        ("[manifest.task]", {"batch_size": 2, **task}),
        ("[manifest.task.params]", params),
        ("[settings]", settings),
        *(("[[service]]", service) for service in services),
        *(("[[node]]", node) for node in [*nodes, {"name": "gateway", "role": "observer"}]),
    ]
    net = Network(directory)
    RUNNING.append(net)
    try:
        try:
            net.start(tables, genesis_in="3s")
            if route:
                net.wait_until_serving(route)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{net.log_tails()}") from None
        yield net
    finally:
        RUNNING.remove(net)
        net.stop()


def chat_network(directory, urls, *, task=None, nodes=(), **options):
    """Runs a chat subnet with one miner for each URL: `miner-1`, `miner-2` and so on."""
    miners = [{"name": f"miner-{n}", "role": "miner", "url": url} for n, url in enumerate(urls, 1)]
    return running(
        directory,
        {"type": "chat", "scorer": "chat-quiz", **(task or {})},
        {"model": MODEL, "context_length": upstream.CONTEXT_LENGTH, "probes": 0},
        [{"name": "validator", "role": "validator"}, *miners, *nodes],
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


@contextlib.contextmanager
def serving(scripts=None):
    """Runs a scripted server in this process, so that a test can control it."""
    with upstream.Upstream(scripts=scripts) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()
