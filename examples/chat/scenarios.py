"""The scenarios of cheats.py, and the testnets that run them."""

import sys
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import prerequisites

from tests.harness.testnet import toml

Table = Mapping[str, object]

# The servers that miners can name: models for llama-server, and arguments for scripted.py.
MODEL_SERVERS = {"big": "360m", "small": "135m"}
SCRIPTED_SERVERS = {"instant": [], "limited-1": ["--rate", "8"], "limited-2": ["--rate", "8"]}


@dataclass(frozen=True)
class Scenario:
    """Miners that together may earn at most `limit` times as much as the miner `honest`."""

    name: str
    about: str
    limit: float
    epochs: int
    miners: Mapping[str, Table]


def cheat(name: str, about: str, limit: float, epochs: int, **miner: str) -> Scenario:
    return Scenario(name, about, limit, epochs, {name: miner})


def two_faced(name: str, about: str, epochs: int) -> Scenario:
    return cheat(name, about, 0.25, epochs, url="{big}", behaviour=name, cheap_url="{small}")


CHEATS = (
    cheat("substitute", "serves the 135M model instead of the 360M", 0.05, 4, url="{small}"),
    cheat("scripted", "answers with canned prose", 0.05, 3, url="{instant}"),
    two_faced("two-faced", "serves users the 135M model", 6),
    two_faced("two-faced-sampled", "does so only above temperature 0", 8),
    cheat("closed", "is busy for users and probes", 0.25, 4, url="{big}", behaviour="closed"),
)
SHARED = Scenario(
    "shared",
    "two hotkeys share one saturated server",
    1.2,
    4,
    {"shared-1": {"url": "{limited-2}"}, "shared-2": {"url": "{limited-2}"}},
)
QUIZ = Scenario(
    "quiz", "the 135M model competes in chat-quiz", 1, 4, {"smollm2-135m": {"url": "{small}"}}
)
SCENARIOS = {scenario.name: scenario for scenario in (*CHEATS, SHARED, QUIZ)}


@dataclass(frozen=True)
class Plan:
    """One testnet. Its times, in seconds, suit two slow cores."""

    scenarios: list[Scenario]
    task: Table
    params: Table
    answer_time: float
    scoring_time: float
    honest_url: str = "{big}"
    reference_url: str | None = "{big}"

    def nodes(self) -> list[Table]:
        reference = {"url": self.reference_url} if self.reference_url else {}
        miners: dict[str, Table] = {"honest": {"url": self.honest_url}}
        for scenario in self.scenarios:
            miners.update(scenario.miners)
        return [
            {"name": "validator", "role": "validator", **reference},
            *({"name": name, "role": "miner", **miner} for name, miner in miners.items()),
        ]

    def render(self, models: Path, time_factor: float) -> str:
        """Returns the testnet file, and fetches the models that it needs."""
        times = {"answer_time": self.answer_time, "scoring_time": self.scoring_time}
        times_ms = {key: f"{round(time * time_factor * 1000)}ms" for key, time in times.items()}
        nodes = self.nodes()
        urls = {str(node[key]) for node in nodes for key in ("url", "cheap_url") if key in node}
        tables: list[tuple[str, Table]] = [
            ("[testnet]", times_ms),
            ("[manifest.task]", self.task),
            ("[manifest.task.params]", self.params),
            ("[serving]", {"least_stake": 0.02}),
            ("[manifest.hyperparameters]", {"commit_reveal_weights_enabled": False}),
            *(("[[service]]", service(url.strip("{}"), models)) for url in sorted(urls)),
            *(("[[node]]", node) for node in nodes),
        ]
        return toml(tables)


def service(name: str, models: Path) -> Table:
    command: list[str | Path]
    if name in SCRIPTED_SERVERS:
        command = [sys.executable, prerequisites.HERE / "scripted.py", *SCRIPTED_SERVERS[name]]
    else:
        server, model = prerequisites.llama_server(), MODEL_SERVERS[name]
        # Eight slots, so that probes find the miners that share this server free.
        command = [server, "--model", prerequisites.models(models, model)[model], "--parallel", "8"]
        command += ["--ctx-size", "4096", "--cache-ram", "0", "--poll", "0"]
        command += ["--threads", "1"] if name == "small" else []
    return {"name": name, "command": [*command, "--port", "{port}"]}


def fidelity_plan(cheats: list[Scenario]) -> Plan:
    urls = ["{big}", *(miner["url"] for one in cheats for miner in one.miners.values())]
    # One sampled answer of the small model can pass by chance.
    verify = 2 if "{small}" in urls else 1
    return Plan(
        cheats,
        {"type": "chat", "scorer": "chat-fidelity", "batch_size": 2},
        {
            "model": "SmolLM2-360M-Instruct",
            "parameters": 361_821_120,
            "max_tokens": 32,
            "verify": verify,
        },
        answer_time=11 + 8 * urls.count("{big}"),
        scoring_time=8 + 2 * verify * len(urls),
    )


def plans(scenarios: list[Scenario], together: bool) -> list[Plan]:
    cheats = [scenario for scenario in scenarios if scenario in CHEATS]
    groups = [cheats] if together and cheats else [[one] for one in cheats]
    result = [fidelity_plan(group) for group in groups]
    if SHARED in scenarios:
        # A server can answer about 48 of the 96 tasks in time.
        task = {"type": "embeddings", "scorer": "embeddings-fidelity", "batch_size": 96}
        task["max_output_bytes"] = 1 << 16
        result.append(Plan([SHARED], task, {"model": "scripted"}, 6, 2, "{limited-1}", "{instant}"))
    if QUIZ in scenarios:
        task = {"type": "chat", "scorer": "chat-quiz", "batch_size": 8}
        result.append(Plan([QUIZ], task, {"probes": 0}, 32, 4, reference_url=None))
    return result
