"""Nodes on loopback, and a Prometheus that watches them."""

import json
import shlex
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from tests.harness import REPOSITORY
from tests.harness.api import Api, free_port
from tests.harness.checks import until
from tests.harness.node import LocalNode
from tests.harness.processes import Cli, Process, environment, stop

RULES = REPOSITORY / "deploy/prometheus/rules/ganglion.yml"
# Longest wait for one condition, in seconds. An idle machine needs a third of it.
LIMIT = 120
# Stands for the node of an alert that is about the whole subnet.
SUBNET = "the subnet"


class Lab:
    """The nodes and the Prometheus that watches them."""

    def __init__(self, binary: Path, home: Path, stack: ExitStack, nodes: tuple[str, ...]) -> None:
        self.binary, self.home = binary, home
        env = environment(GANGLION_HOME=home, GANGLION_SNAPSHOT_EVERY="4")
        self.cli = Cli(binary, cwd=home, env=env)
        self.api, self.p2p, self.metrics = ({name: free_port() for name in nodes} for _ in range(3))
        self.prometheus = Api(free_port())
        self.processes: dict[str, Process] = {}
        stack.callback(lambda: self.stop(*self.processes))

    def ganglion(self, line: str) -> str:
        return self.cli.call(*shlex.split(line))

    def init(self, name: str, flags: str = "", manifest: str = "subnet.toml") -> None:
        self.ganglion(
            f"init --node {name} --hotkey {name} --manifest {manifest} {flags} "
            f"--listen /ip4/127.0.0.1/tcp/{self.p2p[name]} --api 127.0.0.1:{self.api[name]}"
        )

    def start(self, name: str, *flags: str) -> None:
        data, log = self.home / "nodes" / name, self.home / f"{name}.log"
        node = LocalNode(self.binary, data, log, self.api[name], **self.cli.options)
        self.processes[name] = node.start("run", "--node", name, *flags)
        node.wait_until_listening()

    def stop(self, *names: str) -> None:
        stop(*[self.processes.pop(name) for name in names], seconds=15)

    def status(self, name: str) -> Any:
        return Api(self.api[name]).get("/v1/status")

    def bootnode(self, name: str) -> str:
        return f"--bootnode {self.status(name)['listen'][0]}"

    def start_prometheus(self, rules: str, ports: dict[str, int]) -> None:
        (self.home / RULES.name).write_text(rules)
        targets = [
            {"targets": [f"127.0.0.1:{port}"], "labels": {"instance": name}}
            for name, port in ports.items()
        ]
        config = {
            "global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
            "rule_files": [RULES.name],
            "scrape_configs": [{"job_name": "ganglion", "static_configs": targets}],
        }
        (self.home / "prometheus.yml").write_text(json.dumps(config))
        command = ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb"]
        command.append(f"--web.listen-address={self.prometheus.address}")
        self.processes["prometheus"] = Process(command, self.home / "prometheus.log", cwd=self.home)

    def firing(self, alert: str, **labels: str) -> dict[str, str]:
        """The summaries of a firing alert with these labels, by node."""
        alerts = self.prometheus.get("/api/v1/alerts")["data"]["alerts"]
        wanted = labels | {"alertname": alert}
        return {
            one["labels"].get("instance", SUBNET): one["annotations"]["summary"]
            for one in alerts
            if wanted.items() <= one["labels"].items() and one["state"] == "firing"
        }

    def until(self, claim: str, probe: Callable[[], object]) -> None:
        until(claim, probe, LIMIT)

    def expect(self, alerts: tuple[str, ...], *nodes: str) -> None:
        """Waits until these alerts fire on exactly these nodes."""
        self.until(
            f"{', '.join(alerts)}: firing on {', '.join(nodes) or 'no node'}",
            lambda: all(self.firing(alert).keys() == set(nodes) for alert in alerts),
        )

    def expect_all_online(self, *nodes: str) -> None:
        self.until(
            f"all stake is online for {', '.join(nodes)}",
            lambda: all((self.status(one)["presence"] or {}).get("missing") == [] for one in nodes),
        )
