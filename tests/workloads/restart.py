"""A miner is killed after its commit, while validators have yet to fetch its answers."""

import time
from functools import partial

from tests.harness.checks import require, wait_for

from .scenario import Context, Figures, Scenario
from .spec import Spec, node, task, times
from .testnet import running

TASKS = 4


def restart(context: Context, *, has_bundles: bool) -> Figures:
    fields = task(TASKS)
    if not has_bundles:
        del fields["max_output_bytes"]
    validators = [node("validator", "validator", 2, output_bytes=30_000)]
    spec = Spec(times(10, 2), validators, fields, manual=[node("miner", "miner")])
    with running(context, spec) as net:
        miner = net.nodes["miner"]
        net.start_manually(miner)
        epoch = net.first_round() + 1
        net.require_no_loss(epoch - 1, TASKS)

        def has_answered() -> bool:
            return len(list(miner.directory.glob(f"answers/{epoch}-*"))) == 2

        wait_for("the answers", has_answered, net.epoch_seconds, miner.name)
        time.sleep(1)
        process = net.processes.pop()
        process.kill()
        process.wait()
        net.start_manually(miner)

        answers = net.require_no_loss(epoch, TASKS)
        problems = net.finished_round(miner, epoch)["problems"]
        require(not problems, f"the miner reports {problems}", miner.name)
        return {"answers_kept": answers}


SCENARIOS = [
    Scenario(
        f"restart-{name}",
        "sizes",
        f"a miner serves its {name} after a restart",
        partial(restart, has_bundles=name == "bundles"),
    )
    for name in ("blobs", "bundles")
]
