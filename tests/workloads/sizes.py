"""Large payloads, slow workers and many nodes: the first round must lose no answer."""

import time
from functools import partial

from tests.harness.checks import require

from .scenario import Context, Figures, Scenario
from .spec import Spec, node, task, times
from .testnet import Workload, running

MB = 1_000_000
STARTUP_SECONDS = 90


def check_round(net: Workload, spec: Spec, epoch: int) -> Figures:
    validators, miners = net.role("validator"), net.role("miner")
    tasks = spec.task["batch_size"]
    answers = net.require_no_loss(epoch, tasks)
    for one in validators + miners:
        restarts = one.metrics()["ganglion_worker_restarts_total"]
        require(restarts == 0, f"{one.name} restarted its worker {restarts:.0f} times", one.name)
    return {
        "validators": len(validators),
        "miners": len(miners),
        "answers": answers,
        "lost": len(validators) * len(miners) * tasks - answers,
        "epoch_s": net.epoch_seconds,
    }


def one_round(spec: Spec, context: Context) -> Figures:
    with running(context, spec) as net:
        return check_round(net, spec, net.first_round())


def slow_startup(context: Context) -> Figures:
    spec = Spec(
        times(2, 2),
        [
            node("validator", "validator", startup_time=STARTUP_SECONDS),
            node("miner", "miner", startup_time=STARTUP_SECONDS),
        ],
        task(8),
        genesis_in=STARTUP_SECONDS + 10,
    )
    with running(context, spec) as net:
        began = time.monotonic()
        epoch = net.first_round(seconds=STARTUP_SECONDS + 30)
        ready = round(time.monotonic() - began)
        return {**check_round(net, spec, epoch), "ready_after_s": ready}


def scenario(name: str, description: str, spec: Spec) -> Scenario:
    return Scenario(name, "sizes", description, partial(one_round, spec), limit=420)


SCENARIOS = [
    scenario(
        "large-payloads",
        "inputs and answers of 5 MB",
        Spec(
            times(8, 6),
            [
                node("validator", "validator", 2, input_bytes=5 * MB, output_bytes=5 * MB),
                node("miner", "miner", 2),
            ],
            task(4, max_input_bytes=6 * MB, max_output_bytes=6 * MB),
        ),
    ),
    Scenario("slow-startup", "sizes", "workers that load for 90 s", slow_startup, limit=420),
    scenario(
        "slow-answers",
        "45 s per answer",
        Spec(
            times(50, 2),
            [
                node("validator", "validator", 2),
                node("miner", "miner", 2, answer_time=45, max_concurrency=4, threaded=True),
            ],
            task(2),
        ),
    ),
    scenario(
        "slow-scorer",
        "60 s for one call of the scorer",
        Spec(
            times(2, 65),
            [node("validator", "validator", score_time=60), node("miner", "miner", 2)],
            task(1),
        ),
    ),
    scenario(
        "many-tasks",
        "12 validators x 300 tasks",
        Spec(
            times(8, 5),
            [node("validator", "validator", 12), node("miner", "miner", 3)],
            task(300),
            genesis_in=16,
        ),
    ),
    scenario(
        "small-answers",
        "9 validators x 385 tasks x 40 bytes",
        Spec(
            times(8, 5),
            [node("validator", "validator", 9, output_bytes=40), node("miner", "miner", 3)],
            task(385),
            genesis_in=16,
        ),
    ),
    scenario(
        "many-miners",
        "8 validators x 40 miners x 16 tasks x 2 KB",
        Spec(
            times(12, 12),
            [node("validator", "validator", 8, output_bytes=2_000), node("miner", "miner", 40)],
            task(16),
            genesis_in=30,
        ),
    ),
]
