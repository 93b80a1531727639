#!/usr/bin/env python3
"""Checks the shipped alert rules against real failures of real nodes.

Runs a subnet and a Prometheus on loopback, with the rules' waits and windows shortened. It causes a
dead worker, a revision, a wrong manifest, a halt and a stranded node, and checks that the right
alerts fire on the right nodes, name the right things, and resolve.

Usage: live_alerts.py PATH_OF_GANGLION    needs prometheus on PATH; takes about three minutes
"""

import json
import os
import re
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

RULES = Path(__file__).parents[2] / "deploy/prometheus/rules/ganglion.yml"
VALIDATORS = ("v0", "v1", "v2")
NODES = (*VALIDATORS, "observer", "stranded", "foreign")
# Longest wait for one condition, in seconds. An idle machine needs a third of it.
LIMIT = 120
HALT = ("GanglionStakeBelowQuorum", "GanglionEpochStalled", "GanglionValidatorMissing")
SYNC = ("GanglionSyncStuck", "GanglionBehind")
WORKER = ("GanglionWorkerRestarts", "GanglionWorkerDown", "GanglionWorkerFailing")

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


class Failed(Exception):
    """A check does not hold."""


def shortened(rules: str) -> str:
    """The rules with waits of seconds. Thresholds and labels stay as they are."""
    rules = re.sub(r"\bfor: \d+[mh]", "for: 4s", rules)
    rules = re.sub(r"\[\d+[mh]\]", "[20s]", rules)
    return rules.replace("> 300 + ", "> 5 + ")


def free_ports(count: int) -> list[int]:
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [int(one.getsockname()[1]) for one in sockets]
    for one in sockets:
        one.close()
    return ports


def get(port: int, path: str) -> Any:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://127.0.0.1:{port}{path}", timeout=10) as answer:
        return json.load(answer)


