"""Competitions with a leader per track."""

import json
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path

from tests.harness.api import Json
from tests.harness.checks import CheckError, CommandError, require, wait_for
from tests.harness.release import find_release

from .crowd import BETTER, EPISODES, LEADER, CrowdSpec, command, server_param, submit
from .loaded import LoadedSpec, Runners
from .mixed import require_equal_roots
from .scenario import Context, Figures, Scenario
from .spec import task
from .testnet import Workload, running

# Track b's entries differ from a's, so that their processes can be told apart.
B_LEADER, B_CLOSE = "0.6", "0.63"


def two_tracks(miners: list[str], params: dict[str, Json], **limits: object) -> CrowdSpec:
    """A subnet with one validator. `params` has those of tracks a and b, or is empty for none."""
    nodes: list[Json] = [{"name": name, "role": "miner"} for name in miners]
    nodes.append({"name": "v", "role": "validator", "command": command(0)})
    fixed = {"trials": 1, "fetch_epochs": 1, "work": 10, "time_limit": "1s", "memory": "64MiB"}
    tables: dict[str, Json] = {"payout": {"leader": True, "hold": 2}, "competition": fixed | limits}
    for name, share in zip(params, (0.7, 0.3), strict=False):
        tables[f"manifest.tracks.{name}"] = {"share": share}
        tables[f"manifest.tracks.{name}.params"] = params[name]
    delay = {"revision_delay": 2}
    return CrowdSpec({}, nodes, task(4), hyperparameters=delay, extensions=tables, rules=4)


def entry(net: Workload, name: str) -> Json:
    row: Json = net.nodes["v"].get(f"/v1/submissions/{net.nodes[name].hotkey}")
    return row


def wait_for_leaders(net: Workload, *names: str) -> None:
    def lead() -> bool:
        return all(entry(net, name)["status"] == "leading" for name in names)

    wait_for(f"{names} to lead", lead, 40 * net.epoch_seconds, "v", pause=1)


def pay(net: Workload, name: str, epoch: int) -> int:
    judge = net.nodes["v"]
    wait_for(f"epoch {epoch}", lambda: judge.status()["epoch"] >= epoch, 120, "v")
    rows = judge.get(f"/v1/epochs/{epoch}")["rows"]
    return sum(int(row["paid_rao"]) for row in rows if row["hotkey"] == net.nodes[name].hotkey)


def require_split(net: Workload, first: str, second: str) -> float:
    epoch = net.nodes["v"].status()["epoch"] + 1
    paid = [pay(net, name, epoch) for name in (first, second)]
    share = paid[0] / max(sum(paid), 1)
    require(abs(share - 0.7) < 1e-6, f"epoch {epoch} paid the leaders {paid}")
    return share


def require_refusal(action: Callable[[], object], words: str) -> None:
    try:
        action()
    except CommandError as error:
        require(words in str(error), f"expected {words!r}: {error}")
    else:
        raise CheckError(f"expected a refusal with {words!r}")


def use_track_b(net: Workload) -> None:
    """Downloads, checks and hosts the leader of the track that is not the default."""
    host, file = net.nodes["a1"], net.directory / "download.txt"
    host.cli("submission", "download", "leader:b", "--output", file)
    require(file.read_text() == B_LEADER, f"downloaded {file.read_text()}")

    program = " ".join(command(0))
    flags = ["--track", "b", "--leader", "--validator", program, "--runner", program, "--json"]
    report = json.loads(host.cli("worker", "check", "--submission", file, *flags))
    require(report["score"] == report["leader"]["score"] == float(B_LEADER), f"checked {report}")

    net.control("stop", host.name)
    net.start_manually(host, "--host-leader", "--host-track", "b")
    wait_for("the host", lambda: host.request("/v1/tasks/sample")[0] == 200, 60, host.name)
    ask = partial(host.cli, "task", "submit", "--sample", "0", "--json", "--track")
    answer = json.loads(ask("b"))["answers"][0]
    require(answer["output"] == B_LEADER, f"the host answered {answer}")
    require_refusal(partial(ask, "a"), "hosts only the track b")


def separate_leaders(context: Context) -> Figures:
    marker = str(context.directory)
    params: dict[str, Json] = {"a": {"level": 1}, "b": {"level": 2}}
    spec = two_tracks(
        ["a1", "a2", "b1", "b2"], params, keep_loaded=True, load_time="1500ms", time_limit="500ms"
    )
    loaded = LoadedSpec(
        {}, spec.nodes, spec.task, extensions=spec.extensions, runner=[*command(0), marker], rules=4
    )
    with running(context, loaded) as net:
        net.first_round([net.nodes["v"]])
        require_refusal(partial(submit, net, "b1", B_LEADER, "--track", "c"), "rule-no-track")
        submit(net, "a1", LEADER)
        submit(net, "b1", B_LEADER, "--track", "b")
        wait_for_leaders(net, "a1", "b1")
        require_refusal(partial(submit, net, "b1", B_LEADER, "--track", "a"), "--give-up-lead")
        submit(net, "b2", B_CLOSE, "--track", "b")
        wait_for("b's trial", lambda: entry(net, "b2")["epochs"], 120, "v")
        before = entry(net, "b2")

        runners = Runners(net, marker, lambda dir: "".join(map(Path.read_text, dir.iterdir())))
        runners.sample()
        submit(net, "a2", BETTER)
        runners.until_leads(net.nodes["a2"].hotkey, 30 * net.epoch_seconds)
        runners.next_round()
        after = entry(net, "b2")
        counted = after["epochs"] - before["epochs"]
        goes_on = after["status"] == "on_trial" and after["starts"] == before["starts"]
        require(goes_on and counted >= entry(net, "a2")["epochs"], f"{before} became {after}")
        runners.require_loads({LEADER: 2, BETTER: 1, B_LEADER: 1, B_CLOSE: 1})

        epochs = range(before["epoch"], after["epoch"] + 1)
        paid = {pay(net, "b1", epoch) for epoch in epochs}
        require(max(paid) - min(paid) < max(paid) / 1e6, f"b's leader was paid {paid}")
        share = require_split(net, "a2", "b1")
        use_track_b(net)
        return {"share_of_a": share, "epochs": len(epochs) - 1, "counted_in_b": counted}


