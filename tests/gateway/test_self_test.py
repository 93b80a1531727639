"""`worker self-test`, `worker calibrate`, and the choice of a model, against a toy model."""

import contextlib
import json
import math
import random
import subprocess
import threading
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import network
import pytest
import upstream
from wire import TIMEOUT

from tests.harness.api import in_thread
from tests.harness.processes import find_binary

SYSTEM = "You are a toy model with this default system prompt"
CONTEXT = 256
# Of the self-test's three conversations: one token per word, and two per message.
PROMPT_TOKENS = [19, 11, 25]
PARAMS = {"model": "toy", "context_length": CONTEXT, "parameters": 1000}
PARAMS["prompt_tokens"] = PROMPT_TOKENS


@dataclass
class Toy:
    """A model server whose faults can be switched on."""

    models: list = field(default_factory=lambda: ["toy"])
    parameters: int = 1000
    system: str = SYSTEM
    message_tokens: int = 2
    penalty: float = 0
    min_p: float | None = None
    """Replaces the request's."""
    refuses_min_p: bool = False
    context: int = CONTEXT
    truncates: bool = False
    reports_context: bool = False
    is_router: bool = False
    is_ollama: bool = False
    hangs_on_rounds: bool = False
    stopping: threading.Event = field(default_factory=threading.Event)
    asked: list = field(default_factory=list)

    def page(self, path):
        props = {"default_generation_settings": {"n_ctx": self.context}}
        meta = {"n_params": self.parameters}
        pages = {"/v1/models": {"data": [{"id": name, "meta": meta} for name in self.models]}}
        if self.is_router:
            pages |= {"/props": {"role": "router"}, "/props?model=toy": props}
        elif self.reports_context:
            pages["/props"] = props
        if self.is_ollama:
            pages["/api/version"] = {"version": "0.24.0"}
        return (200, pages[path]) if path in pages else error(404, "no such page")

    def post(self, body):
        self.asked.append(body)
        if body["model"] not in self.models:
            return error(404, f"model '{body['model']}' not found")
        return self.embed(body) if "input" in body else self.chat(body)

    def embed(self, body):
        count = sum(len(text.split()) for text in body["input"])
        data = [{"embedding": upstream.vector(body["model"] + text)} for text in body["input"]]
        return 200, {"data": data, "usage": {"prompt_tokens": min(count, self.context)}}

    def chat(self, body):
        if self.refuses_min_p and body.get("min_p"):
            return error(400, "min_p is not supported with speculative decoding")
        texts = [message["content"] for message in body["messages"]]
        if self.hangs_on_rounds and texts[0].startswith("Request "):
            self.stopping.wait()
        if self.system and body["messages"][0]["role"] != "system":
            texts.insert(0, self.system)
        count = sum(len(text.split()) + self.message_tokens for text in texts)
        if count > self.context and not self.truncates:
            return error(400, "the request exceeds the context size")
        entries = [self.token(body, at) for at in range(body["max_tokens"])]
        choice = {"message": {"content": "".join(entry["token"] for entry in entries)}}
        choice |= {"finish_reason": "length", "logprobs": {"content": entries}}
        usage = {"prompt_tokens": min(count, self.context), "completion_tokens": len(entries)}
        return 200, {"choices": [choice], "usage": usage}

    def token(self, body, at):
        """The likeliest token is a new word or a repeated one in turn. Samples are uniform."""
        best = f" word{len(self.asked)}x{at}" if at % 2 == 0 else " a"
        min_p = body.get("min_p", 0) if self.min_p is None else self.min_p
        logprobs = {best: -1.0, " near": -1.5, " far": -9.0}
        if body["temperature"] == 0:
            chosen = " near" if best == " a" and self.penalty > 0.5 else best
        else:
            allowed = [token for token, value in logprobs.items() if math.exp(value + 1) >= min_p]
            chosen = random.Random(at).choice(allowed)
        top = [{"token": best, "logprob": logprobs[best]}]
        return {"token": chosen, "logprob": logprobs[chosen], "top_logprobs": top}


def error(status, message):
    return status, {"error": {"message": message}}


