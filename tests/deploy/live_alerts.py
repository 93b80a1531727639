#!/usr/bin/env python3
"""Checks the alert rules against failures of real nodes.

Runs a subnet and a Prometheus on loopback, with the rules' waits and windows shortened. It causes a
dead worker, a wrong manifest, a halt and a stranded node, and checks that the right alerts fire on
the right nodes, name the right things, and resolve. drill/run.py checks whom the rules page.

Usage: live_alerts.py PATH_OF_GANGLION    needs prometheus on PATH; takes about three minutes
"""

import json
import re
import shlex
import shutil
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness import REPOSITORY
from tests.harness.api import Api, free_port
from tests.harness.checks import require, until
from tests.harness.node import LocalNode
from tests.harness.processes import Cli, Process, environment, stop
from tests.harness.script import binary_argument, workspace

RULES = REPOSITORY / "deploy/prometheus/rules/ganglion.yml"
VALIDATORS = ("v0", "v1", "v2")
NODES = (*VALIDATORS, "observer", "stranded", "foreign")
# Longest wait for one condition, in seconds. An idle machine needs a third of it.
LIMIT = 120
# Stands for the node of an alert that is about the whole subnet.
SUBNET = "the subnet"
HALT = ("GanglionSubnetHalted",)
WORKER = ("GanglionWorkerDown", "GanglionWorkerFailing")

# A validator's worker that exits while the file named by its argument exists.
WORKER_SOURCE = """
import json, os, sys
for line in sys.stdin:
    if os.path.exists(sys.argv[1]):
        sys.exit(1)
    call = json.loads(line)
    params = call.get("params") or {}
    result = {
        "hello": {"name": "mortal", "tasks": ["demo"]},
        "make_task": {"tasks": [{"input": 1, "secret": 1}] * params.get("n", 0)},
        "score": {"scores": [1] * len(params.get("responses", []))},
    }.get(call["method"])
    if "id" in call:
        print(json.dumps({"jsonrpc": "2.0", "id": call["id"], "result": result}), flush=True)
"""


def shortened(rules: str) -> str:
    """The rules with waits of seconds. Thresholds and labels stay as they are."""
    rules = re.sub(r"\bfor: \d+[mh]", "for: 4s", rules)
    return re.sub(r"\[\d+[mh]\]", "[20s]", rules)


class Lab:
    """The nodes and the Prometheus that watches them."""

    def __init__(self, binary: Path, home: Path, nodes: tuple[str, ...] = NODES) -> None:
        self.binary, self.home = binary, home
        env = environment(GANGLION_HOME=home, GANGLION_SNAPSHOT_EVERY="4")
        self.cli = Cli(binary, cwd=home, env=env)
        self.api, self.p2p, self.metrics = ({name: free_port() for name in nodes} for _ in range(3))
        self.prometheus = Api(free_port())
        self.processes: dict[str, Process] = {}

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


def launch(lab: Lab) -> None:
    lab.ganglion("keys new --role coldkey --name owner --no-password")
    for name in (*NODES, "miner"):
        lab.ganglion(f"keys new --role hotkey --name {name} --no-password")
    roles = dict.fromkeys(VALIDATORS, "validator --stake 1000") | {"miner": "miner"}
    entries = [
        lab.ganglion(f"subnet entry --hotkey {name} --coldkey owner --role {role}")
        for name, role in roles.items()
    ]
    (lab.home / "entries.toml").write_text("\n".join(entries))
    lab.ganglion(
        "subnet new --name alerts --out subnet.toml --participants entries.toml --owner owner "
        "--task demo --param code=v1 --emission 100 --epoch-length 3s --genesis-in 8s --rules 1"
    )
    (lab.home / "worker.py").write_text(WORKER_SOURCE)
    for name in VALIDATORS:
        files = (str(lab.home / file) for file in ("worker.py", f"{name}.dead"))
        worker = shlex.quote(shlex.join([sys.executable, *files]))
        bootnode = "" if name == "v0" else lab.bootnode("v0")
        lab.init(name, f"--worker-command {worker} {bootnode}")
        lab.start(name)
    lab.start_prometheus(shortened(RULES.read_text()), lab.api)
    lab.until("epoch 5 is certified", lambda: bool(lab.status("v0")["epoch"] >= 5))
    head = lab.status("v0")
    # It joins from a snapshot, so it cannot give the first epochs to anybody.
    lab.init("observer", lab.bootnode("v0"))
    lab.start("observer", "--checkpoint", f"{head['epoch']}:{head['cut']}")
    lab.expect_all_online(*VALIDATORS, "observer")
    lab.expect(HALT + WORKER)


def dead_worker(lab: Lab) -> None:
    (lab.home / "v0.dead").touch()
    lab.expect(WORKER, "v0")
    (lab.home / "v0.dead").unlink()
    lab.expect(WORKER)


def wrong_manifest(lab: Lab) -> None:
    def warned() -> set[str]:
        return set(lab.firing("GanglionNodeWarning", code="other_subnet"))

    manifest = (lab.home / "subnet.toml").read_text()
    (lab.home / "other.toml").write_text(manifest.replace('name = "alerts"', 'name = "other"'))
    lab.init("foreign", lab.bootnode("v0"), "other.toml")
    lab.start("foreign")
    lab.until("the node with the wrong manifest is warned", lambda: "foreign" in warned())
    lab.expect(HALT)
    lab.stop("foreign")
    lab.until("no node is warned of another subnet", lambda: not warned())


def halt(lab: Lab) -> None:
    uid = lab.status("v2")["uid"]
    lab.stop("v2")
    lab.until(
        f"the halt names uid {uid} alone",
        lambda: re.findall(r"uid (\d+)", lab.firing(*HALT).get(SUBNET, "")) == [str(uid)],
    )
    # A node that starts during the halt has seen no epoch close.
    lab.stop("observer")
    lab.start("observer")
    lab.until(
        "a restarted node reports the halt",
        lambda: any(one["code"] == "halted" for one in lab.status("observer")["notices"]),
    )
    lab.start("v2")
    lab.expect_all_online(*VALIDATORS, "observer")
    lab.expect(HALT)


def stranded(lab: Lab) -> None:
    def is_unready() -> bool:
        return "stranded" in lab.firing("GanglionNotReady")

    lab.stop(*VALIDATORS)
    lab.init("stranded", lab.bootnode("observer"))
    lab.start("stranded")
    lab.until("the stranded node is reported as not ready", is_unready)
    lab.expect(HALT, SUBNET)
    for name in VALIDATORS:
        lab.start(name)
    lab.expect_all_online("observer", "stranded")
    lab.until("the stranded node is ready", lambda: not is_unready())
    lab.expect(HALT)


def main(usage: str | None, nodes: tuple[str, ...], *scenarios: Callable[[Lab], None]) -> None:
    binary = binary_argument(usage)
    require(shutil.which("prometheus"), "prometheus is not on PATH")
    with workspace() as (home, stack):
        lab = Lab(binary, home, nodes)
        stack.callback(lambda: lab.stop(*lab.processes))
        for scenario in scenarios:
            scenario(lab)


if __name__ == "__main__":
    main(__doc__, NODES, launch, dead_worker, wrong_manifest, halt, stranded)
