"""Misbehaving entries fill every trial slot and the queue, and a better one waits behind them."""

import json
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial

from . import contestant
from .scenario import Context, Figures, Json, Scenario, require, wait_for
from .spec import Spec, task
from .testnet import Testnet, running

TRIALS, HOLD, FETCH_EPOCHS = 3, 3, 1
LEADER, BETTER = "0.5", "0.9"
BREAKERS = ["crashes-scorer", "blocks-scorer"]
CROWD = ["loads-slowly", "times-out", "crashes", *BREAKERS, "voids-round", "fails-to-load"]
CROWD += ["loads-slowly", LEADER]


def command(load_seconds: float) -> list[str]:
    return [sys.executable, "-I", "-S", contestant.__file__, str(load_seconds)]


@dataclass(frozen=True)
class CrowdSpec(Spec):
    def toml(self) -> str:
        return f"rules = 2\nrunner = {json.dumps(command(0))}\n\n{super().toml()}"


def submit(net: Testnet, name: str, word: str) -> Json:
    """Submits an entry, and returns its row in the ledger."""
    file, node = net.file.with_name(f"{name}.txt"), net.nodes[name]
    file.write_text(word)
    node.cli("submit", str(file))
    row: Json = node.get(f"/v1/submissions/{node.hotkey}")
    return row


def crowded(crowd: list[str], scorer_load: float, void_rounds: int, context: Context) -> Figures:
    """`void_rounds` is the number that the specification allows for this crowd."""
    names = [f"entry-{number}" for number in range(len(crowd))]
    nodes: list[Json] = [{"name": name, "role": "miner"} for name in ["leader", "better", *names]]
    nodes.append({"name": "v", "role": "validator", "count": 4, "command": command(scorer_load)})
    limits = {"trials": TRIALS, "fetch_epochs": FETCH_EPOCHS, "work": 10, "time_limit": "1500ms"}
    tables: dict[str, Json] = {"payout": {"leader": True, "hold": HOLD}, "competition": limits}
    with running(context, CrowdSpec({}, nodes, task(4), extensions=tables)) as net:
        judge = net.nodes["v-1"]
        net.first_round(net.role("validator"))

        def reign(entry: Json) -> Json | None:
            leader: Json | None = judge.get("/v1/competition")["leader"]
            return leader if leader and leader["uid"] == entry["uid"] else None

        first = submit(net, "leader", LEADER)
        since = wait_for("the first leader", lambda: reign(first), 150)["since"]
        with ThreadPoolExecutor(len(crowd)) as pool:
            list(pool.map(partial(submit, net), names, crowd))
        better = submit(net, "better", BETTER)
        # The wait for a trial, and then the trial itself.
        turns = len(crowd) // TRIALS + 1
        bound = FETCH_EPOCHS + 1 + turns * (max(HOLD, FETCH_EPOCHS) + 1) + void_rounds
        seconds = (bound + 3) * net.epoch_seconds
        until = wait_for("the better entry to lead", lambda: reign(better), seconds)["since"]
        waited = until - better["submitted_at"]
        require(waited <= bound, f"the better entry led after {waited} epochs, not {bound}")
        for epoch in range(since, until):
            rows = judge.get(f"/v1/epochs/{epoch}")["rows"]
            paid = [r["uid"] for r in rows if int(r["paid_rao"]) and not r["validator_permit"]]
            require(paid == [first["uid"]], f"epoch {epoch} paid the miners {paid}")
        return {"entries": len(crowd), "waited": waited, "bound": bound, "paid": until - since}


SCENARIOS = [
    Scenario(
        "bad-entries",
        "crowd",
        "a better entry leads in time behind nine that misbehave",
        partial(crowded, CROWD, 0, 0),
        600,
    ),
    Scenario(
        "scorer-outages",
        "crowd",
        "the same behind entries that stop a scorer which loads for longer than an epoch",
        partial(crowded, BREAKERS, 12, 8 * len(BREAKERS)),
        600,
    ),
]
