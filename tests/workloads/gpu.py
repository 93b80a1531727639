"""Who is blamed when a validator's GPU fails, with a mock card in the built-in sandbox."""

import shlex
from collections.abc import Callable
from functools import partial

from tests.harness.api import Json
from tests.harness.checks import progress, require, wait_for
from tests.harness.processes import Cli
from tests.harness.testnet import NOT_LISTENING
from tests.sandbox.mock_gpu import MockGpu

from . import card_user
from .crowd import BETTER, LEADER, command, submit
from .leaders import entry, require_refusal, wait_for_leaders
from .loaded import LoadedSpec
from .scenario import Context, Figures, Scenario
from .spec import task
from .testnet import Workload

WORDS = {"leader": LEADER, "rival": BETTER, "breaker": "0.8"}
RUNNER = [*command(0)[:-2], card_user.__file__, *command(0)[-2:]]
# The checks of two turns need most of this time. The leader wins before, in shorter epochs.
EPOCH_SECONDS = 20


def spec() -> LoadedSpec:
    nodes: list[Json] = [{"name": name, "role": "miner"} for name in WORDS]
    nodes.append({"name": "v", "role": "validator", "command": command(0)})
    limits = {"trials": 1, "fetch_epochs": 1, "work": 1, "time_limit": "1500ms"}
    tables: dict[str, Json] = {
        "payout": {"leader": True, "hold": 2},
        "competition": limits,
        "manifest.phases": {"commit_deadline": 750, "weights": 850, "least_window": 900},
    }
    return LoadedSpec(
        {"epoch_length": "5s"},
        nodes,
        task(4),
        hyperparameters={"revision_delay": 2},
        manual=[{"name": "host", "role": "observer"}],
        extensions=tables,
        runner=RUNNER,
        rules=6,
    )


class Judge:
    """The validator, with its card and the reports of all its rounds."""

    def __init__(self, net: Workload, gpu: MockGpu) -> None:
        self.net, self.gpu, self.node = net, gpu, net.nodes["v"]
        self.rounds: dict[int, Json] = {}

    def until(self, goal: str, holds: Callable[[], object], epochs: int = 6) -> None:
        def check() -> object:
            # A restart loses the reports.
            self.rounds |= {row["epoch"]: row for row in self.node.get("/v1/rounds")["rounds"]}
            return holds()

        wait_for(goal, check, epochs * EPOCH_SECONDS, "v", retry=NOT_LISTENING)
        progress(f"epoch {self.epoch()}: {goal}")

    def epoch(self) -> int:
        """The last epoch whose round has begun."""
        return max(self.rounds, default=0)

    def results(self, epoch: int) -> dict[str, Json]:
        names = {self.net.nodes[name].hotkey: name for name in WORDS}
        miners = (self.rounds.get(epoch, {}).get("validator") or {}).get("miners", [])
        return {names[one["hotkey"]]: one for one in miners if one["score"] is not None}

    def turns(self, name: str) -> int:
        """The number of an entry's turns since the card was last set."""
        return self.gpu.card(0).read_text().splitlines().count(f"ran {WORDS[name]}")

    def is_paged(self) -> bool:
        notices = self.node.get("/v1/status")["notices"]
        return any((one["code"], one["level"]) == ("gpu_failed", "problem") for one in notices)

    def fail(self, fault: str) -> None:
        """Gives the card a fault, and waits until that has stopped the validator."""
        self.gpu.set_cards(f"{fault}\n")
        self.until(f"the notice for a card that is `{fault}`", self.is_paged)

    def next_scores(self) -> dict[str, Json]:
        """Waits for a new round of the heat. The card is then idle until the next epoch."""

        def scored() -> set[int]:
            return {epoch for epoch in self.rounds if "rival" in self.results(epoch)}

        known = scored()
        self.until("a scored round", lambda: scored() - known)
        return self.results(max(scored()))

    def repair(self) -> dict[str, Json]:
        self.gpu.set_cards("")
        results = self.next_scores()
        self.until("the end of the notice", lambda: not self.is_paged())
        return results

    def require_scores(self, results: dict[str, Json], **changed: float) -> None:
        scores = {name: result["score"] for name, result in results.items()}
        expected = {name: float(word) for name, word in WORDS.items()} | changed
        require(scores == expected, f"expected the scores {expected}: {results}", "v")


def start_heat(judge: Judge) -> None:
    net = judge.net
    net.first_round([judge.node])
    # The others are recorded during the leader's heat, so they form the next one together.
    for name, word in WORDS.items():
        submit(net, name, word, "--no-wait", "--skip-test")
        if name == "leader":
            judge.until("the first heat", lambda: entry(net, "leader")["status"] == "on_trial")
    wait_for_leaders(net, "leader")
    judge.until("the second heat", lambda: entry(net, "rival")["epochs"])


