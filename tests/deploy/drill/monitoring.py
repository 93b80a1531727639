"""A Prometheus and an Alertmanager for each operator, and one more pair that watches all nodes."""

import json
import re
import urllib.parse
from functools import partial
from pathlib import Path
from typing import Any

from tests.authoring.people import WAIT_SECONDS
from tests.deploy.drill.durations import setting, shortened
from tests.deploy.drill.inbox import Inbox
from tests.deploy.drill.subnet import EPOCH_SECONDS, OPERATORS, Subnet
from tests.harness import REPOSITORY
from tests.harness.api import Api, Json, free_port
from tests.harness.checks import require
from tests.harness.processes import Process, stop

RULES = REPOSITORY / "deploy/prometheus/rules/ganglion.yml"
ALERTMANAGER = REPOSITORY / "deploy/alertmanager/alertmanager.yml"
# The recipient whose Prometheus watches every node, as a team that runs a whole subnet does.
EVERYONE = "all"
# The most epochs that a paging rule lets pass before its `for` begins. They are not shortened.
THRESHOLD_EPOCHS = 8


def with_webhook(config: str, url: str) -> str:
    """Adds the one thing that an operator must add: an integration for each receiver."""
    webhook = rf'\g<0>\n\1  webhook_configs: [{{url: "{url}"}}]'
    config, count = re.subn(r"^( *)- name: .*$", webhook, config, flags=re.M)
    require(count, f"{ALERTMANAGER} has no receivers")
    return config


class Monitoring:
    """Runs the shipped files, with their durations divided by `factor`."""

    def __init__(self, subnet: Subnet, inbox: Inbox, factor: int) -> None:
        self.subnet, self.inbox, self.factor = subnet, inbox, factor
        # The shipped durations go with the interval of deploy/prometheus/prometheus.yml.
        self.interval = 5 if factor == 1 else 2
        self.rules = subnet.root / "rules.yml"
        self.rules.write_text(shortened(RULES.read_text(), factor))
        # Scrapes are shortened less, and a group's first page must still wait for all of them.
        routing = ALERTMANAGER.read_text()
        wait = max(setting(routing, "group_wait"), 3 * self.interval * factor)
        self.routing = re.sub(r"group_wait: \w+", f"group_wait: {wait}s", routing, count=1)
        self.prometheus: dict[str, Api] = {}
        self.processes: list[Process] = []

    def start(self) -> None:
        for recipient in (*OPERATORS, EVERYONE):
            directory = self.subnet.root / f"monitoring-{recipient}"
            directory.mkdir()
            alertmanager = self._start_alertmanager(recipient, directory)
            self.prometheus[recipient] = self._start_prometheus(recipient, directory, alertmanager)

    def _start_alertmanager(self, recipient: str, directory: Path) -> Api:
        config = with_webhook(shortened(self.routing, self.factor), self.inbox.url(recipient))
        (directory / "alertmanager.yml").write_text(config)
        flags = ["--config.file=alertmanager.yml", "--storage.path=notified"]
        return self._serve(
            directory, "prometheus-alertmanager", *flags, "--cluster.listen-address="
        )

    def _start_prometheus(self, recipient: str, directory: Path, alertmanager: Api) -> Api:
        targets = self.subnet.targets / ("*.json" if recipient == EVERYONE else f"{recipient}.json")
        interval = f"{self.interval}s"
        config = {
            "global": {"scrape_interval": interval, "evaluation_interval": interval},
            "rule_files": [str(self.rules)],
            "alerting": {
                "alertmanagers": [{"static_configs": [{"targets": [alertmanager.address]}]}]
            },
            "scrape_configs": [
                {"job_name": "ganglion", "file_sd_configs": [{"files": [str(targets)]}]}
            ],
        }
        (directory / "prometheus.yml").write_text(json.dumps(config))
        flags = ["--config.file=prometheus.yml", "--storage.tsdb.path=series"]
        if self.factor > 1:
            # Prometheus repeats a resolved alert for 15 minutes, which no setting shortens. In the
            # next incident, Alertmanager would report each repetition as news.
            flags.append("--rules.alert.resend-delay=1h")
        return self._serve(directory, "prometheus", *flags)

    def _serve(self, directory: Path, *command: str) -> Api:
        api = Api(free_port(), timeout=60)
        log = self.subnet.root / "logs" / f"{directory.name}.log"
        process = Process([*command, f"--web.listen-address={api.address}"], log, cwd=directory)
        self.processes.append(process)
        process.wait_until_ready(partial(api.text, "/-/ready"), WAIT_SECONDS)
        return api

    def stop(self) -> None:
        stop(*self.processes, seconds=10)

    def query(self, recipient: str, expression: str) -> list[Json]:
        path = f"/api/v1/query?query={urllib.parse.quote(expression)}"
        return list(self.prometheus[recipient].get(path)["data"]["result"])

    def _rules(self, recipient: str) -> list[Any]:
        groups = self.prometheus[recipient].get("/api/v1/rules")["data"]["groups"]
        return [rule for group in groups for rule in group["rules"]]

    def sees_every_node(self) -> bool:
        """Returns whether each Prometheus scrapes its nodes, and has found its Alertmanager."""
        for recipient, api in self.prometheus.items():
            expected = len(OPERATORS) if recipient == EVERYONE else 1
            alertmanagers = api.get("/api/v1/alertmanagers")["data"]["activeAlertmanagers"]
            if not alertmanagers or len(self.query(recipient, "up == 1")) != expected:
                return False
        return True

    def broken_rules(self) -> set[str]:
        """Returns the rules that fail to evaluate now, and so can never fire."""
        rules = [rule for recipient in self.prometheus for rule in self._rules(recipient)]
        return {f"{rule['name']}: {rule['lastError']}" for rule in rules if rule["health"] == "err"}

    def critical_alerts(self, state: str = "pending|firing") -> set[str]:
        selector = f'ALERTS{{severity="critical",alertstate=~"{state}"}}'
        found = [series for one in self.prometheus for series in self.query(one, selector)]
        return {series["metric"]["alertname"] for series in found}

    def fired_within(self, seconds: float) -> set[str]:
        """Returns the names of the alerts that fired on any node, including inhibited ones."""
        found = self.query(EVERYONE, f'ALERTS{{alertstate="firing"}}[{int(seconds) + 1}s]')
        return {series["metric"]["alertname"] for series in found}

    def delivery_seconds(self) -> float:
        """Returns the longest time from an alert's firing to its notification."""
        waits = [setting(self.routing, key) for key in ("group_wait", "group_interval")]
        return max(waits) / self.factor + 2 * self.interval

    def slowest_page_seconds(self) -> float:
        """Returns how long after its cause the slowest paging rule can take to notify."""
        pages = [rule for rule in self._rules(EVERYONE) if rule["labels"]["severity"] == "critical"]
        longest_wait = max(float(rule["duration"]) for rule in pages)
        first_wait = setting(self.routing, "group_wait") / self.factor
        return THRESHOLD_EPOCHS * EPOCH_SECONDS + longest_wait + first_wait + 2 * self.interval
