"""Digits subnets created by the newest release, run by nodes of that release and of this build.

They use no example or template, because those may have rules that the release cannot run.
"""

import json
from dataclasses import replace
from functools import partial
from itertools import product
from pathlib import Path

from tests.harness.api import Json
from tests.harness.checks import require, wait_for
from tests.harness.release import find_release
from tests.harness.testnet import Node

from .scenario import Context, Figures, Scenario
from .spec import Spec
from .testnet import Workload, running

EPOCHS = 5
# Of 65535. The digits scorer gives identical scores everywhere.
AGREEMENT_MIN = 64_880
# A pair's agreement is unknown until it has compared two tasks with different scores.
MARKING_EPOCHS_MAX = 30
WEIGHT_SHARE_MIN = 0.45
# By then, bonds no longer show which validators started first.
DIVIDEND_EPOCHS = range(30, 40)
DIVIDEND_GAP_MAX = 0.01
WARM_UP = 4
# Marking's sums lose 1/16 in each epoch, so a difference between the versions shows by then.
ENFORCED_EPOCHS = 20
FULL_FACTOR = 65_535
# Each has a miner of each version. The first is the default track.
TRACKS = ("a", "b")


def participants(version: str) -> list[Json]:
    """Returns half of the stake, so that no epoch is certified without the other version."""
    return [
        {"name": f"{version}-validator", "role": "validator", "stake": "100", "count": 2},
        {"name": f"{version}-miner", "role": "miner", "worker": "digits-centroid"},
    ]


def with_second_track(nodes: list[Json]) -> list[Json]:
    miner = nodes[-1]
    return [*nodes, miner | {"name": f"{miner['name']}-{TRACKS[1]}", "track": TRACKS[1]}]


def miners_by_track(net: Workload) -> dict[str | None, list[Node]]:
    """The key of the default track, and of a subnet without tracks, is None."""
    found: dict[str | None, list[Node]] = {}
    for miner in net.role("miner"):
        found.setdefault(miner.name.partition("-miner-")[2] or None, []).append(miner)
    return found


def require_equal_roots(net: Workload, last: int) -> None:
    def roots(node: Node) -> list[tuple[str, ...]]:
        wait_for(
            f"{node.name} to certify epoch {last}",
            lambda: node.status().get("epoch", 0) >= last,
            (last + 3) * net.epoch_seconds + 15,
            node.name,
        )
        epochs = node.get(f"/v1/epochs?from=1&limit={last}")
        return [(one["cut"], one["result_root"], one["state_root"]) for one in epochs]

    expected = roots(net.role("validator")[0])
    require(len(expected) == last, f"expected {last} epochs, found {expected}")
    for node in net.nodes.values():
        require(roots(node) == expected, f"{node.name} has other roots", node.name)


def require_even_weights(net: Workload, epoch: int) -> float:
    """All miners run one model, so each validator must weigh them about equally."""
    rows = net.role("validator")[0].get(f"/v1/epochs/{epoch}")["weights"]
    weights = {row["hotkey"]: dict(row["weights"]) for row in rows}
    shares = []
    tracks = len(miners_by_track(net))
    for validator in net.role("validator"):
        row = weights.get(validator.hotkey, {})
        # The tracks have equal shares.
        track_weight = max(sum(row.values()), 1) / tracks
        for miner in net.role("miner"):
            shares.append(row.get(miner.get("/v1/status")["uid"], 0) / track_weight)
            message = f"{validator.name} gives {miner.name} too little weight: {row}"
            require(shares[-1] >= WEIGHT_SHARE_MIN, message, validator.name, miner.name)
    return float(min(shares))


def require_tasks_cross(net: Workload, binaries: list[Path]) -> int:
    """Asks all miners through a node of each version, with the command line of each version."""
    answers = 0
    for track, nodes in miners_by_track(net).items():
        miners = {miner.hotkey for miner in nodes}
        options = ["--sample", "0", "--miners", "2", "--json"]
        options += ["--track", track] if track else []
        for name, binary in product(("old-validator-1", "new-validator-1"), binaries):
            reply = json.loads(net.nodes[name].cli("task", "submit", *options, binary=binary))
            answered = {answer["hotkey"] for answer in reply["answers"]}
            require(answered == miners, f"not every miner answered {name}: {reply}", name)
            answers += len(answered)
    return answers


def require_marks_agree(net: Workload) -> int:
    """Waits until every validator's agreement is measured, and returns that epoch.

    Each value is a median over three partners, two of which run the other version.
    """
    node = net.nodes["old-validator-1"]
    hotkeys = {validator.hotkey for validator in net.role("validator")}

    def measured() -> tuple[int, list[int]] | None:
        epoch = node.get("/v1/status")["epoch"]
        rows = [row for row in node.get(f"/v1/epochs/{epoch}")["rows"] if row["hotkey"] in hotkeys]
        reports = [row["marking"]["agreement"] for row in rows if row.get("marking")]
        values = [report[side] for report in reports for side in ("as_author", "as_marker")]
        return (epoch, values) if len(reports) == len(hotkeys) and None not in values else None

    seconds = MARKING_EPOCHS_MAX * net.epoch_seconds
    epoch, values = wait_for("every validator's agreement", measured, seconds, node.name, pause=1)
    require(min(values) >= AGREEMENT_MIN, f"the validators' marks differ: {values}", node.name)
    return epoch


