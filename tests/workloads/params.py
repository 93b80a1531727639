"""Task parameters are revised on a running subnet."""

from tests.harness.checks import require, wait_for

from .scenario import Context, Figures, Scenario
from .spec import Spec, node, task
from .testnet import journal, running

TASKS = 8
OLD, NEW = {"salt": "old"}, {"salt": "new"}


def revise(context: Context) -> Figures:
    spec = Spec(
        {"epoch_length": "6s"},
        [
            node("validator", "validator", configure=True),
            node("configured", "miner", configure=True),
            node("restarted", "miner"),
        ],
        task(TASKS),
        params=OLD,
        hyperparameters={"revision_delay": 2},
    )
    with running(context, spec) as net:
        validator, restarted = net.nodes["validator"], net.nodes["restarted"]
        first = net.first_round()
        net.require_no_loss(first, TASKS)
        effective = first + 5
        options = ["--coldkey", validator.name, "--effective", str(effective)]
        validator.cli("subnet", "revise", "--param", "salt=new", *options)
        wait_for("the new parameters", lambda: journal(validator, "configure"), 60, validator.name)
        told = validator.get("/v1/status")["epoch"] + 1
        require(told == effective, f"told in epoch {told}, not {effective}", validator.name)
        # Answers depend on the salt, so a worker that changes it in another round scores 0.
        for epoch in range(first + 1, effective + 2):
            net.require_no_loss(epoch, TASKS)
        for one in (validator, net.nodes["configured"], restarted):
            seen = [[e["params"] for e in journal(one, kind)] for kind in ("start", "configure")]
            expected = [[OLD, NEW], []] if one is restarted else [[OLD], [NEW]]
            require(
                seen == expected, f"{one.name} was started and configured with {seen}", one.name
            )
        return {"effective_epoch": effective, "full_rounds": effective + 2 - first}


SCENARIOS = [Scenario("params", "params", "workers learn revised task parameters", revise)]