def failing_track(faults: list[str], context: Context, episodes: bool = False) -> Figures:
    """Each fault is written to a file that only the scorer of track a reads."""
    (file := context.directory / "fault").touch()
    spec = two_tracks(["a1", "b1"], {"a": {"fault": str(file)}, "b": {}})
    if episodes:
        params = {"a": {"server": str(file)}, "b": server_param(context)}
        spec = two_tracks(["a1", "b1"], params, **EPISODES)
    with running(context, spec) as net:
        judge = net.nodes["v"]
        net.first_round([judge])
        submit(net, "a1", LEADER)
        submit(net, "b1", B_LEADER, "--track", "b")
        wait_for_leaders(net, "a1", "b1")
        first = judge.status()["epoch"] + 1

        def next_scores() -> list[float | None]:
            results = net.results(judge, judge.status()["epoch"] + 2)
            return [results.get(name, {}).get("score") for name in ("a1", "b1")]

        def is_between_rounds() -> bool:
            latest = max(judge.get("/v1/rounds")["rounds"], key=lambda one: one["epoch"])
            miners = (latest["validator"] or {}).get("miners", [])
            return not latest["finished"] and any(one.get("score") for one in miners)

        for fault in faults:
            # The round would wait for a track that fails during a turn.
            wait_for("the end of the turns", is_between_rounds, 60, "v")
            file.write_text(fault)
            failing, working = next_scores()
            require(not failing and working == float(B_LEADER), f"{fault}: {failing}, {working}")
            file.write_text("")
            wait_for(f"track a to recover from {fault}", lambda: next_scores()[0], 180, "v")

        epochs = range(first, judge.status()["epoch"] + 1)
        paid = {pay(net, "b1", epoch) for epoch in epochs}
        require(max(paid) - min(paid) < max(paid) / 1e6, f"b's leader was paid {paid}")
        unpaid = sum(pay(net, "a1", epoch) == 0 for epoch in epochs)
        return {"faults": len(faults), "epochs": len(epochs), "unpaid_in_a": unpaid}


def gains_track(context: Context) -> Figures:
    spec = replace(two_tracks(["a1", "a2", "b1"], {}), rules=3, testnet={"epoch_length": "6s"})
    spec.extensions["manifest.phases"] = {
        "commit_deadline": 700,
        "weights": 800,
        "least_window": 850,
    }
    # The trial must outlast the upgrade and the first revision.
    spec.extensions["payout"]["hold"] = 16
    with running(context, spec, find_release(context.binary)) as net:
        judge = net.nodes["v"]
        net.first_round([judge])
        submit(net, "a1", LEADER)
        wait_for_leaders(net, "a1")
        submit(net, "a2", BETTER)
        wait_for("the trial", lambda: entry(net, "a2")["epochs"], 120, "v")

        for node in net.nodes.values():
            net.control("stop", node.name)
            node.binary = context.binary
            net.start_manually(node)
            wait_for(f"{node.name} to restart", node.status, 60, node.name)
        revise = partial(judge.cli, "subnet", "revise", "--coldkey", "v")
        revise("rules=4")
        wait_for("rules 4", lambda: entry(net, "a2")["hold"] > 16, 120, "v")
        raised = entry(net, "a2")
        revise("--track", "a=0.7", "--track", "b=0.3", "--track-param", "b:level=2")
        wait_for("the tracks", lambda: entry(net, "a2").get("track") == "a", 120, "v")
        divided = entry(net, "a2")
        goes_on = divided["status"] == "on_trial" and divided["starts"] == raised["starts"]
        require(goes_on and divided["epochs"] > raised["epochs"], f"{raised} became {divided}")

        submit(net, "b1", B_LEADER, "--track", "b")
        wait_for_leaders(net, "a2", "b1")
        reign = range(entry(net, "a1")["decided_at"], entry(net, "a2")["decided_at"])
        unpaid = [epoch for epoch in reign if not pay(net, "a1", epoch)]
        require(reign and not unpaid, f"the first leader was not paid in {unpaid} of {reign}")
        share = require_split(net, "a2", "b1")
        last = judge.status()["epoch"]
        require_equal_roots(net, last)
        return {
            "raised": raised["epoch"],
            "divided": divided["epoch"],
            "won": reign.stop,
            "share_of_a": share,
            "epochs_with_equal_roots": last,
        }


FAULTS = [
    f"{call} {way}" for call in ("make_task", "score") for way in ("raises", "crashes", "hangs")
]
SCENARIOS = [
    Scenario(
        "track-leaders",
        "leaders",
        "two leaders are paid, and a win in one track restarts no trial or process in the other",
        separate_leaders,
        900,
    ),
    Scenario(
        "track-scorer-fails",
        "leaders",
        "a track is scored and paid while the other's make_task or score fails",
        partial(failing_track, FAULTS),
        600,
    ),
    Scenario(
        "track-server-fails",
        "leaders",
        "with episodes, a track is scored and paid while the other's model server is down",
        partial(failing_track, ["inf"], episodes=True),
    ),
    Scenario(
        "gains-track",
        "mixed",
        "during a trial, a competition of the newest release gets rules 4 and a second track",
        gains_track,
        900,
    ),
]
