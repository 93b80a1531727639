"""Runs submissions through deploy/sandbox/gpu-container.sh, without a GPU.

It starts its own Docker engine, whose one image is made of this machine's Python.
"""

import contextlib
import os
import re
import subprocess
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from tests.harness import REPOSITORY
from tests.harness.checks import wait_for
from tests.harness.processes import Process, attempt, run
from tests.sandbox.machine import LOSES_ONE_TASK, MACHINE, PASSES, Case, Machine

SCRIPT = REPOSITORY / "deploy/sandbox/gpu-container.sh"
IMAGE = "ganglion-ci/runner"
CASES = [
    ("none", Case("serves_itself", PASSES, cores=1)),
    ("none", Case("reads", LOSES_ONE_TASK, "No such file", "key")),
    ("none", Case("writes", LOSES_ONE_TASK, "Read-only")),
    ("none", Case("connects", LOSES_ONE_TASK, "refused", "port")),
    ("none", Case("fills_its_disk", LOSES_ONE_TASK, "No space")),
    ("none", Case("allocates", "crashed", "signal 9")),
    ("none", Case("loops", "timeout", seconds=10)),
    ("none", Case("leaves_a_daemon", PASSES, target="daemon")),
    ("device=99", Case("behaves", MACHINE)),
]

pytestmark = [pytest.mark.root, pytest.mark.needs("dockerd", "docker", "/usr/bin/python3")]


def start_engine(root: Path, stack: contextlib.ExitStack) -> None:
    host = f"unix://{root}/socket"
    stack.enter_context(pytest.MonkeyPatch.context()).setenv("DOCKER_HOST", host)
    command = ["dockerd", "--host", host, "--bridge=none", "--iptables=false", "--ip-forward=false"]
    command += [f"--{name}={root}/{name}" for name in ("data-root", "exec-root", "pidfile")]
    engine = stack.enter_context(Process(command, root / "log"))
    wait_for("the engine", lambda: attempt("docker", "info").returncode == 0, 60, alive=[engine])


def build_image(machine: Machine) -> None:
    programs = ["/usr/bin/python3", "/usr/bin/env", "/bin/sh", "/bin/sleep"]
    library = Path("/usr/lib") / Path(programs[0]).resolve().name
    linked = subprocess.check_output(["ldd", *programs, *library.glob("lib-dynload/*")], text=True)
    files = {*programs, *re.findall(r"(/\S+) \(", linked), str(library)}
    files |= {str(machine.root / "ganglion_sdk"), str(machine.project / "runner.py")}
    pack = ["tar", "-chC/", "--exclude=config-*", f"--transform=s,^{str(machine.root)[1:]},opt,"]
    archive = subprocess.check_output([*pack, *(file[1:] for file in files)])
    subprocess.run(["docker", "import", "-", IMAGE], input=archive, check=True)


def remaining_containers() -> list[str]:
    """Returns the states of all containers, once the engine has finished its own removals."""

    def states() -> list[str]:
        return run("docker", "ps", "--all", "--format={{.State}}").split()

    wait_for("the engine's removals", lambda: "removing" not in states(), 30)
    return states()


@pytest.fixture(scope="module")
def machine(binary: Path) -> Iterator[Machine]:
    with contextlib.ExitStack() as stack:
        machine = Machine(binary, stack)
        start_engine(machine.root, stack)
        build_image(machine)
        # As if a script had been killed. No process has such a number.
        label = f"--label=ganglion.sandbox={os.getuid()}@{os.uname().nodename}"
        left = ["docker", "create", label, "--name=ganglion-sandbox-0-99999999", IMAGE, "sh"]
        subprocess.run(left, check=True)
        yield machine


@pytest.mark.parametrize(("gpus", "case"), CASES, ids=str)
def test_submission(machine: Machine, gpus: str, case: Case) -> None:
    command = f"env DOCKER_HOST={os.environ['DOCKER_HOST']} {SCRIPT} --gpus {gpus} {IMAGE}"
    runner = "PYTHONPATH=/opt python3 /opt/project/runner.py"
    inside = replace(case, flags=("--sandbox-command", command), runner=runner)
    problem, states = machine.problem(inside, None), remaining_containers()
    assert problem is None, problem
    assert not states, "a container is left"
