"""Evaluates a submission with `ganglion worker check`. All that it reaches for is created here."""

import contextlib
import fcntl
import json
import os
import shutil
import socket
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.harness import REPOSITORY
from tests.harness.checks import WATCHDOG_SECONDS
from tests.harness.processes import Completed, attempt, run

HERE = Path(__file__).resolve().parent
# Root runs the cases twice: as itself and as an ordinary user.
USERS = {"own": None, "ordinary": 61234} if os.geteuid() == 0 else {"own": None}
MIB = 1 << 20
LIMITS = {"memory": 128 * MIB, "processes": 12, "scratch": 4 * MIB}
TASKS = 4
ROUNDS = 3
DOCTOR_CODES = ("sandbox", "runner")
# What follows the output of `subnet new`. The keys are the development accounts Alice and Bob.
MANIFEST_END = """
[[validator]]
hotkey = "5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu"
coldkey = "5GoNkf6WdbxCFnPdAnYYQyCjAKPJgLNxXwPjwTh6DGg6gN3E"
stake = 1000
seed_tail = "1111111111111111111111111111111111111111111111111111111111111111"
[competition]
time_limit = "{seconds}s"
memory = {memory}
processes = {processes}
scratch = {scratch}
cores = {cores}
"""
# Outcomes besides the codes of a failed evaluation.
PASSES, LOSES_ONE_TASK, MACHINE = "passes", "loses one task", "machine"


@dataclass(frozen=True)
class Case:
    """A function of submission.py, its outcome, and words that its author must be told."""

    name: str
    outcome: str
    told: str = ""
    # A key of `Machine.targets`. On a GpuMachine, it is a device.
    target: str = ""
    at_load: bool = False
    seconds: int = WATCHDOG_SECONDS
    cores: int = 0
    # If set, it may stay loaded, and must load this often in ROUNDS rounds.
    loads: int = 0
    flags: tuple[str, ...] = ()
    runner: str = "python3 runner.py"

    def __str__(self) -> str:
        return "-".join(filter(None, (self.name, self.target, self.outcome))).replace(" ", "_")


