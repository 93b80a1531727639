"""What the tests of `testnet export` share: the projects, the images, and the checks of pay."""

import json
import os
import shutil
import subprocess
import sys
import urllib.request
from pathlib import Path

from nodes import DOCKER, Broken, get, run, say, wait

ROOT = Path(__file__).parents[2]
BASE = "ganglion-ci/debian"
JOINING = "ganglion-ci/python"
ODD_NAME = 'it\'s 100% "$HOME" $(id).py'


def prepare(work):
    """Builds the base image and that of deploy/join. Returns the executable, stripped."""
    work.chmod(0o755)
    context = shutil.copytree(ROOT / "deploy/join", work / "join")
    ganglion = str(context / "ganglion")
    run("strip", "-o", ganglion, sys.argv[1])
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
    return (get(api, "/v1/status")[1] or {}).get("hotkey")


def paid(observer, api):
    """What the node at `api` was paid in the last epoch."""
    rows = (get(observer, "/v1/metagraph")[1] or {}).get("rows", [])
    own = hotkey(api)
    return sum(int(row["paid_rao"]) for row in rows if row["hotkey"] == own)


def is_task_answered(observer):
    body = json.dumps({"input": [1, 2, 3, 4, 5, 6]}).encode()
    headers = {"content-type": "application/json"}
    request = urllib.request.Request(f"http://{observer}/v1/tasks", body, headers)
    try:
        with urllib.request.urlopen(request, timeout=20) as response:
            return json.load(response)["answers"]
    except OSError:
        return False


def check_subnet(name, api, prometheus):
    """`api` gives the address of a node's API."""
    observer = api("observer")
    better, worse = ("you", "baseline") if name == "contest" else ("strong", "weak")
    wait(f"{worse} is paid", lambda: paid(observer, api(worse)), 300)
    wait(
        f"{better} is paid more",
        lambda: paid(observer, api(better)) > paid(observer, api(worse)),
        300,
    )
    say(f"{better}: {paid(observer, api(better))} rao, {worse}: {paid(observer, api(worse))} rao")
    wait("a task through the observer is answered", lambda: is_task_answered(observer), 90)
    targets = get(prometheus, "/api/v1/targets")[1]["data"]["activeTargets"]
    groups = get(prometheus, "/api/v1/rules")[1]["data"]["groups"]
    if {one["health"] for one in targets} != {"up"} or not groups:
        raise Broken(f"Prometheus has {len(groups)} groups of rules, and these targets: {targets}")
    say(f"Prometheus scrapes {len(targets)} nodes")


def show_logs(network):
    names = run(DOCKER, "ps", "-a", "--filter", f"network={network}", "--format", "{{.Names}}")
    for name in names.split():
        print(f"-- {name}", flush=True)
        subprocess.run([DOCKER, "logs", "--tail", "12", name], check=False)
