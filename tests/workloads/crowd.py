"""Competitions with misbehaving entries, and with limits that a revision tightens."""

import json
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial

from tests.harness.api import Json
from tests.harness.checks import CommandError, require, wait_for

from . import contestant
from .scenario import Context, Figures, Scenario
from .spec import Spec, task
from .testnet import Workload, running

TRIALS, HOLD, FETCH_EPOCHS = 3, 3, 1
LEADER, BETTER = "0.5", "0.9"
BREAKERS = ["crashes-scorer", "blocks-scorer"]
CROWD = ["loads-slowly", "times-out", "crashes", *BREAKERS, "voids-round", "fails-to-load"]
CROWD += ["loads-slowly", LEADER]
AGENTS = ["times-out", "floods", "huge", "never-ends", "raises", *BREAKERS, "damages-environment"]
AGENTS += ["leaves-a-mess"]
EPISODES = {"max_steps": 5, "environment_time": "700ms"}


def command(load_seconds: float) -> list[str]:
    return [sys.executable, "-I", "-S", contestant.__file__, str(load_seconds)]


@dataclass(frozen=True)
class CrowdSpec(Spec):
    head: str = ""
    rules: int = 2

    def toml(self) -> str:
        runner = json.dumps(command(0))
        return f"runner = {runner}\n{self.head}\n{super().toml()}"


def submit(net: Workload, name: str, word: str, *flags: str) -> Json:
    """Submits an entry, and returns its row in the ledger."""
    file, node = net.file.with_name(f"{name}.txt"), net.nodes[name]
    file.write_text(word)
    # Some entries are meant to fail their test round.
    node.cli("submit", str(file), "--yes", *flags)
    row: Json = node.get(f"/v1/submissions/{node.hotkey}")
    return row


def wait_for_lead(net: Workload, entry: Json, seconds: float) -> int:
    """Returns the first epoch in which the entry led."""

    def since() -> int | None:
        leader = net.role("validator")[0].get("/v1/competition")["leader"]
        return leader["since"] if leader and leader["uid"] == entry["uid"] else None

    return wait_for(f"uid {entry['uid']} to lead", since, seconds)


def require_only_paid(net: Workload, entry: Json, epochs: range) -> None:
    for epoch in epochs:
        rows = net.role("validator")[0].get(f"/v1/epochs/{epoch}")["rows"]
        paid = [r["uid"] for r in rows if int(r["paid_rao"]) and not r["validator_permit"]]
        require(paid == [entry["uid"]], f"epoch {epoch} paid the miners {paid}")


def server_param(context: Context) -> Json:
    (server := context.directory / "server").touch()
    return {"server": str(server)}


def crowded(
    crowd: list[str],
    scorer_load: float,
    void_rounds: int,
    context: Context,
    episodes: bool = False,
    load_time: str = "",
    rules: int = 2,
) -> Figures:
    """`void_rounds` is the number that the specification allows for this crowd."""
    names = [f"entry-{number}" for number in range(len(crowd))]
    nodes: list[Json] = [{"name": name, "role": "miner"} for name in ["leader", "better", *names]]
    nodes.append({"name": "v", "role": "validator", "count": 4, "command": command(scorer_load)})
    limits = {"trials": TRIALS, "fetch_epochs": FETCH_EPOCHS, "work": 10, "time_limit": "1500ms"}
    limits |= EPISODES if episodes else {}
    if load_time:
        limits |= {"load_time": load_time, "keep_loaded": True, "time_limit": "300ms"}
    tables: dict[str, Json] = {"payout": {"leader": True, "hold": HOLD}, "competition": limits}
    params = server_param(context) if episodes else {}
    spec = CrowdSpec({}, nodes, task(4), params, genesis_in=20, extensions=tables, rules=rules)
    with running(context, spec) as net:
        judge = net.nodes["v-1"]
        net.first_round(net.role("validator"))
        first = submit(net, "leader", LEADER)
        since = wait_for_lead(net, first, 150)
        with ThreadPoolExecutor(len(crowd)) as pool:
            list(pool.map(partial(submit, net), names, crowd))
        better = submit(net, "better", BETTER)
        # The wait for a trial, and then the trial itself. No epoch is skipped for the leader.
        turns = len(crowd) // TRIALS + 1
        bound = FETCH_EPOCHS + 1 + turns * (max(HOLD, FETCH_EPOCHS) + 1) + void_rounds
        if rules >= 4:
            # Whatever `hold` is, a broken entry takes 4 comparisons and a clear winner 12.
            bound += (turns - 1) * (4 - HOLD) + 12 - HOLD
        seconds = (bound + 3) * net.epoch_seconds
        until = wait_for_lead(net, better, seconds)
        waited = until - better["submitted_at"]
        require(waited <= bound, f"the better entry led after {waited} epochs, not {bound}")
        scores = judge.get("/v1/competition")["leader"]["scores"]
        require(scores["certified"] and scores["lead_ppm"] > 0, f"the winner's scores are {scores}")
        require_only_paid(net, first, range(since, until))
        return {"entries": len(crowd), "waited": waited, "bound": bound, "paid": until - since}


