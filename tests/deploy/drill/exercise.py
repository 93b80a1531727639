"""Plays incidents on a monitored subnet, and waits for as long as a page is possible."""

import os
import shutil
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, nullcontext
from pathlib import Path

from tests.authoring.people import WAIT_SECONDS
from tests.deploy.drill.inbox import Inbox
from tests.deploy.drill.incidents import Incident
from tests.deploy.drill.monitoring import Monitoring
from tests.deploy.drill.subnet import EPOCH_SECONDS, Subnet
from tests.deploy.drill.verdict import Outcome, resolved_early, unnamed
from tests.harness import REPOSITORY
from tests.harness.api import in_thread
from tests.harness.checks import progress, wait_for
from tests.harness.processes import run

# How much longer than the rules promise a notification may take, on a busy machine.
GRACE_SECONDS = 120
# Alertmanager keeps a resolved group for up to this long, which the drill cannot shorten.
GROUP_CLEANUP_SECONDS = 30
# Every run but `routine` divides the durations of the shipped files by this. The shortest range
# in a paging rule, two minutes, then still spans an epoch.
FACTOR = 12
# Keeps each run's notifications, table and logs.
OUTPUT = Path(os.environ.get("CARGO_TARGET_DIR", REPOSITORY / "target")).resolve() / "ci/drill"


def comes_true(probe: Callable[[], object], seconds: float = GRACE_SECONDS) -> bool:
    """Waits without raising an error, so that one miss does not hide the later incidents."""
    deadline = time.monotonic() + seconds
    while not probe():
        if time.monotonic() > deadline:
            return False
        time.sleep(1)
    return True


class Exercise:
    def __init__(self, monitoring: Monitoring) -> None:
        self.monitoring = monitoring
        self.subnet, self.inbox = monitoring.subnet, monitoring.inbox

    def begin(self, name: str) -> float:
        progress(f"{time.strftime('%H:%M:%S')} {name}")
        self.inbox.note(f"== {name}")
        return time.monotonic()

    def launch_unobserved(self) -> None:
        """Launches before Prometheus starts, because no launch is as fast as shortened rules."""
        self.begin("launch")
        self.subnet.launch()
        self.subnet.wait_until_it_works()
        self.monitoring.start()
        wait_for("Prometheus to see every node", self.monitoring.sees_every_node, WAIT_SECONDS)

    def await_notifications(self, incident: Incident, began: float) -> list[str]:
        """Waits for the required pages and warnings, and returns a problem for each missing one."""
        seconds = self.monitoring.slowest_page_seconds() + GRACE_SECONDS
        seconds += incident.unnoticed_epochs * EPOCH_SECONDS
        comes_true(lambda: not unnamed(incident, self.inbox.since(began)), seconds)
        return unnamed(incident, self.inbox.since(began))

    def await_quiet(self, began: float) -> list[str]:
        """Waits until the subnet works and no page is open or on its way, and returns problems."""
        self.subnet.wait_until_it_works()
        problems = []
        if not comes_true(lambda: not self.monitoring.critical_alerts()):
            problems.append(f"still active after the repair: {self.monitoring.critical_alerts()}")

        seconds = self.monitoring.delivery_seconds() + GRACE_SECONDS
        comes_true(lambda: not self.inbox.open_pages(began), seconds)
        for page in self.inbox.open_pages(began):
            problems.append(f"a page to {page.recipient} did not resolve: {page.headlines}")
        return problems

    def outcome(self, incident: Incident, began: float, problems: list[str]) -> Outcome:
        alerts = self.monitoring.fired_within(time.monotonic() - began)
        return Outcome(incident, began, self.inbox.since(began), alerts, problems)

    def await_further_pages(self, caused: float) -> None:
        """Keeps a fault until every page that it can cause has arrived."""
        time.sleep(max(0, caused + self.monitoring.slowest_page_seconds() - time.monotonic()))

        # A rule that is still counting down would page if the fault lasted.
        if self.monitoring.critical_alerts("pending"):
            comes_true(lambda: not self.monitoring.critical_alerts("pending"))
            time.sleep(self.monitoring.delivery_seconds())

    def play(self, incidents: Sequence[Incident]) -> Iterator[Outcome]:
        """Causes and repairs each incident in turn."""
        remaining = list(incidents)
        while remaining:
            incident = remaining.pop(0)
            if len(incident.paged) > 1:
                # In a group that is left over, one page could leave between two nodes' alerts.
                time.sleep(GROUP_CLEANUP_SECONDS)
            began = self.begin(incident.name)
            judged_from = began
            with incident.fault(self.subnet):
                caused = time.monotonic()
                if incident.unnoticed_epochs:
                    # A page that this fault causes meanwhile counts against the other incident.
                    yield from self.play(remaining)
                    remaining.clear()
                    judged_from = self.begin(f"{incident.name}, continued")

                problems = self.await_notifications(incident, began)
                self.await_further_pages(caused)
                problems += self.monitoring.broken_rules()
                problems += resolved_early(incident, self.inbox.since(judged_from))
                self.inbox.note(f"== {incident.name}: repair")
            yield self.outcome(incident, judged_from, problems + self.await_quiet(judged_from))

    def play_shortened(self, incidents: Sequence[Incident]) -> Iterator[Outcome]:
        self.launch_unobserved()
        yield from self.play(incidents)

    def play_routine(self, events: Sequence[Incident]) -> Iterator[Outcome]:
        """Plays the launch and the events, and then watches for as long as the slowest rule takes.

        That last watch serves all of them, since a page at any time fails the run. It also shows
        that the standby, which has run without a uid since the launch, pages nobody.
        """
        self.monitoring.start()
        began = self.begin("launch")
        self.subnet.launch()
        wait_for("Prometheus to see every node", self.monitoring.sees_every_node, WAIT_SECONDS)
        yield self.outcome(
            Incident("launch", lambda _: nullcontext()), began, self.await_quiet(began)
        )

        for event in events:
            began = self.begin(event.name)
            with event.fault(self.subnet):
                problems = self.await_notifications(event, began)
            yield self.outcome(event, began, problems + self.await_quiet(began))

        began = self.begin("afterwards")
        time.sleep(self.monitoring.slowest_page_seconds())
        problems = [*self.monitoring.broken_rules(), *self.await_quiet(began)]
        yield self.outcome(Incident("afterwards", lambda _: nullcontext()), began, problems)


@contextmanager
def prepared(binary: Path, output: Path, factor: int) -> Iterator[Exercise]:
    """Creates the machines and the project. Only what is written to `output` outlives them."""
    for old in ("logs", "machines"):
        shutil.rmtree(output / old, ignore_errors=True)
    (output / "repair").unlink(missing_ok=True)
    (output / "logs").mkdir(parents=True)

    with ExitStack() as stack:
        root = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="ganglion-")))
        # On a disk that other programs keep busy, alerts about slow writes would be right.
        run("mount", "-t", "tmpfs", "none", root)
        stack.callback(run, "umount", "--lazy", root)
        (root / "logs").mkdir()
        run("mount", "--bind", output / "logs", root / "logs")

        subnet = Subnet(root, binary)
        stack.callback(subnet.stop)
        inbox = stack.enter_context(in_thread(Inbox(output / "notifications.txt")))
        monitoring = Monitoring(subnet, inbox, factor)
        stack.callback(monitoring.stop)

        subnet.create()
        yield Exercise(monitoring)
