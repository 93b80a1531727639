"""Evaluates the shipped dashboards and alert rules on synthetic series, with promtool.

Panels over counters that move once per epoch must show the true value at every point, and alerts
over such counters must fire without a break, with epochs of 2 s, 112 s and 72 minutes.
With the same epochs, a fault gives one unbroken page, and none follows its repair.
The panels of tracks and quality must show the right series, and a dead track is not healthy.
"""

import json
import math
import subprocess
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from tests.harness import REPOSITORY
from tests.harness.checks import expect

DASHBOARDS = REPOSITORY / "deploy/grafana/dashboards"
RULES = REPOSITORY / "deploy/prometheus/rules"
UNIT = 10**9
# The points of each graph that are checked. A prime, so that they fall on all parts of an epoch.
POINTS = 37

# A series' value by the time in seconds.
Curve = Callable[[int], float]
# Series by name and labels, without the prefix `ganglion_` and the labels of the target.
Node = dict[str, Curve | float]
Case = dict[str, Any]


@dataclass(frozen=True)
class Timing:
    """All in seconds. `window` is what the dashboards' variable of that name must select."""

    epoch: int
    scrape: int
    window: int

    def steps(self, size: float, phase: float = 0, last: float = math.inf) -> Curve:
        """A counter that rises by `size` at one phase of each epoch, up to the epoch `last`."""
        return lambda time: size * min((time + phase * self.epoch) // self.epoch, last)

    def histogram(self, name: str, low: float, high: float, labels: str = "") -> Node:
        """One observation per epoch, between `low` and `high`."""
        counts = {low: self.steps(0), high: self.steps(1), "+Inf": self.steps(1)}
        return {f'{name}_bucket{{{labels}le="{bound}"}}': one for bound, one in counts.items()}


TIMINGS = (Timing(2, 5, 120), Timing(112, 5, 1120), Timing(72 * 60, 60, 43200))

pytestmark = pytest.mark.needs("promtool")
with_each_timing = pytest.mark.parametrize("timing", TIMINGS, ids=lambda one: f"{one.epoch}s")


def board(name: str) -> Any:
    return json.loads((DASHBOARDS / f"{name}.json").read_text())


def expand(expr: str, timing: Timing) -> str:
    """Fills in the variables as Grafana does for a range of one hour."""
    values = {
        "$subnet": "s",
        "$instance": ".+",
        "$node": "n",
        "${window}": str(timing.window),
        "$__rate_interval": f"{4 * timing.scrape}s",
        "$__range_s": "3600",
        "$__range": "3600s",
    }
    for variable, value in values.items():
        expr = expr.replace(variable, value)
    return expr


def panel(path: str, timing: Timing) -> str:
    """The expression at `dashboard/title/query`."""
    name, title, query = path.split("/")
    panels = [one for top in board(name)["panels"] for one in (top, *top.get("panels", []))]
    [found] = (one for one in panels if one["title"] == title and one["type"] != "row")
    [expr] = (one["expr"] for one in found["targets"] if one["refId"] == query)
    return expand(expr, timing)


def inputs(node: Node, timing: Timing, end: int, instance: str = "n") -> list[dict[str, str]]:
    target = f'job="ganglion",instance="{instance}"'
    times = range(0, end + 1, timing.scrape)
    series = [{"series": f"up{{{target}}}", "values": f"1x{len(times)}"}]
    for selector, curve in ({'subnet_info{subnet="s"}': 1} | node).items():
        name, _, labels = selector.partition("{")
        values = (curve(time) if callable(curve) else curve for time in times)
        series.append(
            {
                "series": f"ganglion_{name}{{{target},{labels or '}'}",
                "values": " ".join(map(str, values)),
            }
        )
    return series


def gives(claim: str, expr: str, time: int, samples: dict[str, float]) -> Case:
    """A case in which `expr` has exactly these samples. promtool prints the claim on failure."""
    return {
        "expr": f"# {claim}\n{expr}",
        "eval_time": f"{time}s",
        "exp_samples": [{"labels": labels, "value": value} for labels, value in samples.items()],
    }


def stays(claim: str, expr: str, truth: float, error: float, start: int, end: int) -> Case:
    """A case in which one series is within `error` of `truth` at all points of a period."""
    step = (end - start) * 1000 // POINTS
    is_right = f"abs(({expr}) - {truth}) <= bool {truth * error}"
    right_points = f"sum(sum_over_time(({is_right})[{step * POINTS}ms:{step}ms]))"
    return gives(claim, right_points, end, {"{}": POINTS})


def check(claim: str, timing: Timing, series: Any, cases: list[Case], *rules: str) -> None:
    interval = f"{timing.scrape}s"
    tests = {
        "rule_files": [str(RULES / name) for name in rules],
        "evaluation_interval": f"{max(60, timing.epoch // 15)}s",
        "tests": [{"interval": interval, "input_series": series, "promql_expr_test": cases}],
    }
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "tests.json").write_text(json.dumps(tests))
        command = ["promtool", "test", "rules", "tests.json"]
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True)
    expect(f"{claim} ({len(cases)} cases)", done.returncode == 0, done.stdout + done.stderr)


