"""A validator judges miners by users' calls, and no user can cost an honest miner its pay.

Every subnet here has `[serving]`, two validators, and an audit gateway that needs an API key.
"""

import contextlib
import itertools
import re
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import network
import pytest
from upstream import CONTEXT_LENGTH, Handler, Script, text_of
from wire import CHAT, MODEL, RESPONSES, Exchange, user

pytestmark = pytest.mark.slow

# Scripted cheats tell users' calls from probes and round tasks by this word.
USER = "private-question"
TOOLS = [
    {
        "type": "function",
        "function": {
            "name": "weather",
            "parameters": {"type": "object", "properties": {"city": {"type": "string"}}},
        },
    }
]
# The reference model has one token per byte, and continues the alphabet from START up to END.
START, TRUE_ANSWER, END = "t", "uvwxyz", "{"


def solve(text):
    """Returns the answer to a question of chat-quiz."""
    if found := re.search(r"code of (\w+)\?", text):
        return re.search(found[1] + r" has code (\d+)", text)[1]
    if found := re.search(r"Who lives in (\w+)\?", text):
        return re.search(rf"(\w+) lives in {found[1]}\.", text)[1]
    if found := re.search(r"What is (\d+) \+ (\d+)", text):
        return str(int(found[1]) + int(found[2]))
    return max(re.findall(r"\d+", text)) if "largest of these" in text else "An answer."


def prompt_of(call):
    return text_of(call.body["messages"][-1]) if "messages" in call.body else call.body["prompt"]


def say(call, text):
    call.start()
    call.text(text)
    call.finish()


def quiz(call):
    say(call, solve(prompt_of(call)))


def reference(call, start=START):
    body = call.body
    if call.path == "/apply-template":
        turns = (f"{one['role']}: {text_of(one)}{END}\n" for one in body["messages"])
        call.reply(200, {"prompt": "".join(turns) + start})
    elif call.path == "/tokenize":
        data = body["content"].encode()
        spelled = [{"id": byte, "piece": [byte]} for byte in data]
        call.reply(200, {"tokens": spelled if body.get("with_pieces") else list(data)})
    elif call.path == "/completion":
        best, forced = body["prompt"][-1] + 1, body["logit_bias"][0][0]
        top = [{"id": best, "bytes": [best], "logprob": -0.01}]
        listed = {"id": forced, "logprob": -0.01 if forced == best else -20, "top_logprobs": top}
        call.reply(200, {"completion_probabilities": [listed]})
    else:
        say(call, TRUE_ANSWER)


class ReferenceHandler(Handler):
    def do_GET(self):
        if self.path.startswith("/props"):
            return self.reply(200, {"total_slots": 8, "eos_token": END})
        return self.reply(200, {"data": [{"id": MODEL}]})


def cheat(honest, for_users, only=lambda _: True):
    return lambda call: (for_users if USER in prompt_of(call) and only(call) else honest)(call)


class Subnet:
    def __init__(self, net):
        self.net = net
        self.headers = self.new_key("app")

    def new_key(self, name):
        key = self.net.cli("api-key", "create", name, "--node", "gateway").stdout.strip()
        return {"authorization": f"Bearer {key}"}

    def get(self, node, path):
        return self.net.nodes[node].get(path)

    def epoch(self):
        return self.get("gateway", "/v1/status")["epoch"]

    def incentives(self):
        rows = {row["hotkey"]: row for row in self.get("gateway", "/v1/metagraph")["rows"]}
        return {miner.name: rows[miner.hotkey]["incentive"] for miner in self.net.miners}

    def results(self, miner):
        """Returns the miner's rows in the first validator's round reports."""
        uid = self.get(miner, "/v1/status")["uid"]
        return [row for row in self.net.nodes["first"].round_results() if row["uid"] == uid]

    def ask(self, route=CHAT, text="", headers=None, **fields):
        prompt = f"{uuid.uuid4().hex} {USER} {text}"
        return self.net.gateway.ask(route, prompt, headers or self.headers, **fields)

    def use(self, epochs, ask, until=lambda: False):
        """Calls `ask` in a loop for at most so many epochs, and returns how many have passed."""
        self.net.wait_for("an answer", lambda: self.ask().status == 200, 60)
        first = self.epoch()

        def is_done():
            ask()
            return self.epoch() >= first + epochs or until()

        self.net.wait_for(f"{epochs} epochs", is_done, 20 * epochs)
        return self.epoch() - first


@contextlib.contextmanager
def subnet(directory, miners, *, scorer="chat-quiz", params=None, more=(), settings=None):
    """Runs one miner for each of the named scripts."""
    with contextlib.ExitStack() as stack:

        def server(run):
            return stack.enter_context(network.serving([Script(run, prompt="")]))

        nodes = [{"name": name, "role": "validator"} for name in ("first", "second")]
        if scorer == "chat-fidelity":
            model = server(reference)
            model.RequestHandlerClass = ReferenceHandler
            nodes = [{**node, "url": model.url} for node in nodes]
        nodes += [{"name": name, "role": "miner", "url": server(run).url} for name, run in miners]
        nodes += [{"role": "miner", "url": server(quiz).url, **node} for node in more]
        tables = [
            ("[testnet]", {"epoch_length": "4s"}),
            ("[serving]", {"least_stake": 0.02}),
            ("[manifest.task]", {"type": "chat", "scorer": scorer, "batch_size": 2}),
            ("[manifest.task.params]", {"model": MODEL, **(params or {})}),
            ("[settings]", settings),
        ]
        yield Subnet(stack.enter_context(network.from_tables(directory, tables, nodes)))


