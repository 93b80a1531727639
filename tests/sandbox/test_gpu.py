"""Shows what an entry gets with and without a GPU, and which commands refuse an unfit one.

The cards and the driver are mocks, so this machine's own are neither needed nor touched.
The tests must run one at a time, because the watcher may have to measure the machine's memory.
"""

import contextlib
import json
import os
import re
import shutil
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.harness.checks import WATCHDOG_SECONDS, expect, expect_equal
from tests.harness.node import LocalNode
from tests.harness.processes import Cli, Completed, attempt, run
from tests.harness.testnet import Testnet
from tests.sandbox.machine import (
    HERE,
    LIMITS,
    LOSES_ONE_TASK,
    MANIFEST_END,
    PASSES,
    TASKS,
    USERS,
    Case,
    Machine,
    judge,
)
from tests.sandbox.mock_gpu import MockGpu, enter_private_network

NEEDS_GPU = 'gpu_memory = "8GiB"\n'
# The outcome of a check that ends with the error `gpu`, and so gives the entry no score.
GPU = "gpu"
FULL = "1024 of its 16384 MiB are free, and the subnet needs 8192"
SHARED_CARD = "cannot also host the leader"
TESTNET = """rules = 6
runner = {runner}
[manifest.task]
type = "successor"
scorer = "successor-scorer"
[payout]
leader = true
[competition]
trials = 1
time_limit = "1s"
gpu_memory = "8GiB"
[[node]]
name = "v"
role = "validator"
command = {scorer}
"""

# A GpuMachine moves its process into other namespaces for good.
pytestmark = [pytest.mark.own_process, pytest.mark.needs("bwrap", "cc", "/usr/bin/python3")]


@dataclass(frozen=True)
class GpuCase(Case):
    """A function of gpu_submission.py, on a machine with cards that have these faults."""

    cards: tuple[str, ...] = ("",)
    rules: str = NEEDS_GPU


def entries() -> Iterator[GpuCase]:
    second, held = "/dev/nvidia1", "128 MiB of memory, with its pinned and shared memory"
    yield GpuCase("has_no_gpu", PASSES, rules="", flags=("--gpu", "/dev/nvidia0"))
    yield GpuCase("has_its_card", PASSES, target="/dev/nvidia0")
    yield GpuCase("has_its_card", PASSES, "", second, cards=("broken", ""), flags=("--gpu", second))
    yield GpuCase("lowers_its_oom_score", "memory", "changed its oom_score_adj")
    yield GpuCase("shares_within_its_limit", PASSES)
    yield GpuCase("shares_too_much", "memory", "128 MiB")
    yield GpuCase("shares_and_drops_pages", "memory", held)
    yield GpuCase("shares_and_unmaps", "memory", held)
    yield GpuCase("breaks_its_card", GPU, "CUDA_ERROR_LAUNCH_FAILED")


def unfit_machines() -> Iterator[GpuCase]:
    own_check = ("--gpu-check-command", "sh -c 'echo needs $0 bytes >&2; exit 1'")
    for name, told, cards, flags in (
        ("no card", "this machine has none", (), ()),
        ("two cards", "must name one of /dev/nvidia0, /dev/nvidia1", ("", ""), ()),
        ("a wrong device", "names /dev/nvidia1, but", ("",), ("--gpu", "/dev/nvidia1")),
        ("a wrong UUID", "names GPU-0, but", ("",), ("--gpu", "GPU-0")),
        ("a full card", FULL, ("full",), ()),
        ("a failing kernel", "cuLaunchKernel failed", ("broken",), ()),
        ("a wrong result", "computed a wrong result", ("miscounts",), ()),
        ("a custom check", f"needs {8 << 30} bytes", ("",), own_check),
    ):
        yield GpuCase(name, GPU, told, cards=cards, flags=flags)


