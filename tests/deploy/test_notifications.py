"""Checks what a receiver gets: the alerts' texts and links, and Alertmanager's routing.

Each incident below is a set of alerts that fire together. A real Alertmanager with the shipped
configuration must deliver exactly the expected ones, in one notification for each name.
"""

import json
import socket
import subprocess
import threading
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

import pytest
import yaml  # type: ignore[import-untyped, unused-ignore]

from tests.harness import REPOSITORY
from tests.harness.checks import expect, expect_equal, wait_for

RULES = REPOSITORY / "deploy/prometheus/rules/ganglion.yml"
HEARTBEAT = REPOSITORY / "deploy/prometheus/heartbeat.yml"
CONFIG = REPOSITORY / "deploy/alertmanager/alertmanager.yml"
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))

# An alert is "NAME[:CODE][@NODE]". A name in lower case is a warning, and nodes that start with
# "v" are validators. Each incident has the alerts that are delivered, then those that are not.
# All run at once in different subnets, with the same node names, so none may inhibit another's.
INCIDENTS = {
    "stopped validator": ("Down@v1 stakenearhalt", ""),
    "lost quorum": ("Down@v1 Down@v2 SubnetHalted", "stakenearhalt"),
    "others lost the quorum": ("SubnetHalted", "stakenearhalt subnetnotscoring"),
    "stopped miner in a halt": ("Down@m1 SubnetHalted", ""),
    "halt seen by a miner": ("subnethalted", "notearning@m1"),
    "partition": ("CutOff@v1 SubnetHalted", "notready@v1 nodewarning:bootnode_unreachable@v1"),
    "hung disk": ("DiskFailing@v1 SubnetHalted", "CutOff@v1 WorkNotCounted@v1 notready@v1"),
    "full disk": ("DiskFailing@m1", "NodeProblem:scored_zero@m1 nodewarning:disk_low@m1"),
    "fork": ("Forked@v1 SubnetHalted", "CutOff@v1"),
    "wrong hotkey": ("NotRegistered@v1 SubnetHalted", "WorkNotCounted@v1"),
    "duplicate hotkey": ("NodeProblem:key_in_use@v1 SubnetHalted", "WorkNotCounted@v1 notready@v1"),
    "pruned history": ("NodeProblem:needs_checkpoint@m1", "CutOff@m1"),
    "dead model server": ("WorkerDown@m1", "WorkerFailing@m1 workerfailing@m1 WorkNotCounted@m1"),
    "all scorers fail": ("WorkerFailing@v1 WorkerFailing@v2 subnetnotscoring", "workerfailing@v1"),
    "failing model": ("WorkerFailing@m1", "NodeProblem:scored_zero@m1 notearning@m1"),
    "nonsense answers": ("NodeProblem:scored_zero@m1 workerfailing@m1", "WorkNotCounted@m1"),
    "missing consent": ("UpgradeNeedsConsent@v1", "upgradeneedsconsent@v1 WorkerDown@v1"),
    "planned upgrade": ("upgradeneedsconsent@v1 WorkerDown@v1", ""),
    "broken package": ("NodeProblem:package_failed@v1 SubnetHalted", "WorkerDown@v1"),
    "failed test round": (
        "CannotUpgrade:package_failed@v1 WorkerDown@v1",
        "nodewarning:package_failed@v1",
    ),
    "wrong prize": ("DiskFailing@v1 NodeProblem:prize_mismatch@v1", ""),
    "relaunch after a fork": ("Forked@v1 NodeProblem:successor@v1", ""),
    "two faults": ("DiskFailing@v1 WorkerDown@v2", ""),
    "unknown cause": ("WorkNotCounted@v1 nodewarning:lagging@v1", "notearning@v1"),
}


def default_rules() -> list[dict[str, Any]]:
    groups = yaml.safe_load(RULES.read_text())["groups"]
    return [rule for group in groups for rule in group["rules"]]