def check_as_entrant(net: Workload) -> None:
    """The former leader compares its entry with the leader's, using only its node."""
    node, file = net.nodes["first"], str(net.file.with_name("first.txt"))
    check = partial(node.cli, "worker", "check", "--submission", file, "--leader", "--json")
    node.cli("package", "withdraw", "--all")
    try:
        output = check()
    except CommandError as error:
        output = str(error)
    require("join-unconfirmed" in output, f"without consent: {output}")
    node.cli("package", "allow", node.get("/v1/package")["current"]["digest"])
    report = json.loads(check())
    scores = [str(report["score"]), str(report["leader"]["score"])]
    require(scores == [LEADER, BETTER], f"the check gave {scores}")


def tighter_limits(context: Context) -> Figures:
    (project := context.directory / "project").mkdir()
    shutil.copy(contestant.__file__, project)
    programs = (f'{role} = "python3 contestant.py 0"\n' for role in ("validator", "runner"))
    (project / "ganglion.toml").write_text('description = "test"\n' + "".join(programs))
    nodes: list[Json] = [{"name": name, "role": "miner"} for name in ("first", "second")]
    nodes.append({"name": "v", "role": "validator", "command": command(0)})
    limits = {"trials": 1, "fetch_epochs": 1, "work": 10, "time_limit": "2s", "cores": 1}
    tables: dict[str, Json] = {"payout": {"leader": True, "hold": 1}, "competition": limits}
    head, delay = 'package = "project"', {"revision_delay": 2}
    spec = CrowdSpec({}, nodes, task(4), hyperparameters=delay, extensions=tables, head=head)
    with running(context, spec) as net:
        judge = net.nodes["v"]
        net.first_round([judge])
        first = submit(net, "first", LEADER)
        wait_for_lead(net, first, 120)
        wait_for_lead(net, submit(net, "second", BETTER.ljust(8_000)), 120)
        check_as_entrant(net)
        net.control("stop", "first")

        def wait_for_text(route: str, text: str) -> None:
            wait_for(repr(text), lambda: text in str(judge.get(route)), 120, "v")

        revise = partial(judge.cli, "subnet", "revise", "--coldkey", "v")
        revise("competition.cores=1024")
        wait_for_text("/v1/rounds", "its 1024 cores")
        wait_for_text("/v1/status", "not_scoring")
        revise("competition.cores=1", "competition.max_bytes=4KiB")
        wait_for_text("/v1/rounds", "max_bytes was lowered")
        output = str(context.directory / "former")
        judge.cli("submission", "download", str(first["uid"]), "--output", output)
        return {"epochs": judge.status()["epoch"]}


def server_outages(context: Context) -> Figures:
    nodes: list[Json] = [{"name": name, "role": "miner"} for name in ("leader", "bad", "better")]
    nodes.append({"name": "v", "role": "validator", "command": command(0)})
    limits = {"trials": 1, "fetch_epochs": 1, "work": 10, "time_limit": "1500ms", **EPISODES}
    tables: dict[str, Json] = {"payout": {"leader": True, "hold": HOLD}, "competition": limits}
    spec = CrowdSpec({}, nodes, task(4), server_param(context), extensions=tables)
    with running(context, spec) as net:
        judge, server = net.nodes["v"], context.directory / "server"
        net.first_round([judge])
        first = submit(net, "leader", LEADER)
        since = wait_for_lead(net, first, 120)
        answered = net.results(judge, since)["leader"]["answered"]
        require(answered == 4, f"the report has {answered} finished episodes", "v")
        server.write_text("inf")
        reason = "the environment fails without any submission: the model server is down"
        wait_for("two void rounds", lambda: str(judge.get("/v1/rounds")).count(reason) > 1, 60, "v")
        server.write_text("0")
        submit(net, "bad", "stops-server")
        until = wait_for_lead(net, submit(net, "better", BETTER), 300)
        require_only_paid(net, first, range(since, until))
        return {"paid": until - since}


