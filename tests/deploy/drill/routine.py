"""Everyday events, which must page nobody. They have the form of the faults in faults.py."""

import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from tests.deploy.drill.faults import disconnected
from tests.deploy.drill.operators import Operator
from tests.deploy.drill.subnet import OPERATORS, Subnet
from tests.harness.checks import require

PARTITION_SECONDS = 60


@contextmanager
def planned_upgrade(subnet: Subnet) -> Iterator[None]:
    """Three founders approve new code, with the template's notice of two days.

    The fourth has not allowed that code, and still has not when the run ends.
    """
    author, *voters, _ = subnet.validators
    author.edit(f"{subnet.project}/validator.py", r"^LENGTH = 32$", "LENGTH = 24")
    author.cli.call("propose", subnet.project, "--yes")
    [revision] = author.cli.json("review")["revisions"]

    for one in voters:
        one.wait_for("to fetch the proposal", partial(has_fetched_proposal, one))
        one.cli.call("review", "--approve", str(revision["id"]))

    [revision] = voters[-1].get("revisions")["revisions"]
    require(revision["decided_at"] is not None, f"the upgrade is not approved: {revision}")
    yield


def has_fetched_proposal(operator: Operator) -> bool:
    return any(package["state"] != "fetching" for package in operator.get("package")["proposed"])


@contextmanager
def rolling_restart(subnet: Subnet) -> Iterator[None]:
    """Restarts each node once the one before it takes part again."""
    for name in OPERATORS:
        operator = subnet[name]
        epoch = operator.epoch()
        operator.restart()
        operator.wait_for("to take part again", partial(takes_part_after, operator, epoch))
    yield


def takes_part_after(operator: Operator, epoch: int) -> bool:
    status = operator.status()
    is_active = status["signing"] or status["role"] != "validator"
    return bool(is_active and status["epoch"] > epoch)


@contextmanager
def short_partition(operator: Operator) -> Iterator[None]:
    with disconnected(operator):
        time.sleep(PARTITION_SECONDS)
    yield
