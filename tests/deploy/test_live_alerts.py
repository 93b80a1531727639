"""Checks the alert rules against failures of real nodes.

Runs a subnet and a Prometheus on loopback, with the rules' waits and windows shortened. It causes a
dead worker, a wrong manifest, a halt and a stranded node, and checks that the right alerts fire on
the right nodes, name the right things, and resolve. The drill checks whom the rules page.

It takes about three minutes.
"""

import re
import shlex
import sys
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.deploy.lab import RULES, SUBNET, Lab

VALIDATORS = ("v0", "v1", "v2")
NODES = (*VALIDATORS, "observer", "stranded", "foreign")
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


@pytest.mark.needs("prometheus")
def test_alerts_follow_failures(binary: Path, root: Path, stack: ExitStack) -> None:
    lab = Lab(binary, root, stack, NODES)
    for scenario in (launch, dead_worker, wrong_manifest, halt, stranded):
        scenario(lab)