def require_nobody_penalised(net: Workload, first: int) -> Figures:
    """Requires that every validator is paid with a full, enforced factor after the warm-up.

    The measured factor counts too, because the ledger suspends marking if one version's validators,
    which have half of the stake, all fall to 0.
    """
    node = net.nodes["old-validator-1"]
    names = {validator.hotkey: validator.name for validator in net.role("validator")}
    # Comparisons begin an epoch after the first round.
    enforced_from = first + WARM_UP + 2
    last = enforced_from + ENFORCED_EPOCHS - 1
    require_equal_roots(net, last)

    coverage = FULL_FACTOR
    for epoch in range(enforced_from, last + 1):
        rows = {row["hotkey"]: row for row in node.get(f"/v1/epochs/{epoch}")["rows"]}
        for hotkey, name in names.items():
            report = rows[hotkey]["marking"]
            where = f"{name} in epoch {epoch}: {report}"
            require(report["status"] == "enforced", f"marking is not enforced for {where}", name)
            factors = {report["factor"], report["measured_factor"]}
            require(factors == {FULL_FACTOR}, f"marking penalises {where}", name)
            require(int(rows[hotkey]["paid_rao"]) > 0, f"there is no pay for {where}", name)

            sides = [report["coverage"][side] for side in ("as_author", "as_marker")]
            coverage = min([coverage, *(value for value in sides if value is not None)])
    return {
        "epochs_with_equal_roots": last,
        "epochs_without_penalty": ENFORCED_EPOCHS,
        "lowest_coverage": round(coverage / FULL_FACTOR, 3),
    }


def require_equal_dividends(net: Workload, first: int) -> float:
    """Returns how far the dividends per stake of the two versions differ."""
    require_equal_roots(net, first + DIVIDEND_EPOCHS[-1])
    node = net.role("validator")[0]
    rows = [row for at in DIVIDEND_EPOCHS for row in node.get(f"/v1/epochs/{first + at}")["rows"]]
    # Both versions have the same stake.
    paid = {"old": 0, "new": 0}
    for one in net.role("validator"):
        own = (int(row["paid_rao"]) for row in rows if row["hotkey"] == one.hotkey)
        paid[one.name.split("-")[0]] += sum(own)
    require(min(paid.values()) > 0, f"a version's validators are not paid: {paid}")
    gap = max(paid.values()) / min(paid.values()) - 1
    require(gap < DIVIDEND_GAP_MAX, f"dividends per stake differ by {gap:.2%}: {paid}")
    return gap


def mixed(spec: Spec, context: Context) -> Figures:
    release = find_release(context.binary)
    with running(context, spec, release) as net:
        for node in net.nodes.values():
            if node.name.startswith("new-"):
                node.binary = context.binary
                net.start_manually(node)
        first = net.first_round()
        last = first + EPOCHS - 1
        require_equal_roots(net, last)
        if spec.marking:
            last = max(last, require_marks_agree(net))
            require_equal_roots(net, last)
        figures: Figures = {
            "epochs_with_equal_roots": last,
            "nodes": len(net.nodes),
            "lowest_weight_share": round(require_even_weights(net, last), 3),
            "external_answers": require_tasks_cross(net, [release, context.binary]),
        }
        if spec is PLAIN:
            figures["dividend_gap"] = round(require_equal_dividends(net, first), 5)
        if spec is ENFORCED:
            figures |= require_nobody_penalised(net, first)
            require_marks_agree(net)
        return figures


def scenario(name: str, spec: Spec, subnet: str = "") -> Scenario:
    description = f"nodes of the newest release and of this build{subnet}"
    return Scenario(name, "mixed", description, partial(mixed, spec))


PLAIN = Spec({"epoch_length": "4s"}, participants("old"), manual=participants("new"))
# A payload limit selects round format 2.
MARKED = replace(
    PLAIN,
    testnet={"epoch_length": "6s"},
    task={"batch_size": 8, "max_output_bytes": 4096},
    marking={"tolerance": 0.01, "warm_up": WARM_UP, "enforce": True},
)
# Heartbeats, a halving, a burn and a leader all occur within the compared epochs.
EXTENDED = replace(
    MARKED,
    extensions={
        "committee": {"absence_epochs": 8, "entry_limit": True},
        "rewards": {"halving_epochs": 3, "restaking": True},
        "payout": {"burn": 0.1, "leader": True, "hold": 1},
        "serving": {"least_stake": 0.1},
    },
)
RULES_2 = replace(EXTENDED, rules=2)
# Eras close within the compared epochs too.
SHORT_ERAS = {"rewards": EXTENDED.extensions["rewards"] | {"era_epochs": 2}}
RULES_3 = replace(RULES_2, rules=3, extensions=EXTENDED.extensions | SHORT_ERAS)
RULES_4 = replace(RULES_3, rules=4)
TRACKED = replace(
    RULES_4,
    nodes=with_second_track(PLAIN.nodes),
    manual=with_second_track(PLAIN.manual),
    extensions=RULES_4.extensions | {f"manifest.tracks.{name}": {"share": 0.5} for name in TRACKS},
)
TRACKED_5 = replace(TRACKED, rules=5)
# Without the leader rule and a burn, as in most subnets that mark.
ENFORCED = replace(MARKED, rules=5)
SCENARIOS = [
    scenario("mixed-plain", PLAIN),
    scenario("mixed-marking", MARKED, ", with marking and round format 2"),
    scenario("mixed-extended", EXTENDED, ", with marking and optional ledger rules"),
    scenario("mixed-rules-2", RULES_2, ", with marking, optional rules and rules = 2"),
    scenario("mixed-rules-3", RULES_3, ", with marking, optional rules and rules = 3"),
    scenario("mixed-rules-4", RULES_4, ", with marking, optional rules and rules = 4"),
    scenario("mixed-tracks", TRACKED, ", with the same rules and two tracks"),
    scenario("mixed-rules-5", TRACKED_5, ", with the same, under rules = 5"),
    scenario("mixed-enforced", ENFORCED, ", whom enforced marking must not penalise"),
]
