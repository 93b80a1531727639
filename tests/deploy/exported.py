"""The projects, images and checks of pay for the tests of `testnet export`."""

import json
import os
import shutil
import subprocess

from nodes import DOCKER

from tests.harness import REPOSITORY
from tests.harness.api import Api
from tests.harness.checks import CheckError, progress, until
from tests.harness.processes import run

BASE = "ganglion-ci/debian"
JOINING = "ganglion-ci/python"
ODD_NAME = 'it\'s 100% "$HOME" $(id).py'


def prepare(binary, work):
    """Builds the base image and that of deploy/join. Returns the executable, stripped."""
    work.chmod(0o755)
    context = shutil.copytree(REPOSITORY / "deploy/join", work / "join")
    ganglion = str(context / "ganglion")
    run("strip", "-o", ganglion, binary)
    if not run(DOCKER, "images", "-q", BASE):
        tar = ["tar", "-C", os.environ["DEBIAN_ROOT"], "-c", "."]
        with subprocess.Popen(tar, stdout=subprocess.PIPE) as archive:
            run(DOCKER, "import", "-", BASE, stdin=archive.stdout)
    run(DOCKER, "build", "--build-arg", f"RUNTIME={BASE}", "-t", JOINING, str(context))
    return ganglion


def replace(path, old, new):
    assert old in path.read_text(), f"{old} is not in {path}"
    path.write_text(path.read_text().replace(old, new, 1))


def project(ganglion, work, name):
    """`demo` gets a miner that needs numpy, and `contest` a better entry. Both have odd names."""
    place = work / name
    run(ganglion, "new", *["--competition"] * (name == "contest"), str(place))
    file, odd = place / "testnet.toml", json.dumps(ODD_NAME)
    if name == "contest":
        shutil.copy(place / "better.py", place / ODD_NAME)
        replace(file, 'name = "you"', f'name = "you"\nsubmission = {odd}\nsubmit_at = 3')
    else:
        (place / ODD_NAME).write_text("import numpy\n" + (place / "miner.py").read_text())
        (place / "requirements.txt").write_text("numpy\n")
        replace(file, '\ncommand = ["python3", "miner.py"]', f'\ncommand = ["python3", {odd}]')
    return file


def export(ganglion, file, target):
    out = file.parent / target
    flags = [f"--{target}", str(out), "--base-image", BASE, "--genesis-in", "10s", "--json"]
    return out, json.loads(run(ganglion, "testnet", "export", str(file), *flags))


def hotkey(api):
    return Api(api).status().get("hotkey")


def paid(observer, api):
    """Returns the pay of the node at `api` in the last epoch."""
    rows = Api(observer).get("/v1/metagraph")["rows"]
    own = hotkey(api)
    return sum(int(row["paid_rao"]) for row in rows if row["hotkey"] == own)


def is_task_answered(observer):
    reply = Api(observer, timeout=20).text("/v1/tasks", {"input": [1, 2, 3, 4, 5, 6]})
    return json.loads(reply)["answers"]


def check_subnet(name, api, prometheus):
    """`api` gives the address of a node's API."""
    observer = api("observer")
    better, worse = ("you", "baseline") if name == "contest" else ("strong", "weak")
    until(f"{worse} is paid", lambda: paid(observer, api(worse)), 300)
    until(
        f"{better} is paid more",
        lambda: paid(observer, api(better)) > paid(observer, api(worse)),
        300,
    )
    progress(", ".join(f"{miner}: {paid(observer, api(miner))} rao" for miner in (better, worse)))
    until("a task through the observer is answered", lambda: is_task_answered(observer), 90)
    targets = Api(prometheus).get("/api/v1/targets")["data"]["activeTargets"]
    groups = Api(prometheus).get("/api/v1/rules")["data"]["groups"]
    if {one["health"] for one in targets} != {"up"} or not groups:
        raise CheckError(
            f"Prometheus has {len(groups)} groups of rules, and these targets: {targets}"
        )
    progress(f"Prometheus scrapes {len(targets)} nodes")


def show_logs(network):
    names = run(DOCKER, "ps", "-a", "--filter", f"network={network}", "--format", "{{.Names}}")
    for name in names.split():
        print(f"-- {name}", flush=True)
        subprocess.run([DOCKER, "logs", "--tail", "12", name], check=False)
