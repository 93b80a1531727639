"""Judges the notifications of one incident, and prints the table of a run."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field

from tests.deploy.drill.inbox import PAGER, Notification
from tests.deploy.drill.incidents import VALIDATOR, Incident
from tests.deploy.drill.monitoring import EVERYONE
from tests.deploy.drill.subnet import NEW_MACHINE

MOST_PAGES_FOR_ONE_CAUSE = 2


def unnamed(incident: Incident, received: Sequence[Notification]) -> list[str]:
    """Returns a problem for each required page or warning that has not arrived."""
    pages = [one for one in received if one.is_page]
    warnings = [one for one in received if one.is_warning]
    problems = []
    for kind, sent, operators in (
        ("page", pages, incident.paged),
        ("warning", warnings, incident.warned),
    ):
        recipients = (*operators, EVERYONE) if operators else ()
        for recipient in recipients:
            theirs = [one for one in sent if one.recipient == recipient]
            if not any(one.names(incident.cause) for one in theirs):
                lines = [line for one in theirs for line in one.headlines]
                problems.append(f"no {kind} to {recipient} matches `{incident.cause}`: {lines}")
    return problems


def resolved_early(incident: Incident, before_repair: Sequence[Notification]) -> list[str]:
    """Returns a problem for each time that an operator was told that a lasting fault is over."""
    return [
        f"the page to {one.recipient} resolved before the repair"
        for one in before_repair
        if one.recipient in incident.paged and one.body["receiver"] == PAGER and not one.firing
    ]


def needless(incident: Incident, pages: Sequence[Notification]) -> list[str]:
    """Returns a problem for each page that wakes a bystander, or blames a bystander's node."""
    concerned = {*incident.paged, *incident.may_be_paged}
    problems = []
    for page in pages:
        if page.recipient == EVERYONE:
            # An alert about the whole subnet has no instance, and is meant for its validators.
            nodes = {alert["labels"].get("instance") for alert in page.firing}
            owners = {VALIDATOR if node == NEW_MACHINE else node for node in nodes}
            allowed = concerned | {None} if incident.may_be_paged else concerned
            is_needless = not owners <= allowed
        else:
            is_needless = page.recipient not in concerned
        if is_needless:
            problems.append(f"{page.recipient} was paged needlessly: {page.headlines}")
    return problems


@dataclass
class Outcome:
    """`received` has every notification from the fault until all was quiet after the repair."""

    incident: Incident
    began: float
    received: list[Notification]
    alerts: set[str]
    other_problems: list[str] = field(default_factory=list)

    @property
    def pages(self) -> list[Notification]:
        return [one for one in self.received if one.is_page]

    @property
    def pages_by_recipient(self) -> Counter[str]:
        return Counter(page.recipient for page in self.pages)

    @property
    def problems(self) -> list[str]:
        floods = [
            f"{recipient} got {count} pages"
            for recipient, count in self.pages_by_recipient.items()
            if count > MOST_PAGES_FOR_ONE_CAUSE
        ]
        return [*self.other_problems, *needless(self.incident, self.pages), *floods]

    def row(self) -> tuple[str, ...]:
        counts = self.pages_by_recipient
        to_everyone = counts.pop(EVERYONE, 0)
        names = {alert["labels"]["alertname"] for page in self.pages for alert in page.firing}
        return (
            self.incident.name,
            f"{self.pages[0].arrived - self.began:.0f} s" if self.pages else "none",
            str(max(counts.values(), default=0)),
            str(to_everyone),
            str(len(self.alerts)),
            "FAILED" if self.problems else "ok",
            ", ".join(sorted(names)),
        )


def table(outcomes: Sequence[Outcome]) -> str:
    titles = ("Incident", "First page", "Most pages to one", "Pages to all", "Alerts", "Verdict")
    rows = [(*titles, "Paged as"), *(outcome.row() for outcome in outcomes)]
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    lines = ["  ".join(map(str.ljust, row, widths)).rstrip() for row in rows]
    problems = [f"{one.incident.name}: {problem}" for one in outcomes for problem in one.problems]
    return "\n".join([*lines, *problems])
