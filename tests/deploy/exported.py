"""The projects, images and checks that the tests under Compose and Kubernetes share."""

import json
import os
import shutil
import subprocess
from pathlib import Path

from tests.harness import REPOSITORY
from tests.harness.api import Api, Json
from tests.harness.checks import WATCHDOG_SECONDS, CheckError, expect, progress, require, until
from tests.harness.processes import Cli, run

DOCKER = os.environ.get("DOCKER", "docker")
HOME = "/var/lib/ganglion"
BASE = "ganglion-ci/debian"
JOINING = "ganglion-ci/python"
ODD_NAME = 'it\'s 100% "$HOME" $(id).py'


def prepare(binary: Path, work: Path) -> str:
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


def replace(path: Path, old: str, new: str) -> None:
    assert old in path.read_text(), f"{old} is not in {path}"
    path.write_text(path.read_text().replace(old, new, 1))


def project(ganglion: str, work: Path, name: str) -> Path:
    """`demo` gets a miner that needs numpy, and `contest` a better entry. Both have odd names."""
    place = work / name
    run(ganglion, "create", *["--competition"] * (name == "contest"), str(place))
    file, odd = place / "testnet.toml", json.dumps(ODD_NAME)
    if name == "contest":
        shutil.copy(place / "better.py", place / ODD_NAME)
        entry = f"submission = {odd}\nsubmit_at = 3"
        replace(file, 'submission = "better.py"\nsubmit_at = 3', entry)
    else:
        (place / ODD_NAME).write_text("import numpy\n" + (place / "miner.py").read_text())
        (place / "requirements.txt").write_text("numpy\n")
        replace(place / "ganglion.toml", "# requirements = ", "requirements = ")
        replace(file, '\ncommand = ["python3", "miner.py"]', f'\ncommand = ["python3", {odd}]')
    return file


def export(ganglion: str, file: Path, target: str) -> tuple[Path, Json]:
    out = file.parent / target
    flags = [f"--{target}", str(out), "--base-image", BASE, "--genesis-in", "10s", "--json"]
    return out, json.loads(run(ganglion, "testnet", "export", str(file), *flags))


def join_overlay(work: Path, invitation: str) -> Path:
    """Copies the overlay `join` for a miner with outside peers. Its values end with a space."""
    shutil.copytree(REPOSITORY / "deploy/kustomize", work / "kustomize")
    overlay = work / "kustomize/overlays/join"
    (overlay / "net").mkdir(exist_ok=True)
    lines = f"GANGLION_INVITATION={invitation} \nGANGLION_ROLE=miner \nGANGLION_ALLOW_CODE=all \n"
    (overlay / "net/join.env").write_text(lines)
    # A throwaway coldkey in the volume signs the change of hotkey.
    replace(overlay / "join.yaml", "args: []", "args: [--no-password]")
    replace(overlay / "kustomization.yaml", "# components:", "components: [../../components/peers]")
    return overlay


def hotkey(api: str) -> str:
    return str(Api(api).status().get("hotkey", ""))


def paid(observer: str, api: str) -> int:
    """Returns the pay of the node at `api` in the last epoch."""
    rows = Api(observer).get("/v1/metagraph")["rows"]
    own = hotkey(api)
    return sum(int(row["paid_rao"]) for row in rows if row["hotkey"] == own)


def is_task_answered(observer: str) -> bool:
    reply = Api(observer, timeout=20).text("/v1/tasks", {"input": [1, 2, 3, 4, 5, 6]})
    return bool(json.loads(reply)["answers"])


def check_subnet(name: str, apis: dict[str, str], prometheus: str) -> None:
    """`apis` has the address of each node's API."""
    observer = apis["observer"]
    better, worse = ("better", "baseline") if name == "contest" else ("strong", "weak")
    until(f"{worse} is paid", lambda: paid(observer, apis[worse]), 300)
    # A competition's trial alone takes 16 epochs, or about six minutes.
    until(
        f"{better} is paid more",
        lambda: paid(observer, apis[better]) > paid(observer, apis[worse]),
        WATCHDOG_SECONDS,
    )
    progress(", ".join(f"{miner}: {paid(observer, apis[miner])} rao" for miner in (better, worse)))
    until("a task through the observer is answered", lambda: is_task_answered(observer), 90)
    targets = Api(prometheus).get("/api/v1/targets")["data"]["activeTargets"]
    groups = Api(prometheus).get("/api/v1/rules")["data"]["groups"]
    if {one["health"] for one in targets} != {"up"} or not groups:
        raise CheckError(
            f"Prometheus has {len(groups)} groups of rules, and these targets: {targets}"
        )
    progress(f"Prometheus scrapes {len(targets)} nodes")


def wait_for_epoch(name: str, api: str, epoch: int) -> None:
    until(f"{name} has epoch {epoch}", lambda: Api(api).status().get("epoch", 0) >= epoch, 240)


def check_agreement(apis: list[str]) -> None:
    last = min(Api(api).get("/v1/status")["epoch"] for api in apis)
    for number in range(1, last + 1):
        epochs = [Api(api).get(f"/v1/epochs/{number}") for api in apis]
        roots = {(one["cut"], one["result_root"], one["state_root"]) for one in epochs}
        require(len(roots) == 1, f"epoch {number} differs: {roots}")
    expect(f"{len(apis)} nodes agree on {last} epochs", last > 0)


def check_earns(name: str, observer: str, api: str, key: str) -> None:
    """The miner at `api` must be paid, under the hotkey `key`, in an epoch that begins later."""
    wait_for_epoch(name, api, Api(observer).get("/v1/status")["epoch"] + 2)
    until(f"{name} is paid", lambda: hotkey(api) == key and paid(observer, api))


def save(container: Cli, file: Path, *command: str) -> None:
    """Runs a command in a container, with its output in a local file."""
    Cli("sh", "-c", '"$@" >"$0"', file, *container.command, **container.options).call(*command)


def feed(container: Cli, file: Path, *command: str) -> None:
    """Runs a command in a container, with its input from a local file."""
    with file.open("rb") as source:
        print(Cli(*container.command, stdin=source, **container.options).call(*command), end="")


def back_up(container: Cli, directory: Path) -> None:
    save(container, directory / "keys.tar", "tar", "-cC", HOME, "keys")
    save(container, directory / "node.backup", "ganglion", "backup", "--out", "-")


def restore(container: Cli, directory: Path) -> None:
    feed(container, directory / "keys.tar", "tar", "-xC", HOME)
    feed(container, directory / "node.backup", "ganglion", "restore", "-")


def rotate(container: Cli) -> str:
    """Gives a joined node another hotkey from its next start, and returns its address."""
    container.call("ganglion", "keys", "new", "--name=second", "--no-password")
    container.call("ganglion", "rotate", "--from=default", "--to=second")
    return str(container.json("ganglion", "keys", "use", "second")["hotkey"])


def check_transfer(ganglion: str, out: Path, observer: Cli, api: str) -> None:
    (out / "api.token").touch(mode=0o600)
    save(observer, out / "api.token", "cat", f"{HOME}/nodes/default/api.token")
    flags = ["--home", ".", "--api", api, "--api-token-file", "api.token"]
    run(ganglion, "transfer", "0.001", "--coldkey=strong", "--to=weak", *flags, cwd=out)
    progress("an exported coldkey made a transfer")


def show_logs(network: str) -> None:
    names = run(DOCKER, "ps", "-a", "--filter", f"network={network}", "--format", "{{.Names}}")
    for name in names.split():
        print(f"-- {name}", flush=True)
        subprocess.run([DOCKER, "logs", "--tail", "12", name], check=False)