def prize_from_submission(context: Context) -> Figures:
    words = {"copy": "0.501", "bad": "damages-tasks", "better": BETTER}
    nodes: list[Json] = [{"name": name, "role": "miner"} for name in ("leader", *words)]
    nodes.append({"name": "v", "role": "validator", "count": 2, "command": command(0)})
    limits = {"trials": 1, "fetch_epochs": 1, "work": 10, "time_limit": "1500ms"}
    tables: dict[str, Json] = {"payout": {"leader": True, "hold": 1}, "competition": limits}
    cutoff = {"activity_cutoff": 3}
    spec = CrowdSpec({}, nodes, task(4), hyperparameters=cutoff, extensions=tables, rules=5)
    with running(context, spec) as net:
        judge = net.nodes["v-1"]
        net.first_round(net.role("validator"))
        first = submit(net, "leader", LEADER)
        since = wait_for_lead(net, first, 120)
        *_, better = (submit(net, name, word) for name, word in words.items())

        def statement(source: str) -> Json:
            flags = ["--from", "genesis", "--pool", "1000", "--from-submission", "--json"]
            report: Json = json.loads(net.nodes[source].cli("earnings", *flags))
            return report

        require(bool(statement("v-1")["unsettled"]), "every epoch is settled while entries wait")
        until = wait_for_lead(net, better, 80 * net.epoch_seconds)
        require_only_paid(net, first, range(since, until))
        for epoch in range(since, until):
            rows = judge.get(f"/v1/epochs/{epoch}")["rows"]
            unpaid = [r["uid"] for r in rows if r["validator_permit"] and not int(r["paid_rao"])]
            require(not unpaid, f"epoch {epoch} paid the validators {unpaid} nothing")

        rows = judge.get(f"/v1/epochs/{until}")["rows"]
        coldkey = next(r["coldkey"] for r in rows if r["uid"] == better["uid"])
        for source in ("v-1", "v-2"):
            report = statement(source)
            epochs = report["period"]["epochs"]
            prize = next(int(r["pool_rao"]) for r in report["rows"] if r["coldkey"] == coldkey)
            due = 10**12 // epochs * (epochs - better["submitted_at"] + 1)
            require(prize == due and not report["unsettled"], f"{prize}, not {due}: {report}")
        return {"waited": until - better["submitted_at"], "prize": prize}


SCENARIOS = [
    Scenario(
        "prize-from-submission",
        "crowd",
        "a winner gets the prize for its wait behind a near-copy, and validators stay paid",
        prize_from_submission,
        900,
    ),
    Scenario(
        "bad-agents",
        "agents",
        "with episodes, a better entry leads in time behind nine that misbehave",
        partial(crowded, AGENTS, 0, 0, episodes=True),
        600,
    ),
    Scenario(
        "server-outages",
        "agents",
        "the leader is paid while a model server fails, alone or because of an entry",
        server_outages,
        600,
    ),
    Scenario(
        "tighter-limits",
        "crowd",
        "an entrant's check, too few cores, an oversized leader and a former leader's file",
        tighter_limits,
        600,
    ),
    Scenario(
        "bad-entries",
        "crowd",
        "a better entry leads in time behind nine that misbehave",
        partial(crowded, CROWD, 0, 0),
        600,
    ),
    Scenario(
        "bad-entries-3",
        "crowd",
        "bad-entries under rules 3",
        partial(crowded, CROWD, 0, 0, rules=3),
        600,
    ),
    Scenario(
        "bad-agents-4",
        "agents",
        "bad-agents under rules 4",
        partial(crowded, AGENTS, 0, 0, episodes=True, rules=4),
        900,
    ),
    Scenario(
        "damaged-scorer",
        "crowd",
        "the leader is paid behind entries after which the scorer raises on every answer",
        partial(crowded, ["damages-scorer"] * 2, 0, 0, rules=4),
        600,
    ),
    Scenario(
        "scorer-outages",
        "crowd",
        "bad-entries behind entries that stop a scorer which loads for longer than an epoch",
        partial(crowded, BREAKERS, 12, 8 * len(BREAKERS)),
        600,
    ),
]