def ledger(timing: Timing, last: float = math.inf) -> Node:
    """A subnet that emits 100 units per epoch, 30 of them to this node."""
    return {
        "epoch_length_seconds": timing.epoch,
        "epoch_certified_timestamp_seconds": timing.steps(timing.epoch, last=last),
        "epochs_certified_total": timing.steps(1, last=last),
        "emission_rao_total": timing.steps(100 * UNIT, last=last),
        "own_paid_rao_total": timing.steps(30 * UNIT, last=last),
    }


@with_each_timing
def test_rates(timing: Timing) -> None:
    steps, per_second = timing.steps, 1 / timing.epoch
    node: Node = {
        **ledger(timing),
        "own_uid": 1,
        'role{role="miner"}': 1,
        'role{role="validator"}': 1,
        "epochs_missed_total": steps(1, 0.5),
        "payout_burned_rao_total": steps(25 * UNIT),
        "agreement_rounds_total": steps(1, 0.01),
        'round_problems_total{cause="late"}': steps(1, 0.6),
        'round_tasks_total{result="answered"}': steps(8, 0.7),
        "tasks_scored_total": steps(8, 0.3),
        "rounds_void_total": steps(1, 0.3),
        'reveals_total{result="applied"}': steps(4),
        'agreement_signed_total{step="list"}': steps(1, 0.1),
        'agreement_timeouts_total{step="propose"}': steps(1, 0.1),
        'agreement_received_total{result="accepted"}': steps(9, 0.1),
        'items_total{result="accepted"}': steps(9, 0.2),
        'worker_calls_total{method="score",result="ok"}': steps(8, 0.4),
        'probes_total{source="own",result="passed"}': steps(8, 0.5),
        'p2p_gossip_messages_total{topic="tasks",verdict="accept"}': steps(3, 0.9),
        'p2p_gossip_published_total{topic="tasks",result="sent"}': steps(1, 0.9),
    }
    for name in ("epoch_certify", "execute", "store_sync", "store_commit", "worker_call"):
        node |= timing.histogram(f"{name}_seconds", 1, 2)
    exact = {
        "overview/Earning/A": 1,
        "overview/Rewards per hour/A": 30 * 3600 * per_second,
        "subnet/Emission per hour/A": 100 * 3600 * per_second,
        "subnet/Deadline to decision/A": 1.5,
        "subnet/Deadline to decision/B": 1.95,
        "subnet/Burned share of the emission/A": 0.25,
        "node/Own rewards per hour/A": 30 * 3600 * per_second,
        "node/Certified and missed epochs/A": 60 * per_second,
        "node/Worker: call latency, p95/A": 1.95,
        "node/Cut execution time, p95/A": 1.95,
        "node/Disk: write latency, p95/A": 1.95,
        "node/Disk: write latency, p95/B": 1.95,
    }
    # These may miss or gain one of ten steps at the edges of the window.
    averaged = {
        "overview/Tasks per minute/A": 8 * 60 * per_second,
        "overview/Tasks per minute/B": 8 * 60 * per_second,
        "subnet/Weight commitments per minute/A": 4 * 60 * per_second,
        "subnet/Agreement rounds per epoch/A": 1,
        "subnet/Agreement messages/A": per_second,
        "subnet/Agreement messages/B": per_second,
        "node/Certified and missed epochs/B": 60 * per_second,
        "node/Scored tasks and void rounds/A": 8 * per_second,
        "node/Scored tasks and void rounds/B": per_second,
        "node/Worker: calls by result/A": 8 * per_second,
        "node/Items received/A": 9 * per_second,
        "node/Agreement messages received/A": 9 * per_second,
        "node/Validator: probes per minute/A": 8 * 60 * per_second,
        "network/Gossip received/A": 3 * per_second,
        "network/Gossip published/A": per_second,
    }
    start, end = timing.window * 12 // 10, timing.window * 15 // 10
    cases = [
        stays(path, panel(path, timing), truth, error, start, end)
        for truths, error in ((exact, 0.001), (averaged, 0.12))
        for path, truth in truths.items()
    ]
    late = f"group by (problem) ({panel('overview/Problems/A', timing)})"
    late += ' and on (problem) label_replace(vector(1), "problem", "Round: late", "", "")'
    cases.append(stays("a late miner's problem stays listed", late, 1, 0, start, end))
    claim = f"panels are right with epochs of {timing.epoch} s"
    check(claim, timing, inputs(node, timing, end), cases)