def error_of(done: Completed) -> tuple[str, str]:
    """The code and the message of a command's error, which `--json` prints last."""
    with contextlib.suppress(ValueError, LookupError):
        error = json.loads(done.stderr.splitlines()[-1])["errors"][0]
        return error["code"], error["message"]
    return "", ""


def expect_refusal(claim: str, done: Completed, told: str) -> None:
    code, message = error_of(done)
    expect(claim, done.returncode and code == GPU and told in message, done.stdout + done.stderr)


class GpuMachine(Machine):
    """A machine whose `/dev` has mock cards, for as long as `stack` is open."""

    def __init__(self, binary: Path, stack: contextlib.ExitStack) -> None:
        super().__init__(binary, stack)
        new = f"subnet new --name test --task successor --batch-size {TASKS} --answer-time 2h"
        self.manifest = run(self.binary, *new.split(), "--rules=6", "--no-preset", "--out", "-")
        # Rules 6 refuse a competition in which a seat is free.
        self.manifest = re.sub("(?m)^stake_threshold = .*", "stake_threshold = 100", self.manifest)
        self.gpu = MockGpu(self.root)
        self.gpu.enter()
        stack.callback(self.gpu.leave)
        enter_private_network()
        self.environment = {"PATH": f"/usr/bin:{os.environ['PATH']}", **self.gpu.environment}
        self.runner, self.scorer = (
            f"env PYTHONPATH={self.root} python3 {self.project / name}.py"
            for name in ("runner", "validator")
        )

    def write_manifest(self, rules: str, founder: str = "") -> Path:
        path = self.root / "subnet.toml"
        end = MANIFEST_END.format(seconds=WATCHDOG_SECONDS, cores=0, **LIMITS)
        path.write_text(self.manifest + founder + end + rules)
        return path

    def new_user(self) -> Cli:
        home = tempfile.mkdtemp(dir=self.root)
        return Cli(self.binary, "--json", "--home", home, cwd=self.project, env=self.environment)

    def evaluate(self, case: Case, user: int | None) -> Completed:
        assert isinstance(case, GpuCase)
        self.gpu.set_cards(*case.cards)
        submission = self.root / "submission"
        submission.mkdir(exist_ok=True)
        shutil.copy(HERE / "gpu_submission.py", submission / "main.py")
        driver = {"driver": self.environment["LD_LIBRARY_PATH"]}
        (submission / "case.json").write_text(json.dumps(vars(case) | LIMITS | driver))
        return attempt(
            *(self.binary, "--json", "--home", "home", "worker", "check", *case.flags),
            *("--submission", submission, "--manifest", self.write_manifest(case.rules)),
            *("--rounds", "1", "--runner", self.runner, "--validator", self.scorer),
            cwd=self.project,
            env=self.environment,
            user=user,
            group=user,
            extra_groups=None if user is None else [],
            timeout=2 * WATCHDOG_SECONDS,
        )

    def problem(self, case: Case, user: int | None) -> str | None:
        done = self.evaluate(case, user)
        outcome, told = error_of(done) if case.outcome == GPU else judge(done)
        # A node with CAP_SYS_RESOURCE has the kernel forbid the change itself.
        is_forbidden = outcome == LOSES_ONE_TASK and "Permission denied" in told
        if case.name == "lowers_its_oom_score" and is_forbidden:
            return None
        if outcome != case.outcome or case.told not in told:
            return f"expected {case!r}, got {outcome}\n{done.stdout}{done.stderr}"
        return None


@pytest.fixture
def machine(binary: Path) -> Iterator[GpuMachine]:
    with contextlib.ExitStack() as stack:
        yield GpuMachine(binary, stack)


@pytest.mark.parametrize("case", list(entries()), ids=str)
@pytest.mark.parametrize("user", USERS)
def test_entry(machine: GpuMachine, case: GpuCase, user: str) -> None:
    problem = machine.problem(case, USERS[user])
    assert problem is None, problem