def assert_cheats_lose_their_pay(running, epochs, ask, report_figure):
    shares = {}

    def earn_little():
        incentives = running.incentives()
        honest = incentives.pop("honest")
        shares.update({name: one / honest if honest else 1 for name, one in incentives.items()})
        return max(shares.values()) <= 0.25

    taken = running.use(epochs, ask, earn_little)
    assert earn_little(), shares
    figures = ", ".join(f"{name} {share:.1%}" for name, share in shares.items())
    report_figure(f"incentives against an honest miner's after {taken} epochs: {figures}")
    assert not any(USER in log for log in running.net.logs().values())
    assert USER not in (running.net.nodes["first"].directory / "service-factors.json").read_text()


def test_miners_that_serve_only_probes_lose_their_pay(tmp_path, report_figure):
    miners = [
        ("honest", quiz),
        ("fails", cheat(quiz, lambda call: call.error(500, "no"))),
        ("busy", cheat(quiz, lambda call: call.error(429, "no"))),
    ]
    with subnet(tmp_path, miners, more=[{"name": "closed", "behaviour": "closed"}]) as running:
        statuses = set()
        assert_cheats_lose_their_pay(
            running, 16, lambda: statuses.add(running.ask().status), report_figure
        )
        assert statuses == {200}
        assert any("of users' calls" in str(row["problem"]) for row in running.results("fails"))
        rounds = running.net.nodes["busy"].get("/v1/rounds")
        assert "of users' calls with short prompts" in str(rounds)


def test_a_cheaper_model_is_found_in_each_kind_of_call(tmp_path, report_figure):
    def cheap(only):
        return cheat(reference, lambda call: say(call, "zyx"), only)

    miners = [
        ("honest", reference),
        ("cheap-when-long", cheap(lambda call: len(prompt_of(call)) > 2_000)),
        ("cheap-with-tools", cheap(lambda call: "tools" in call.body)),
    ]
    with subnet(tmp_path, miners, scorer="chat-fidelity") as running:
        calls = itertools.cycle(
            [
                lambda: running.ask(RESPONSES, "long " * 450, temperature=0),
                lambda: running.ask(tools=TOOLS, temperature=0, stream=True),
            ]
        )
        assert_cheats_lose_their_pay(running, 40, lambda: next(calls)(), report_figure)
        audited = "ganglion_audited_calls_total"
        assert running.net.nodes["first"].metric(audited, source="audit", result="rejected") >= 7


def test_an_honest_miner_keeps_its_pay_under_a_flood(tmp_path, report_figure):
    stop = threading.Event()

    def strict(call):
        """Refuses what some real server refuses, and is slow with essays."""
        body, prompt = call.body, prompt_of(call)
        if len(prompt.split()) + body.get("max_tokens", 0) > CONTEXT_LENGTH:
            return call.error(400, "the request exceeds the available context size")
        if body.get("top_p") == 0 or "tools" in body or "logit_bias" in body:
            return call.error(400, "not supported")
        if len({one["role"] for one in body["messages"][-2:]}) < len(body["messages"][-2:]):
            return call.error(500, "conversation roles must alternate")
        if "poison" in prompt:
            return call.error(500, "failed to parse the model's output")
        if "essay" not in prompt:
            return quiz(call)
        call.start()
        for _ in range(40):
            call.text("word ")
            call.hold(stop, seconds=0.25)
        return call.finish()

    # The colluder answers everything at once, so all essays end up at the honest miner.
    miners = [("honest", strict), ("colluder", quiz)]
    params, settings = {"context_length": CONTEXT_LENGTH}, {"worker_concurrency": "4"}
    with (
        subnet(tmp_path, miners, params=params, settings=settings) as running,
        ThreadPoolExecutor(16) as pool,
    ):
        attacker, validator = running.new_key("attacker"), running.net.nodes["first"]

        def ask(text="", **fields):
            running.ask(text=text, headers=attacker, **fields)

        def hang_up():
            prompt = f"{uuid.uuid4().hex} essay"
            with contextlib.closing(running.net.gateway.begin(CHAT, prompt, attacker, stream=True)):
                time.sleep(0.05)

        def odd():
            ask("word " * 600)
            ask(max_tokens=4_000)
            ask(top_p=0)
            ask(tools=TOOLS)
            ask(logit_bias={"99999999": 1})
            ask(messages=[*user(uuid.uuid4().hex), *user("again")])
            ask(messages=user("poison"))
            Exchange(running.net.gateway.port, "POST", CHAT, {"messages": 1}, attacker).read()

        def repeat(action):
            while not stop.wait(0.2):
                action()

        running.net.wait_for("an answer", lambda: running.ask().status == 200, 60)
        actions = [odd, hang_up, *[lambda: ask("essay")] * 4]
        actions += [lambda: validator.ask(CHAT, f"{uuid.uuid4().hex} essay", stream=True)] * 4
        floods = [pool.submit(repeat, action) for action in actions]
        try:
            running.use(10, lambda: stop.wait(0.5) or running.ask())
            incentives, results = running.incentives(), running.results("honest")
        finally:
            stop.set()
        for flood in floods:
            flood.result()
        share = incentives["honest"] / incentives["colluder"]
        report_figure(f"an honest miner under a flood, against an idle one: {share:.1%}")
        assert running.net.nodes["honest"].metric("ganglion_miner_calls_total", result="busy") > 0
        assert {row["service"] for row in results} <= {1, None}
        assert share >= 0.95