def require_gpu(judge: Judge) -> None:
    """Adds the requirement by a revision, which must restart the trials."""
    net = judge.net
    revise = partial(judge.node.cli, "subnet", "revise", "--coldkey", "v")
    before = entry(net, "rival")
    revise(f"epoch_length={EPOCH_SECONDS}s", "competition.gpu_memory=8GiB")
    rules = partial(judge.node.get, "/v1/competition")
    judge.until("the revision", lambda: rules()["competition"]["gpu_memory_bytes"])
    after = entry(net, "rival")
    is_restarted = after["epochs"] == 0 and after["starts"] > before["starts"]
    require(is_restarted and after["status"] == "on_trial", f"{before} became {after}")


def require_no_join(judge: Judge) -> None:
    """The manifest of genesis has no GPU, so only the ledger can tell the newcomer."""
    net = judge.net
    home = net.directory / "newcomer"
    newcomer = Cli(net.binary, "--home", home, timeout=60, **net.options | {"stdin": None})
    join = ["join", judge.node.cli("subnet", "invite").strip(), "--validate", "--stake", "1"]
    join += ["--worker-command", shlex.join(command(0)), "--runner-command", shlex.join(RUNNER)]
    require_refusal(partial(newcomer.call, *join, "--yes", "--no-password"), "error[gpu]")


def require_no_host(judge: Judge) -> None:
    host = judge.net.nodes["host"]
    judge.net.start_manually(host, "--host-leader", "--runner-command", shlex.join(RUNNER))
    refusal = "a hosted leader needs a card of its own"
    judge.until("the host's refusal", lambda: refusal in host.log.read_text())
    judge.net.processes.pop()
    host.stop()


def fails_before_turns(judge: Judge) -> None:
    judge.fail("full")
    require_no_join(judge)
    epoch = judge.epoch() + 1
    judge.until("a void round", lambda: "MiB are free" in str(judge.rounds.get(epoch)))
    turns = {name: judge.turns(name) for name in WORDS}
    require(not any(turns.values()) and not judge.results(epoch), f"it gave the turns {turns}", "v")
    require(judge.is_paged(), "the notice ended before the repair", "v")
    judge.require_scores(judge.repair())


def fails_with(judge: Judge, when: str, name: str) -> dict[str, Json]:
    """Has the card fail with one turn, and returns that round's results after the repair."""
    judge.fail(f"fails {when} {WORDS[name]}")
    require(judge.turns(name) == 1, f"{name} had {judge.turns(name)} turns", "v")
    return judge.repair()


def require_barred(judge: Judge, results: dict[str, Json]) -> None:
    judge.require_scores(results, breaker=0)
    require("GPU has failed after two" in str(results["breaker"]), f"{results['breaker']}", "v")
    require(judge.turns("breaker") == 0, "the barred entry had another turn", "v")


def failing_card(context: Context) -> Figures:
    gpu, file = MockGpu(context.directory), spec()
    gpu.set_cards("")
    net = Workload(context.binary, context.directory, start_new_session=True, preexec_fn=gpu.enter)
    net.environment |= gpu.environment
    with net.running(file.toml(), file.genesis_in):
        judge = Judge(net, gpu)
        start_heat(judge)
        require(not gpu.card(0).read_text(), "an entry had the card without gpu_memory")
        require_gpu(judge)
        first = entry(net, "rival")["starts"]
        judge.until("a turn with the card", partial(judge.turns, "leader"))
        require_no_host(judge)
        judge.require_scores(judge.next_scores())

        fails_before_turns(judge)
        for when, name in (("during", "leader"), ("slowly", "breaker")):
            judge.require_scores(fails_with(judge, when, name))
            require(judge.turns(name) == 1, f"{name}'s turn was not repeated", "v")

        net.control("stop", "v")
        net.control("start", "v")
        judge.require_scores(judge.next_scores())
        require_barred(judge, fails_with(judge, "after", "breaker"))
        require_barred(judge, judge.next_scores())
        report = partial(net.nodes["breaker"].cli, "submission", "status", "--json")
        wait_for("its author to be told", lambda: '"gpu_failed"' in report(), 60, "breaker")

        for epoch in range(first, judge.epoch() + 1):
            scores = {name: result["score"] for name, result in judge.results(epoch).items()}
            is_unharmed = all(
                scores[name] == float(WORDS[name]) for name in scores.keys() - {"breaker"}
            )
            require(is_unharmed, f"round {epoch} has the scores {scores}", "v")
        states = [entry(net, name)["status"] for name in ("leader", "rival")]
        require(states == ["leading", "on_trial"], f"the leader and its rival are {states}")
        return {"epochs_with_gpu": judge.epoch() - first + 1}


SCENARIOS = [
    Scenario(
        "failing-card",
        "leaders",
        "a GPU that fails before, during or after a turn costs only an entry that breaks it twice",
        failing_card,
        900,
    )
]
