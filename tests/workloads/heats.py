"""A crowded heat on real nodes."""

from concurrent.futures import ThreadPoolExecutor
from functools import partial

from tests.harness.api import Json
from tests.harness.checks import require, wait_for

from .crowd import BETTER, LEADER, CrowdSpec, command, require_only_paid, submit, wait_for_lead
from .scenario import Context, Figures, Scenario
from .spec import task
from .testnet import Workload, running

# The first entry's heat lasts this many rounds, in which all others are recorded.
HOLD = 8
# All of these beat the leader too, so they stay in the heat until the best one wins it.
RUNNERS_UP = {f"entry-{number}": f"0.{60 + number}" for number in range(16)}
# The offline miner's entry would win if validators could get it.
BROKEN = {"crashes": "crashes", "hangs": "times-out", "offline": "1"}
WORDS = {**BROKEN, **RUNNERS_UP, "best": BETTER}


def spec() -> CrowdSpec:
    nodes: list[Json] = [{"name": name, "role": "miner"} for name in ("leader", *WORDS)]
    nodes.append({"name": "v", "role": "validator", "count": 4, "command": command(0)})
    limits = {"trials": 2, "fetch_epochs": 1, "work": 1, "time_limit": "1500ms"}
    tables: dict[str, Json] = {"payout": {"leader": True, "hold": HOLD}, "competition": limits}
    return CrowdSpec({}, nodes, task(4), genesis_in=30, extensions=tables, rules=6)


def entry(net: Workload, name: str) -> Json:
    row: Json = net.nodes["v-1"].get(f"/v1/submissions/{net.nodes[name].hotkey}")
    return row


def record_crowd(net: Workload) -> None:
    """Submits all entries while the first heat runs, so that they form the second together."""

    def record(name: str) -> Json:
        return submit(net, name, WORDS[name], "--no-wait", "--skip-test", "--threads", "1")

    with ThreadPoolExecutor(len(WORDS)) as pool:
        rows = list(pool.map(record, WORDS))
    net.control("stop", "offline")
    is_sealed = entry(net, "offline")["sealed"]
    require(is_sealed and all(row["sealed"] for row in rows), "the first heat ended too early")


def resubmit(net: Workload, name: str) -> Json:
    """Submits again as soon as an entry has lost, which must wait. Returns the loser's row."""
    lost = partial(entry, net, name)
    wait_for(f"{name} to lose", lambda: lost()["status"] == "lost", 30 * net.epoch_seconds, pause=1)
    row = lost()
    wait_for("its node", lambda: net.nodes[name].status()["epoch"] >= row["epoch"], 60, name)
    again = submit(net, name, LEADER, "--no-wait", "--skip-test")
    require(again["submitted_at"] >= row["verdict"]["submit_from"], f"{again} follows {row}")
    return row


def crowded_heat(context: Context) -> Figures:
    with running(context, spec()) as net:
        net.first_round(net.role("validator"), 120)
        first = submit(net, "leader", LEADER, "--no-wait", "--skip-test")
        record_crowd(net)
        since = wait_for_lead(net, first, (HOLD + 10) * net.epoch_seconds)

        def has_rounds(count: int) -> bool:
            return bool(entry(net, "best")["epochs"] >= count)

        wait_for("the second round", partial(has_rounds, 2), 30 * net.epoch_seconds, "v-1", pause=1)
        starts = {entry(net, name)["starts"] for name in [*RUNNERS_UP, "best"]}
        require(len(starts) == 1, f"the entries are in heats that start in {starts}")
        net.control("stop", "v-4")
        net.control("start", "v-4")
        require(entry(net, "best")["status"] == "on_trial", "the heat ended before the restart")
        crashed = resubmit(net, "crashes")

        until = wait_for_lead(net, entry(net, "best"), 80 * net.epoch_seconds)
        rows = {name: entry(net, name) for name in WORDS} | {"crashes": crashed}
        reasons = {name: row["verdict"]["reason"] for name, row in rows.items()}
        wanted = dict.fromkeys(BROKEN, "behind") | dict.fromkeys(RUNNERS_UP, "outranked")
        require(reasons == wanted | {"best": "won"}, f"the verdicts are {reasons}")
        require_only_paid(net, first, range(since, until))

        def restarted_agrees() -> bool:
            leader = net.nodes["v-4"].get("/v1/competition")["leader"]
            return bool(leader and leader["uid"] == rows["best"]["uid"])

        wait_for("the restarted validator", restarted_agrees, 60, "v-4")
        return {"entries": len(WORDS), "rounds": rows["best"]["epochs"], "epochs": until - since}


SCENARIOS = [
    Scenario(
        "crowded-heat",
        "crowd",
        "the best of 20 entries wins beside a crash, a hang, an offline miner and a restart",
        crowded_heat,
        900,
    )
]