@pytest.mark.parametrize("case", list(unfit_machines()), ids=str)
def test_unfit_machine(machine: GpuMachine, case: GpuCase) -> None:
    problem = machine.problem(case, USERS.get("ordinary"))
    assert problem is None, problem


def test_keep_loaded(machine: GpuMachine) -> None:
    case = GpuCase("has_its_card", "", rules=NEEDS_GPU + 'load_time = "1s"\nkeep_loaded = true')
    done = machine.evaluate(case, None)
    is_refused = done.returncode and "must be false with gpu_memory" in done.stderr
    expect("keep_loaded is refused with a GPU", is_refused, done.stdout + done.stderr)


def invitation_to(machine: GpuMachine, manifest: Path) -> str:
    """Only a running node can invite."""
    launcher, directory = machine.new_user(), machine.root / "launcher"
    launcher.call("keys", "new", "--role", "hotkey", "--name", "default", "--no-password")
    launcher.call("init", "--manifest", manifest, "--data-dir", directory)
    with launcher.spawn(machine.root / "launcher.log", "run", "--data-dir", directory) as process:
        node = LocalNode(Path(machine.binary), directory, process.log)
        node.processes.append(process)
        node.wait_until_listening()
        return str(node.get("/v1/invitation")["line"])


def test_founder_and_doctor(machine: GpuMachine) -> None:
    user = machine.new_user()
    line = json.loads(user.call("founder", "--no-password"))["line"]
    hotkey, coldkey, tail, _ = line.split(":")[1].split(",")
    founder = f'[[validator]]\nhotkey = "{hotkey}"\ncoldkey = "{coldkey}"\nseed_tail = "{tail}"\n'
    manifest = machine.write_manifest(NEEDS_GPU, f"{founder}stake = 1000\n")

    invitation = invitation_to(machine, manifest)
    found = ["founder", invitation, "--manifest", str(manifest), "--yes", "--no-run"]
    found += ["--worker-command", machine.scorer, "--runner-command", machine.runner]

    machine.gpu.set_cards("full")
    expect_refusal("founder refuses a full card", user.attempt(*found), FULL)
    machine.gpu.set_cards("")
    expect_refusal("founder refuses to host", user.attempt(*found, "--host-leader"), SHARED_CARD)
    expect("it has created no node", not list(Path(user.command[-1]).rglob("node.toml")))
    user.call(*found)

    for cards, flags, level, told in (
        (("",), (), "good", "runs a kernel in the sandbox"),
        ((), (), "error", "this machine has none"),
        (("",), ("--host-leader",), "error", SHARED_CARD),
    ):
        machine.gpu.set_cards(*cards)
        report = user.attempt("doctor", "--offline", *flags).stdout
        said = [one for one in json.loads(report)["findings"] if one["code"] == GPU]
        is_right = [(one["level"], told in one["sentence"]) for one in said] == [(level, True)]
        expect(f"doctor reports: {told}", is_right, report)


def test_join(machine: GpuMachine) -> None:
    net = Testnet(Path(machine.binary), machine.root / "testnet")
    net.environment |= machine.gpu.environment
    machine.gpu.set_cards("")
    runner, scorer = (json.dumps(line.split()) for line in (machine.runner, machine.scorer))
    with net.running(TESTNET.format(runner=runner, scorer=scorer), 0):
        validator = net.nodes["v"]
        before = net.wait_for("the validator", lambda: validator.get("/v1/metagraph"))["rows"]
        join = ["join", validator.cli("subnet", "invite").strip(), "--validate", "--stake", "1"]
        join += ["--worker-command", machine.scorer, "--runner-command", machine.runner]
        machine.gpu.set_cards("full")
        for flags, told in (((), FULL), (("--host-leader",), SHARED_CARD)):
            done = machine.new_user().attempt(*join, "--yes", "--no-password", *flags)
            expect_refusal(f"join --validate refuses: {told}", done, told)
        after = validator.get("/v1/metagraph")["rows"]
        expect_equal("nobody has registered", len(after), len(before))