@with_each_timing
def test_windows(timing: Timing) -> None:
    """Another subnet's epochs do not count, and the variable has a value without any data."""
    other: Node = {'subnet_info{subnet="other"}': 1, "epoch_length_seconds": 86400}
    series = inputs({"epoch_length_seconds": timing.epoch}, timing, 60)
    series += [one for one in inputs(other, timing, 60, "o") if 'subnet="s"' not in one["series"]]
    cases = []
    for name in ("overview", "subnet", "node", "network"):
        [variable] = (one for one in board(name)["templating"]["list"] if one["name"] == "window")
        expr = expand(variable["query"]["query"].removeprefix("query_result"), timing)
        cases.append(gives(name, expr, 60, {"{}": timing.window}))
        cases.append(gives(f"{name} without data", expr, 7200, {"{}": 120}))
    check(f"the window is {timing.window} s", timing, series, cases)


@with_each_timing
def test_start_and_halt(timing: Timing) -> None:
    """Emission is right early in the first window, and falls while the subnet is halted."""
    window, truth = timing.window, 100 * 3600 / timing.epoch
    node = ledger(timing, last=window // timing.epoch)
    expr = panel("subnet/Emission per hour/A", timing)
    cases = [
        stays("after the start", expr, truth, 0.12, window // 5, window),
        stays("early in a halt", expr, truth / 2, 0.3, window * 29 // 20, window * 31 // 20),
        gives("late in a halt", expr, window * 21 // 10, {"{}": 0}),
    ]
    claim = f"emission follows a start and a halt with epochs of {timing.epoch} s"
    check(claim, timing, inputs(node, timing, window * 21 // 10), cases)


@with_each_timing
def test_alerts(timing: Timing) -> None:
    healthy: Node = {**ledger(timing), 'role{role="validator"}': 1}
    unpaid: Node = {**healthy, "own_paid_rao_total": 0}
    start = max(1800, 4 * timing.epoch)
    end = start + max(600, 2 * timing.epoch)
    series = inputs(healthy, timing, end, "healthy") + inputs(unpaid, timing, end, "unpaid")

    firing = 'ALERTS{alertname="GanglionNotEarning",alertstate="firing",instance="%s"}'
    ever = f"count_over_time({firing % 'healthy'}[{end}s])"
    cases = [
        stays("an unpaid node is warned", firing % "unpaid", 1, 0, start, end),
        gives("a paid node never is", ever, end, {}),
    ]
    check(f"alerts hold with epochs of {timing.epoch} s", timing, series, cases, "ganglion.yml")


@with_each_timing
def test_pages(timing: Timing) -> None:
    """Two validators break in the second epoch: one's scorer fails, and the other's disk hangs."""
    epoch, steps = timing.epoch, timing.steps
    repair = max(1500, 12 * epoch)
    end = repair + max(900, 6 * epoch)

    def certified(delay: int) -> Curve:
        """Stands still from the fault until `delay` epochs after the repair."""
        resumes = repair + delay * epoch
        return lambda time: steps(epoch)(time if time >= resumes else min(time, epoch))

    def failures(time: int) -> float:
        return max(0, steps(8)(min(time, repair)) - 8)

    healthy: Node = {
        **ledger(timing),
        'role_intended{role="validator"}': 1,
        "scoring_limit_epochs": 6,
        "stake_not_scoring_ratio": 0.25,
        "own_list_certified_timestamp_seconds": steps(epoch),
        "own_weights_certified_timestamp_seconds": steps(epoch),
    }
    scorer: Node = {
        **healthy,
        "own_weights_certified_timestamp_seconds": certified(4),
        'worker_calls_total{method="score",result="refused"}': failures,
        'worker_calls_total{method="score",result="ok"}': lambda at: steps(8)(at) - failures(at),
    }
    disk: Node = {
        **healthy,
        "own_list_certified_timestamp_seconds": certified(2),
        "store_blocked_seconds": lambda time: time - epoch if epoch < time < repair else 0,
    }
    nodes = {"healthy": healthy, "scorer": scorer, "disk": disk}
    series = [one for name, node in nodes.items() for one in inputs(node, timing, end, name)]

    firing = 'ALERTS{severity="critical",alertstate="firing"}'
    wanted = {"scorer": "GanglionWorkerFailing", "disk": "GanglionDiskFailing"}
    causes = {f'{{instance="{node}",alertname="{name}"}}': 1.0 for node, name in wanted.items()}
    ever = f"group by (instance, alertname) (count_over_time({firing}[{end}s]))"
    cases = [
        gives("only the causes page", ever, end, causes),
        stays("both page without a break", f"count({firing})", 2, 0, max(600, 3 * epoch), repair),
        gives("the repair ends them", firing, repair + max(120, 2 * epoch), {}),
    ]
    check(f"pages hold with epochs of {epoch} s", timing, series, cases, "ganglion.yml")


def test_tracks() -> None:
    """The track "b" is paid, then loses its scorers at 100 s, and is unpaid from 200 s on."""
    timing = TIMINGS[0]
    metric = 'name="wer",unit="%",better="lower"'
    node: Node = {
        'track_share{track="a"}': 0.75,
        'track_share{track="b"}': 0.25,
        'track_paid_ratio{track="a"}': 0.75,
        'track_paid_ratio{track="b"}': lambda time: 0.25 if time < 200 else 0,
        'track_scoring_stake_ratio{track="a"}': 1,
        'track_scoring_stake_ratio{track="b"}': lambda time: 0.5 if 100 <= time < 200 else 1,
        'leaderboard_score{track="a",rank="1"}': 0.75,
        'leaderboard_score{track="a",rank="2"}': 0.5,
        'leaderboard_score{track="b",rank="1"}': 0.25,
        'leaderboard_uid{track="a",rank="1"}': 7,
        'leaderboard_uid{track="a",rank="2"}': 3,
        'leaderboard_uid{track="b",rank="1"}': 4,
        f'leaderboard_metric{{track="a",rank="1",{metric}}}': 25,
        f'leaderboard_metric{{track="a",rank="2",{metric}}}': 50,
    }
    behind: Node = {"current": 0, **{one: 9 for one in node if "leaderboard" in one}}
    series = inputs(node, timing, 250) + inputs(behind, timing, 250, "behind")
    [mapping] = board("overview")["panels"][0]["fieldConfig"]["defaults"]["mappings"]
    codes = {option["text"]: int(code) for code, option in mapping["options"].items()}
    target = '{job="ganglion",instance="n"}'
    top = {'{track="a",uid="7"}': 0.75, '{track="a",uid="3"}': 0.5, '{track="b",uid="4"}': 0.25}
    wanted: list[tuple[str, int, dict[str, float]]] = [
        ("overview/Health/A", 50, {target: codes["Healthy"]}),
        ("overview/Health/A", 150, {target: codes["Track not scoring"]}),
        ("overview/Health/A", 250, {target: codes["Track unpaid"]}),
        ("overview/Problems/A", 50, {'{problem="None"}': 1}),
        ("overview/Problems/A", 150, {'{problem="Track not scoring: b"}': 1}),
        ("overview/Problems/A", 250, {'{problem="Track unpaid: b"}': 1}),
        ("subnet/Best score/A", 50, {'{track="a"}': 0.75, '{track="b"}': 0.25}),
        ("subnet/Top scores by uid/A", 50, top),
        ("subnet/Best miner's metrics/A", 50, {f'{{track="a",{metric}}}': 25}),
        ("subnet/Pay by track/A", 250, {'{track="a"}': 0.75, '{track="b"}': 0}),
        ("subnet/Stake that scores by track/A", 150, {'{track="a"}': 1, '{track="b"}': 0.5}),
    ]
    cases = [gives(path, panel(path, timing), time, samples) for path, time, samples in wanted]
    check("panels show tracks and quality", timing, series, cases)


def test_outcomes() -> None:
    """A validator whose disk hangs at 150 s, and which has lost its uid at 200 s."""
    timing = Timing(10, 5, 120)
    node: Node = {
        "epoch_length_seconds": timing.epoch,
        'build_info{version="1"}': 1,
        'role{role="observer"}': 1,
        'role_intended{role="validator"}': 1,
        'role_intended{role="observer"}': 0,
        "own_registered": lambda time: int(time < 200),
        "own_list_certified_timestamp_seconds": lambda time: min(time, 150),
        "anchor_balance_units": 2.5,
        'prize_tokens{prize="p",part="owed"}': 7,
    }
    observer: Node = {'role_intended{role="observer"}': 1, "own_registered": 0}
    series = inputs(node, timing, 250) + inputs(observer, timing, 250, "observer")
    # A second referee reads the same prize, which must not be counted twice.
    series += inputs({'prize_tokens{prize="p",part="owed"}': 7}, timing, 250, "referee")
    of_node = 'job="ganglion",instance="n"'
    blocked = f'ganglion_notice_level{{{of_node},code="disk_blocked",level="warning"}}'
    series.append({"series": blocked, "values": "_x30 1x9 stale"})
    # The default rules add the label `subnet`, which the node's own series lack.
    page = f'ALERTS{{{of_node},subnet="s",alertname="A",alertstate="firing",severity="critical"}}'
    series.append({"series": page, "values": "_x22 1x3 stale"})

    [mapping] = board("overview")["panels"][0]["fieldConfig"]["defaults"]["mappings"]
    codes = {option["text"]: int(code) for code, option in mapping["options"].items()}
    target = f"{{{of_node}}}"
    wanted: list[tuple[str, int, dict[str, float]]] = [
        ("overview/Health/A", 60, {target: codes["Healthy"]}),
        ("overview/Health/A", 120, {target: codes["Critical alert"]}),
        ("overview/Health/A", 180, {target: codes["Disk blocked"]}),
        ("overview/Health/A", 240, {target: codes["Not registered"]}),
        ("overview/Node/A", 240, {f'{{{of_node},role="validator",version="1"}}': 1}),
        ("overview/Work counted, epochs ago/A", 60, {target: 0}),
        ("overview/Work counted, epochs ago/A", 240, {target: 9}),
        ("node/Epochs since work was counted/A", 240, {target: 9}),
        ("node/Registered/A", 240, {f"ganglion_own_registered{target}": 0}),
        ("node/Warnings and problems/A", 180, {blocked: 1}),
        ("subnet/Anchor account balance/A", 60, {f"ganglion_anchor_balance_units{target}": 2.5}),
        ("subnet/Prize tokens/A", 60, {'{prize="p",part="owed"}': 7}),
    ]
    cases = [gives(path, panel(path, timing), time, samples) for path, time, samples in wanted]
    check("panels show outcomes, anchors and prizes", timing, series, cases)
