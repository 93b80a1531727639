"""The incidents, and whom each must and may page."""

from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass

from tests.deploy.drill import faults, routine
from tests.deploy.drill.subnet import MINERS, VALIDATORS, Subnet

VALIDATOR = VALIDATORS[-1]
ANCHORING_VALIDATOR = VALIDATORS[1]
MINER = MINERS[0]


@dataclass(frozen=True)
class Incident:
    """`cause` is a pattern for the headline that names it. Nobody else may be paged.

    It is required in a page to each of `paged`, and in a warning to each of `warned`.
    If its rule lets `unnoticed_epochs` pass first, the run's later incidents are played meanwhile.
    """

    name: str
    fault: Callable[[Subnet], AbstractContextManager[None]]
    cause: str = ""
    paged: tuple[str, ...] = ()
    warned: tuple[str, ...] = ()
    may_be_paged: tuple[str, ...] = ()
    unnoticed_epochs: int = 0


NODES = (
    Incident(
        "validator-stopped",
        lambda subnet: faults.stopped([subnet[VALIDATOR]]),
        cause="^GanglionDown:",
        paged=(VALIDATOR,),
    ),
    Incident(
        "quorum-lost",
        lambda subnet: faults.stopped(subnet.validators[2:]),
        cause="^GanglionDown:",
        paged=VALIDATORS[2:],
        # The remaining validators can call the absent ones, or relaunch. Miners can only wait.
        may_be_paged=VALIDATORS[:2],
    ),
    Incident(
        "partition",
        lambda subnet: faults.disconnected(subnet[VALIDATOR]),
        cause="^GanglionCutOff:",
        paged=(VALIDATOR,),
    ),
    Incident(
        "full-disk",
        lambda subnet: faults.full_disk(subnet[VALIDATOR]),
        cause="disk.*full|full.*disk",
        paged=(VALIDATOR,),
    ),
    Incident(
        "hung-disk",
        lambda subnet: faults.hung_disk(subnet[VALIDATOR]),
        cause="disk.*(hung|hangs)|hung.*disk",
        paged=(VALIDATOR,),
    ),
)

WORKERS = (
    Incident(
        "model-server-dead",
        lambda subnet: faults.dead_model_server(subnet[MINER]),
        cause="^GanglionWorker(Down|Failing):",
        paged=(MINER,),
    ),
    Incident(
        "nonsense-answers",
        lambda subnet: faults.nonsense_answers(subnet[MINER]),
        cause="scor.*(zero|0)",
        paged=(MINER,),
    ),
    Incident(
        "one-scorer-fails",
        lambda subnet: faults.without_reference([subnet[VALIDATOR]]),
        cause="^GanglionWorkerFailing:.*scor",
        paged=(VALIDATOR,),
    ),
    Incident(
        "all-scorers-fail",
        lambda subnet: faults.without_reference(subnet.validators),
        cause="^GanglionWorkerFailing:.*scor",
        paged=VALIDATORS,
    ),
    Incident(
        "last-miner-stopped",
        lambda subnet: faults.stopped(subnet.miners),
        cause="^GanglionDown:",
        paged=MINERS,
    ),
)

SETTINGS = (
    Incident(
        "anchor-chain-down",
        lambda subnet: faults.anchor_chain_down(subnet, subnet[ANCHORING_VALIDATOR]),
        cause="^GanglionAnchorLag:",
        warned=(ANCHORING_VALIDATOR,),
        unnoticed_epochs=100,
    ),
    Incident(
        "wrong-hotkey",
        lambda subnet: faults.wrong_hotkey(subnet[VALIDATOR]),
        cause="^GanglionNotRegistered:.*hotkey",
        paged=(VALIDATOR,),
    ),
    Incident(
        "lost-uid",
        lambda subnet: faults.lost_uid(subnet[MINER]),
        cause="^GanglionNotRegistered:.*uid",
        paged=(MINER,),
    ),
    Incident(
        "duplicate-hotkey",
        lambda subnet: faults.duplicate_hotkey(subnet, subnet[VALIDATOR]),
        cause="another (process|node).*key",
        paged=(VALIDATOR,),
    ),
    Incident(
        "clock-ahead",
        lambda subnet: faults.clock_ahead(subnet[VALIDATOR]),
        cause="clock",
        warned=(VALIDATOR,),
    ),
)

# These end by themselves, at a speed that no shortened rule changes, and must page nobody.
ROUTINE = (
    Incident(
        "planned-upgrade",
        routine.planned_upgrade,
        cause="^GanglionUpgradeNeedsConsent:",
        warned=(VALIDATOR,),
    ),
    Incident("rolling-restart", routine.rolling_restart),
    Incident("short-partition", lambda subnet: routine.short_partition(subnet[VALIDATOR])),
    Incident("frozen-worker", lambda subnet: faults.frozen_worker(subnet[MINER])),
)

RUNS = {"nodes": NODES, "workers": WORKERS, "settings": SETTINGS, "routine": ROUTINE}
INCIDENTS = {incident.name: incident for incidents in RUNS.values() for incident in incidents}