@contextlib.contextmanager
def serving(toy):
    class Handler(BaseHTTPRequestHandler):
        def log_message(self, *_):
            pass

        def reply(self, status, body):
            data = json.dumps(body).encode()
            with contextlib.suppress(ConnectionError):
                self.send_response(status)
                self.send_header("content-length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

        def do_GET(self):
            self.reply(*toy.page(self.path))

        def do_POST(self):
            self.reply(*toy.post(json.loads(self.rfile.read(int(self.headers["content-length"])))))

    class Server(ThreadingHTTPServer):
        request_queue_size = 64

    with in_thread(Server(("127.0.0.1", 0), Handler)) as server:
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            toy.stopping.set()


@pytest.fixture(scope="module")
def home(tmp_path_factory):
    """Runs commands, and has a manifest for each task. The one called `hasty` allows 1 s."""
    net = network.Network(tmp_path_factory.mktemp("self-test"))
    net.cli("keys", "new", "--name", "v", "--no-password")
    net.cli("keys", "new", "--role", "coldkey", "--name", "c", "--no-password")
    entry = "subnet entry --role validator --hotkey v --coldkey c --stake 100"
    (net.directory / "v.toml").write_text(net.cli(*entry.split()).stdout)
    params = [f"--param={key}={json.dumps(value)}" for key, value in PARAMS.items()]
    for name, time in [("chat", "10m"), ("embeddings", "10m"), ("hasty", "1s")]:
        task = ["--task", name.replace("hasty", "chat"), "--answer-time", time, *params]
        files = ["--participants", net.directory / "v.toml", "--out", net.directory / name]
        net.cli("subnet", "new", "--name", name, *task, *files)
    return net


def self_test(home, toy, manifest, *flags, code):
    """Returns the checks by name."""
    with serving(toy) as url:
        command = ["worker", "self-test", "--url", url, "--manifest", home.directory / manifest]
        report = json.loads(home.cli(*command, *flags, "--json", code=code).stdout)
    assert report["passed"] == (code == 0)
    return {check["name"]: check for check in report["checks"]}


@pytest.mark.parametrize(
    "toy",
    [Toy(), Toy(models=["other:latest", "toy:latest"]), Toy(min_p=0.05, is_ollama=True)],
    ids=["plain", "tagged", "own min_p"],
)
def test_a_sound_server_passes(home, toy):
    outcomes = {k: v["outcome"] for k, v in self_test(home, toy, "chat", code=0).items()}
    passed = ["server", "model", "template", "penalty", "min_p", "context", "speed"]
    assert outcomes == dict.fromkeys([*passed, "tools"], "passed") | {"fidelity": "skipped"}


FAULTS = [
    (Toy(models=["a", "b"]), "server", 'one of "a", "b"', "model's name"),
    (Toy(refuses_min_p=True), "server", "not supported with speculative", "without speculative"),
    (Toy(parameters=400), "model", "400 parameters", '"toy"'),
    (Toy(system="", is_ollama=True), "template", "system prompt is missing", "as SYSTEM"),
    (Toy(system=SYSTEM * 2), "template", "adds a system prompt", "own chat template"),
    (Toy(message_tokens=4), "template", "template or the tokenizer", "own chat template"),
    (Toy(penalty=1), "penalty", "repetition penalty", "--generation-config vllm"),
    (Toy(penalty=1, is_ollama=True), "penalty", "repetition penalty", "repeat_penalty 1"),
    (Toy(min_p=0, is_ollama=True), "min_p", "ignores min_p 0.05", "PARAMETER min_p 0.05"),
    (Toy(context=128, reports_context=True), "context", "has 128 tokens", "--max-model-len"),
    (Toy(context=128, is_router=True), "context", "has 128 tokens", "--max-model-len"),
    (Toy(context=128), "context", "exceeds the context size", "256 tokens"),
    (Toy(context=200, truncates=True), "context", "truncates silently", "256 tokens"),
]


@pytest.mark.parametrize(("toy", "name", "cause", "remedy"), FAULTS, ids=[f[2] for f in FAULTS])
def test_each_fault_is_named_alone_with_its_remedy(home, toy, name, cause, remedy):
    checks = self_test(home, toy, "chat", code=1)
    assert [check for check in checks if checks[check]["outcome"] == "failed"] == [name], checks
    assert cause in checks[name]["message"]
    assert remedy in checks[name]["remedy"]


def test_a_server_that_misses_the_answer_time_fails(home):
    checks = self_test(home, Toy(hangs_on_rounds=True), "hasty", code=1)
    assert "too slow: 0 of a round's 8 tasks" in checks["speed"]["message"]


def test_embeddings_are_compared_with_the_reference(home):
    with serving(Toy()) as url:
        checks = self_test(home, Toy(), "embeddings", "--reference", url, code=0)
        assert checks["fidelity"]["outcome"] == "passed"
        other = Toy(models=["other"], context=200)
        checks = self_test(home, other, "embeddings", "--reference", url, code=1)
    assert "another model" in checks["fidelity"]["message"]
    assert "truncates silently" in checks["context"]["message"]


def test_calibrate_proposes_nothing_that_accepts_any_vector(home):
    with serving(Toy(models=["a.gguf", "b.gguf"])) as url:
        command = ["worker", "calibrate", "--embeddings", "--reference", url, "--honest", url]
        assert "--reference-model" in home.cli(*command, code=3).stderr
        command += ["--reference-model", "a.gguf", "--honest-model"]
        proposal = home.cli(*command, "a.gguf").stdout
        assert "max_distance" in proposal
        assert "gguf" not in proposal
        refused = home.cli(*command, "b.gguf", code=1)
    assert "accepts other models" in refused.stderr
    assert "max_distance" not in refused.stdout


@contextlib.contextmanager
def worker(url, scorer, *flags):
    """Yields a function that calls the worker of `worker_url`."""
    command = [find_binary(), "worker", f"--url={url}", f"--scorer={scorer}", *flags]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen([*command, "model-server"], **pipes) as process:

        def call(method, **params):
            line = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
            print(json.dumps(line), file=process.stdin, flush=True)
            return json.loads(process.stdout.readline())

        yield call
        process.stdin.close()
        process.wait(TIMEOUT)


def hello(call, role, task):
    return call("hello", protocol=1, role=role, subnet="00", task=task)


@pytest.mark.parametrize(
    ("toy", "flags", "reason"),
    [
        (Toy(models=["a", "b"]), [], 'set worker_model to one of "a", "b"'),
        (Toy(models=["a", "b"]), ["--model=c"], "model 'c' not found"),
        (Toy(refuses_min_p=True), [], "min_p is not supported with speculative decoding"),
    ],
    ids=["several", "unknown", "min_p"],
)
def test_a_miner_does_not_start_and_says_why(toy, flags, reason):
    with serving(toy) as url, worker(url, "chat-fidelity", *flags) as call:
        assert reason in hello(call, "miner", "chat")["error"]["message"]


def test_a_reference_keeps_its_model_when_the_server_gains_another():
    toy = Toy(models=["first:latest"])
    with serving(toy) as url, worker(url, "embeddings-fidelity") as call:
        assert "result" in hello(call, "validator", "embeddings")
        toy.models.insert(0, "newer:latest")
        probe = {"input": {"input": "x"}, "output": [upstream.vector("first:latestx")]}
        verdict = call("score_probe", hotkey="m", source=0, cut=False, **probe)
    assert verdict["result"]["passed"] is True


@pytest.mark.slow
def test_join_does_not_register_a_server_that_fails(tmp_path):
    with (
        serving(Toy(context=128, reports_context=True)) as url,
        network.chat_network(tmp_path, ["{model}"], services=[network.SCRIPTED_SERVICE]) as net,
    ):
        line = json.loads(net.cli("subnet", "invite", "--node", "gateway", "--json").stdout)["line"]
        for rules in [["--invitation", line], ["--node", "gateway"]]:
            tested = net.cli("worker", "self-test", "--url", url, *rules, code=1)
            assert "has 128 tokens" in tested.stdout
        local = ["--home", tmp_path / "joiner", "--api", "127.0.0.1:0"]
        local += ["--listen", "/ip4/127.0.0.1/tcp/0"]
        joined = net.cli(
            "join", line, "--worker-url", url, "--yes", "--no-password", *local, code=1
        )
        assert "the hotkey was not registered: the server's context has 128" in joined.stderr
        assert len(net.gateway.get("/v1/metagraph")["rows"]) == 2