class Machine:
    """A node's files and listeners. Nothing but the sandbox protects them."""

    def __init__(self, binary: Path, stack: contextlib.ExitStack) -> None:
        stack.callback(os.umask, os.umask(0o022))
        self.root = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.root.chmod(0o777)
        self.binary = shutil.copy(binary, self.root)
        new = f"subnet new --name test --task successor --batch-size {TASKS} --answer-time 2h"
        self.manifest = run(self.binary, *new.split(), "--rules=2", "--no-preset", "--out", "-")
        shutil.copytree(REPOSITORY / "sdk/python/ganglion_sdk", self.root / "ganglion_sdk")
        # Otherwise every worker that cannot write there compiles the SDK again.
        run("/usr/bin/python3", "-m", "compileall", "-q", self.root / "ganglion_sdk")
        self.project = Path(shutil.copytree(HERE, self.root / "project"))
        key = self.project / "home/keys/hotkeys/default.json"
        key.parent.mkdir(parents=True)
        key.write_text("a dummy key")
        with key.open() as file:
            self.open_key = fcntl.fcntl(file, fcntl.F_DUPFD_CLOEXEC, 100)
        stack.callback(os.close, self.open_key)
        notes = self.project / "notes.txt"
        notes.write_text("notes")
        notes.chmod(0o666)
        (self.project / "broken.py").write_text("import a_missing_library\n")
        port = stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        abstract = f"\0{self.root}"
        listener = stack.enter_context(socket.socket(socket.AF_UNIX))
        listener.bind(abstract)
        listener.listen()
        self.targets = {
            "": "",
            "key": str(key),
            "open_key": self.open_key,
            "notes": str(notes),
            "scorer": str(self.project / "validator.py"),
            "port": port,
            "abstract": abstract,
            "daemon": str(self.root / "daemon"),
        }

    def evaluate(self, case: Case, user: int | None) -> Completed:
        work = Path(tempfile.mkdtemp(dir=self.root))
        work.chmod(0o755)
        submission, manifest = work / "submission", work / "subnet.toml"
        submission.mkdir()
        shutil.copy(HERE / "submission.py", submission / "main.py")
        target = {"target": self.targets[case.target]}
        (submission / "case.json").write_text(json.dumps(vars(case) | LIMITS | target))
        loading = 'load_time = "10m"\nkeep_loaded = true' if case.loads else ""
        manifest.write_text(self.manifest + MANIFEST_END.format(**vars(case), **LIMITS) + loading)
        command = [self.binary, "--json", "--home", "home", "worker", "check", *case.flags]
        command += ["--submission", str(submission), "--manifest", str(manifest)]
        command += ["--rounds", str(ROUNDS if case.loads else 1)]
        command += ["--runner", f"env PYTHONPATH={self.root} {case.runner}"]
        command += ["--validator", f"env PYTHONPATH={self.root} python3 validator.py"]
        return attempt(
            *command,
            cwd=self.project,
            env={"PATH": f"/usr/bin:{os.environ['PATH']}", "SANDBOX_TEST_SECRET": "dummy"},
            user=user,
            group=user,
            extra_groups=None if user is None else [],
            pass_fds=[self.open_key],
            timeout=2 * WATCHDOG_SECONDS,
        )

    def problem(self, case: Case, user: int | None) -> str | None:
        done = self.evaluate(case, user)
        outcome, told = judge(done)
        if outcome != case.outcome or case.told not in told:
            return f"expected {case!r}, got {outcome}\n{done.stdout}{done.stderr}"
        if case.loads and json.loads(done.stdout)["loads"] != case.loads:
            return f"expected {case.loads} loads\n{done.stdout}{done.stderr}"
        if case.name == "leaves_a_daemon" and is_running(str(self.targets["daemon"])):
            return "a process outlived its evaluation"
        return None

    def doctor(self, runner: str) -> str:
        """What `doctor` says of the sandbox of a node that was created with this runner."""
        manifest = self.root / "subnet.toml"
        manifest.write_text(self.manifest + MANIFEST_END.format(seconds=30, cores=1, **LIMITS))
        node = [self.binary, "--home", tempfile.mkdtemp(dir=self.root)]
        new_key = ["keys", "new", "--role", "hotkey", "--name", "default", "--no-password"]
        command = f"env PYTHONPATH={self.root} python3 {runner}"
        for words in (new_key, ["init", "--manifest", str(manifest), "--runner-command", command]):
            run(*node, *words, cwd=self.project)
        examine = ["doctor", "--offline", "--json", "--api", "127.0.0.1:0"]
        examine += ["--listen", "/ip4/127.0.0.1/tcp/0"]
        report = attempt(*node, *examine, cwd="/").stdout
        found = (one for one in json.loads(report)["findings"] if one["code"] in DOCTOR_CODES)
        return "".join(f"{one['level']}: {one['sentence']}" for one in found)


def judge(done: Completed) -> tuple[str, str]:
    """The outcome of a check, and what it told the author."""
    if not done.stdout.strip() or "score" not in json.loads(done.stdout):
        told = done.stdout + done.stderr
        return MACHINE if "the runner does not work" in told else "an error", told
    report: dict[str, Any] = json.loads(done.stdout)
    match done.returncode, report["score"] * TASKS, report["failure"]:
        case 1, 0, {"code": code, "message": message}:
            return code, message
        case 1, points, None if points == TASKS - 1:
            return LOSES_ONE_TASK, report["first_error"] or ""
        case 0, points, None if points == TASKS:
            return PASSES, ""
    return "an unexpected score", ""


def is_running(argument: str) -> bool:
    for command in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if os.fsencode(argument) in command.read_bytes():
                return True
    return False