class Lab:
    """The nodes and the Prometheus that watches them."""

    def __init__(self, binary: Path, home: Path, nodes: tuple[str, ...] = NODES) -> None:
        self.binary, self.home = binary, home
        self.env = {key: value for key, value in os.environ.items() if "GANGLION_" not in key}
        self.env |= {"GANGLION_HOME": str(home), "GANGLION_SNAPSHOT_EVERY": "4"}
        ports = iter(free_ports(3 * len(nodes) + 1))
        self.api = {name: next(ports) for name in nodes}
        self.p2p = {name: next(ports) for name in nodes}
        self.metrics = {name: next(ports) for name in nodes}
        self.prometheus = next(ports)
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.began = time.monotonic()

    def ganglion(self, line: str) -> str:
        command = [str(self.binary), *shlex.split(line)]
        done = subprocess.run(command, cwd=self.home, env=self.env, text=True, capture_output=True)
        if done.returncode:
            raise Failed(f"ganglion {line}: {done.stderr}")
        return done.stdout

    def spawn(self, name: str, *command: str) -> None:
        with (self.home / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(
                command, cwd=self.home, env=self.env, stdout=log, stderr=log
            )

    def init(self, name: str, flags: str = "", manifest: str = "subnet.toml") -> None:
        self.ganglion(
            f"init --node {name} --hotkey {name} --manifest {manifest} {flags} "
            f"--listen /ip4/127.0.0.1/tcp/{self.p2p[name]} --api 127.0.0.1:{self.api[name]}"
        )

    def start(self, name: str, *flags: str) -> None:
        self.spawn(name, str(self.binary), "run", "--node", name, *flags)
        self.until(f"{name} runs", lambda: bool(self.status(name)["listen"]))

    def stop(self, *names: str) -> None:
        stopping = [self.processes.pop(name) for name in names]
        for process in stopping:
            process.terminate()
        for process in stopping:
            try:
                process.wait(15)
            except subprocess.TimeoutExpired:
                process.kill()

    def status(self, name: str) -> Any:
        return get(self.api[name], "/v1/status")

    def bootnode(self, name: str) -> str:
        return f"--bootnode {self.status(name)['listen'][0]}"

    def start_prometheus(self, rules: str, ports: dict[str, int]) -> None:
        (self.home / "rules.yml").write_text(rules)
        targets = [
            {"targets": [f"127.0.0.1:{port}"], "labels": {"instance": name}}
            for name, port in ports.items()
        ]
        config = {
            "global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
            "rule_files": ["rules.yml"],
            "scrape_configs": [{"job_name": "ganglion", "static_configs": targets}],
        }
        (self.home / "prometheus.yml").write_text(json.dumps(config))
        self.spawn(
            "prometheus",
            "prometheus",
            "--config.file=prometheus.yml",
            "--storage.tsdb.path=tsdb",
            f"--web.listen-address=127.0.0.1:{self.prometheus}",
        )

    def firing(self, alert: str) -> dict[str, str]:
        """The summaries of a firing alert, by node."""
        alerts = get(self.prometheus, "/api/v1/alerts")["data"]["alerts"]
        return {
            one["labels"]["instance"]: one["annotations"]["summary"]
            for one in alerts
            if one["labels"]["alertname"] == alert and one["state"] == "firing"
        }

    def until(self, what: str, holds: Callable[[], bool]) -> None:
        deadline = time.monotonic() + LIMIT
        while time.monotonic() < deadline:
            try:
                if holds():
                    print(f"ok {time.monotonic() - self.began:4.0f} s  {what}", flush=True)
                    return
            except OSError:
                pass
            time.sleep(0.5)
        raise Failed(f"not within {LIMIT} s: {what}")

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
        "--task demo --param code=v1 --emission 100 --epoch-length 3s --genesis-in 8s"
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
    lab.expect(HALT + SYNC + WORKER)


def dead_worker(lab: Lab) -> None:
    (lab.home / "v0.dead").touch()
    # One by one: restarts become too rare for the shortened window.
    for alert in WORKER:
        lab.expect((alert,), "v0")
    (lab.home / "v0.dead").unlink()
    lab.expect(WORKER)


def revision_and_wrong_manifest(lab: Lab) -> None:
    lab.ganglion("subnet revise --param code=v2 --coldkey owner --node v0")
    lab.expect(("GanglionRevisionPending",), *VALIDATORS, "observer")
    manifest = (lab.home / "subnet.toml").read_text()
    (lab.home / "other.toml").write_text(manifest.replace('name = "alerts"', 'name = "other"'))
    lab.init("foreign", lab.bootnode("v0"), "other.toml")
    lab.start("foreign")
    lab.expect(("GanglionOtherSubnet",), "foreign")
    lab.expect(("GanglionPeersNone", *HALT[::2]))
    lab.stop("foreign")
    lab.expect(("GanglionOtherSubnet", "GanglionRevisionPending"))


def halt(lab: Lab) -> None:
    uid = lab.status("v2")["uid"]
    lab.stop("v2")
    lab.expect(HALT, "v0", "v1", "observer")
    # A node that starts during the halt has seen no epoch close.
    lab.stop("observer")
    lab.expect(HALT, "v0", "v1")
    lab.start("observer")
    lab.expect(HALT, "v0", "v1", "observer")
    for alert in HALT[::2]:
        for summary in lab.firing(alert).values():
            if re.findall(r"uid (\d+)", summary) != [str(uid)]:
                raise Failed(f"{alert} does not name uid {uid} alone: {summary}")
    print("          ", lab.firing(HALT[0])["observer"])
    lab.start("v2")
    lab.expect_all_online(*VALIDATORS, "observer")
    lab.expect(HALT)


def stranded(lab: Lab) -> None:
    lab.stop(*VALIDATORS)
    lab.init("stranded", lab.bootnode("observer"))
    lab.start("stranded")
    lab.expect(SYNC, "stranded")
    # Only the node that is in step may judge the subnet.
    lab.expect(HALT[:2], "observer")
    for name in VALIDATORS:
        lab.start(name)
    lab.expect_all_online("observer", "stranded")
    lab.expect(HALT + SYNC)


def main(usage: str | None, nodes: tuple[str, ...], *scenarios: Callable[[Lab], None]) -> int:
    if len(sys.argv) != 2 or not shutil.which("prometheus"):
        print(usage, file=sys.stderr)
        return 2
    lab = Lab(Path(sys.argv[1]).resolve(), Path(tempfile.mkdtemp(prefix="alerts-")), nodes)
    try:
        for scenario in scenarios:
            scenario(lab)
    except Failed as error:
        print(f"FAILED: {error}\nThe logs are in {lab.home}.", file=sys.stderr)
        return 1
    finally:
        lab.stop(*lab.processes)
    shutil.rmtree(lab.home)
    return 0


if __name__ == "__main__":
    sys.exit(main(__doc__, NODES, launch, dead_worker, revision_and_wrong_manifest, halt, stranded))
