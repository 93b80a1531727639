"""Runs the exports of `ganglion create` and `ganglion create --competition` under Compose 2.

The better miner must be paid, and one more container must join each by deploy/join/compose.yaml.
The miner that joins changes its hotkey, and is backed up and restored.
Grafana is not started. Run it through scripts/operators.sh.
"""

import json
import os
from pathlib import Path

import pytest

from tests.deploy import exported
from tests.harness.api import Api, Json
from tests.harness.checks import until
from tests.harness.processes import Cli, run

PORTS = ("GANGLION_PORT", "GANGLION_PEER_PORT", "GANGLION_METRICS_PORT", "PROMETHEUS_PORT")
ENV = {
    **os.environ,
    **dict.fromkeys(PORTS, "0"),
    "PROMETHEUS_IMAGE": "ganglion-ci/prometheus",
    "GANGLION_IMAGE": exported.JOINING,
    # Debian's engine has no buildx.
    "DOCKER_BUILDKIT": "0",
}
SERVICE = """
[[service]]
name = "files"
image = "."
command = ["python3", "-m", "http.server", "--bind", "{host}", "{port}"]
"""


class Compose:
    def __init__(self, directory: Path, *flags: str, **env: str) -> None:
        self.words = ["env", "-C", str(directory), "docker-compose", *flags]
        self.env = ENV | env

    def __call__(self, *words: str) -> str:
        return run(*self.words, *words, env=self.env)

    def prefix(self, *words: str) -> Cli:
        return Cli(*self.words, *words, env=self.env)

    def at(self, service: str, port: int = 7880) -> str:
        address = "--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}"
        container = self("ps", "-q", service).strip()
        return f"{run(exported.DOCKER, 'inspect', address, container).strip()}:{port}"


def newcomer(work: Path, name: str, report: Json) -> Compose:
    changes = {
        "networks": {"default": {"name": report["name"], "external": True}},
        # A throwaway coldkey in the volume signs the change of hotkey.
        "services": {"node": {"command": ["--no-password"]}},
    }
    (work / "join/changes.json").write_text(json.dumps(changes))
    files = ["compose.yaml", "changes.json"] + ["competition.yaml"] * (name == "contest")
    return Compose(
        work / "join",
        f"--project-name={report['name']}-join",
        *(f"--file={file}" for file in files),
        GANGLION_INVITATION=report["invitation"],
        GANGLION_ROLE="validator" if name == "contest" else "miner",
        GANGLION_ALLOW_CODE="all",
    )


def check_newcomer(name: str, joining: Compose, observer: str) -> None:
    joining("up", "-d")
    api = joining.at("node")
    if name == "contest":
        # It registers only if its sandbox works.
        until("a validator joined", lambda: Api(api).status().get("uid"), 180)
        return
    until("the container that joined is paid", lambda: exported.paid(observer, api), 240)
    before = exported.hotkey(api)
    joining("up", "-d", "--force-recreate")
    until("a new container resumes", lambda: exported.hotkey(joining.at("node")) == before, 60)


def check_maintenance(joining: Compose, work: Path, observer: str) -> None:
    node = joining.prefix("exec", "-T", "node")
    hotkey = exported.rotate(node)
    joining("restart", "node")
    exported.check_earns("the container with a new hotkey", observer, joining.at("node"), hotkey)
    exported.back_up(node, work)
    joining("down", "-v")
    exported.restore(joining.prefix("run", "--rm", "-T", "node"), work)
    joining("up", "-d")
    exported.check_earns("the restored container", observer, joining.at("node"), hotkey)


def check_scraped(prometheus: str, target: str) -> None:
    def is_scraped() -> bool:
        targets = Api(prometheus).get("/api/v1/targets")["data"]["activeTargets"]
        return any(one["labels"]["instance"] == target and one["health"] == "up" for one in targets)

    until("Prometheus scrapes the container that joined", is_scraped, 90)


@pytest.mark.needs("docker-compose")
@pytest.mark.parametrize("name", ["demo", "contest"])
def test_an_export_runs(name: str, binary: Path, root: Path) -> None:
    ganglion = exported.prepare(binary, root)
    file = exported.project(ganglion, root, name)
    file.write_text(file.read_text() + SERVICE)
    out, report = exported.export(ganglion, file, "compose")
    compose, joining = Compose(out), newcomer(root, name, report)
    try:
        compose("build")
        compose("up", "-d", *(one for one in report["containers"] if one != "grafana"))
        apis = {one: compose.at(one) for one in report["containers"][:-3]}
        exported.check_subnet(name, apis, compose.at("prometheus", 9090))
        fetch = "import urllib.request as web; web.urlopen('http://service-files:8000/README.md')"
        compose("exec", "-T", "observer", "python3", "-c", fetch)
        check_newcomer(name, joining, apis["observer"])
        check_scraped(compose.at("prometheus", 9090), joining.at("node", 9780))
        if name == "demo":
            check_maintenance(joining, root, apis["observer"])
        exported.check_agreement([*apis.values()])
    except Exception:
        exported.show_logs(report["name"])
        raise
    finally:
        joining("down", "-v")
        compose("down", "-v")