def labels(short: str, subnet: str, rules: list[dict[str, Any]]) -> dict[str, str]:
    """Returns an alert's labels. It must be one that the default rules can raise."""
    head, _, node = short.partition("@")
    name, _, code = head.partition(":")
    severity = "warning" if name.islower() else "critical"
    [rule] = (
        rule
        for rule in rules
        if rule["alert"].lower() == f"ganglion{name.lower()}"
        and rule["labels"]["severity"] == severity
    )
    found = {"alertname": rule["alert"], "severity": severity, "subnet": subnet, "short": short}
    if "role" in rule["labels"]:
        found["role"] = "validator" if node.startswith("v") else "miner"
    return found | {key: value for key, value in (("instance", node), ("code", code)) if value}


@contextmanager
def receiver(notifications: list[Any]) -> Iterator[str]:
    """Runs a webhook that appends to `notifications`, and yields its address."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            notifications.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response_only(200)
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@contextmanager
def alertmanager(webhook: str, directory: Path) -> Iterator[str]:
    """Runs the shipped configuration with a webhook, and yields the address of its alerts."""
    config = yaml.safe_load(CONFIG.read_text())
    config["route"]["group_wait"] = "5s"
    for each in config["receivers"]:
        each["webhook_configs"] = [{"url": webhook}]
    (directory / "alertmanager.yml").write_text(json.dumps(config))

    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    command = [
        "prometheus-alertmanager",
        "--config.file=alertmanager.yml",
        "--storage.path=data",
        "--cluster.listen-address=",
        "--log.level=warn",
        f"--web.listen-address={address}",
    ]
    with subprocess.Popen(command, cwd=directory) as process:
        try:
            url = f"http://{address}/api/v2/alerts"
            wait_for("Alertmanager", lambda: HTTP.open(url), 60, retry=(OSError,))
            yield url
        finally:
            process.terminate()


@pytest.mark.needs("prometheus-alertmanager")
def test_routing(tmp_path: Path) -> None:
    rules = default_rules()
    alerts = [
        {"labels": labels(short, incident, rules)}
        for incident, groups in INCIDENTS.items()
        for short in " ".join(groups).split()
    ]
    expected = sum(len(delivered.split()) for delivered, _ in INCIDENTS.values())
    inhibited = {
        (incident, short) for incident, (_, rest) in INCIDENTS.items() for short in rest.split()
    }

    notifications: list[Any] = []
    with receiver(notifications) as webhook, alertmanager(webhook, tmp_path) as url:
        headers = {"Content-Type": "application/json"}
        HTTP.open(urllib.request.Request(url, json.dumps(alerts).encode(), headers))
        wait_for(
            "the notifications",
            lambda: sum(len(each["alerts"]) for each in notifications) >= expected,
            60,
        )
        muted = json.load(HTTP.open(f"{url}?active=false"))

    found = {(alert["labels"]["subnet"], alert["labels"]["short"]) for alert in muted}
    expect_equal("causes inhibit their effects, and nothing else", found, inhibited)
    for incident, (delivered, _) in INCIDENTS.items():
        groups: dict[str, list[str]] = {}
        for short in delivered.split():
            groups.setdefault(short.partition("@")[0], []).append(short)
        wanted = [("ticket" if name.islower() else "page", each) for name, each in groups.items()]
        sent = [
            (each["receiver"], sorted(alert["labels"]["short"] for alert in each["alerts"]))
            for each in notifications
            if each["commonLabels"]["subnet"] == incident
        ]
        expect_equal(f"{incident}: {delivered}", sorted(sent), sorted(wanted))


@pytest.mark.needs("promtool")
def test_heartbeat(tmp_path: Path) -> None:
    """It fires without any series, and only the receiver `heartbeat` gets it."""
    [rule] = yaml.safe_load(HEARTBEAT.read_text())["groups"][0]["rules"]
    alert = {"exp_labels": rule["labels"], "exp_annotations": rule["annotations"]}
    case = {"alertname": rule["alert"], "eval_time": "1h", "exp_alerts": [alert]}
    test = {"interval": "1m", "alert_rule_test": [case]}
    check_rules("the heartbeat always fires", tmp_path, HEARTBEAT, test)

    sent = {"alertname": rule["alert"], **rule["labels"]}
    notifications: list[Any] = []
    with receiver(notifications) as webhook, alertmanager(webhook, tmp_path) as url:
        headers = {"Content-Type": "application/json"}
        HTTP.open(urllib.request.Request(url, json.dumps([{"labels": sent}]).encode(), headers))
        wait_for("the heartbeat", lambda: notifications, 60)
        [routed] = json.load(HTTP.open(url))
    names = [each["name"] for each in routed["receivers"]]
    expect_equal("only the heartbeat's receiver gets it", names, ["heartbeat"])
    expect("routes that page by severity ignore it", sent["severity"] == "none")


def check_rules(claim: str, directory: Path, rules: Path, test: dict[str, Any]) -> None:
    path = directory / "test.json"
    path.write_text(json.dumps({"rule_files": [str(rules)], "tests": [test]}))
    done = subprocess.run(["promtool", "test", "rules", path], capture_output=True, text=True)
    expect(claim, done.returncode == 0, done.stdout + done.stderr)


@pytest.mark.needs("promtool")
@pytest.mark.parametrize(
    ("base", "link"),
    [
        ("", ""),
        ("docs/ALERTS.md", ""),
        ("https://example.org/ALERTS.html", "https://example.org/ALERTS.html"),
    ],
)
def test_texts(tmp_path: Path, base: str, link: str) -> None:
    """With the base URL `base`, a link starts with `link`, or is empty if that is."""
    series = {
        'subnet_info{instance="v1",subnet="a"}': 1,
        'role{instance="v1",role="validator"}': 1,
        'role_intended{instance="v1",role="validator"}': 1,
        'notice{instance="v1",code="halted"}': 1,
        'notice{instance="v1",code="wrong_hotkey"}': 1,
        'notice_level{instance="v1",code="key_in_use",level="problem"}': 1,
        'own_registered{instance="v1"}': 0,
        'store_blocked_seconds{instance="v1"}': 60,
        'validator_missing_ratio{instance="v1",uid="1"}': 0.5,
        'subnet_info{instance="v2",subnet="b"}': 1,
        'validator_missing_ratio{instance="v2",uid="2"}': 0.1,
    }
    node = {"instance": "v1", "role": "validator"}
    summaries = {
        "GanglionSubnetHalted": (
            {},
            "Subnet a is halted, and certifies no epochs."
            " The validator with uid 1 (50% of the stake) is missing.",
        ),
        "GanglionNotRegistered": (
            node,
            "v1 earns nothing, because it runs with the wrong hotkey, which has no uid",
        ),
        "GanglionNodeProblem": (
            node | {"code": "key_in_use"},
            "v1 does not sign, because another process signs with the same hotkey"
            " (notice key_in_use)",
        ),
        "GanglionDiskFailing": (
            node | {"cause": "hung"},
            "The disk of v1 hangs, so the node cannot sign or store epochs",
        ),
    }

    runbooks = {rule["alert"]: rule["annotations"]["runbook"] for rule in default_rules()}
    cases = []
    for name, (own, summary) in summaries.items():
        alert = {
            "exp_labels": {"job": "ganglion", "severity": "critical", "subnet": "a", **own},
            "exp_annotations": {
                "summary": summary,
                "runbook": runbooks[name],
                "explain": f"ganglion explain {name}",
                "runbook_url": link and f"{link}#{name.lower()}",
            },
        }
        cases.append({"alertname": name, "eval_time": "6m", "exp_alerts": [alert]})
    test = {
        "interval": "1m",
        "external_labels": {"runbook_base_url": base} if base else {},
        "input_series": [
            {"series": "ganglion_" + name.replace("{", '{job="ganglion",'), "values": f"{value}x6"}
            for name, value in series.items()
        ],
        "alert_rule_test": cases,
    }

    claim = f"alerts name their cause, and the base URL {base!r} gives the link {link!r}"
    check_rules(claim, tmp_path, RULES, test)
