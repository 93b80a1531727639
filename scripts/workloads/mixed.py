"""A digits subnet created by release 64a8e2b, run by nodes of that release and of this build."""

import json
from pathlib import Path

from .node import Node
from .scenario import Context, Figures, Json, Scenario, ScenarioError, require, wait_for
from .spec import Spec
from .testnet import Testnet, running

EPOCHS = 5
WEIGHT_SHARE_MIN = 0.45


def participants(version: str) -> list[Json]:
    """Returns half of the stake, so that no epoch is certified without the other version."""
    return [
        {"name": f"{version}-validator", "role": "validator", "stake": "100", "count": 2},
        {"name": f"{version}-miner", "role": "miner", "worker": "digits-centroid"},
    ]


def require_equal_roots(net: Testnet, last: int) -> None:
    def roots(node: Node) -> list[tuple[str, ...]]:
        wait_for(
            f"{node.name} to certify epoch {last}",
            lambda: node.status().get("epoch", 0) >= last,
            (last + 3) * net.epoch_seconds + 15,
            node.name,
        )
        epochs = node.get(f"/v1/epochs?from=1&limit={last}")
        return [(one["cut"], one["result_root"], one["state_root"]) for one in epochs]

    expected = roots(net.nodes["old-validator-1"])
    require(len(expected) == last, f"expected {last} epochs, found {expected}")
    for node in net.nodes.values():
        require(roots(node) == expected, f"{node.name} has other roots", node.name)


def require_even_weights(net: Testnet, epoch: int) -> float:
    """Both miners run one model, so each validator must weigh them about equally."""
    rows = net.nodes["old-validator-1"].get(f"/v1/epochs/{epoch}")["weights"]
    weights = {row["hotkey"]: dict(row["weights"]) for row in rows}
    shares = []
    for validator in net.role("validator"):
        row = weights.get(validator.hotkey, {})
        for miner in net.role("miner"):
            shares.append(row.get(miner.get("/v1/status")["uid"], 0) / max(sum(row.values()), 1))
            message = f"{validator.name} gives {miner.name} too little weight: {row}"
            require(shares[-1] >= WEIGHT_SHARE_MIN, message, validator.name, miner.name)
    return float(min(shares))


def require_tasks_cross(net: Testnet, binaries: list[Path]) -> int:
    """Asks both miners through a node of each version, with the command line of each version."""
    miners = {miner.hotkey for miner in net.role("miner")}
    answers = 0
    for name in ("old-validator-1", "new-validator-1"):
        for binary in binaries:
            options = ["--sample", "0", "--miners", "2", "--json"]
            reply = json.loads(net.nodes[name].cli("task", "submit", *options, binary=binary))
            answered = {answer["hotkey"] for answer in reply["answers"]}
            require(answered == miners, f"not every miner answered {name}: {reply}", name)
            answers += len(answered)
    return answers


def mixed(context: Context) -> Figures:
    if context.release is None:
        raise ScenarioError("set GANGLION_RELEASE to the binary of release 64a8e2b")
    spec = Spec({"epoch_length": "4s"}, participants("old"), manual=participants("new"))
    with running(context, spec, context.release) as net:
        for node in net.nodes.values():
            if node.name.startswith("new-"):
                node.binary = context.binary
                net.start_manually(node)
        last = net.first_round() + EPOCHS - 1
        require_equal_roots(net, last)
        figures: Figures = {
            "epochs_with_equal_roots": last,
            "nodes": len(net.nodes),
            "lowest_weight_share": round(require_even_weights(net, last), 3),
            "external_answers": require_tasks_cross(net, [context.release, context.binary]),
        }
        for node in net.nodes.values():
            is_new = node.request("/v1/rounds")[0] == 200
            require(is_new == node.name.startswith("new-"), f"{node.name} runs the wrong version")
        return figures


SCENARIOS = [Scenario("mixed", "mixed", "nodes of release 64a8e2b and of this build", mixed)]
