#!/usr/bin/env python3
"""Evaluates misbehaving submissions with `ganglion worker check`.

Each must cost only its author, who must be told why. Everything that they reach for is created
here. Root runs all cases twice: as itself and as an ordinary user.

Usage: check.py PATH-OF-ganglion [NAME...]    Needs bubblewrap and /usr/bin/python3.
"""

import contextlib
import fcntl
import json
import os
import shutil
import socket
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness import REPOSITORY
from tests.harness.checks import WATCHDOG_SECONDS
from tests.harness.processes import Completed, attempt, run
from tests.harness.script import binary_argument

HERE = Path(__file__).resolve().parent
ORDINARY_USER = 61234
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
    target: str | int = ""
    at_load: bool = False
    seconds: int = WATCHDOG_SECONDS
    cores: int = 0
    # If set, it may stay loaded, and must load this often in ROUNDS rounds.
    loads: int = 0
    flags: tuple[str, ...] = ()
    runner: str = "python3 runner.py"


class Machine:
    """A node's files and listeners. Nothing but the sandbox protects them."""

    def __init__(self, binary: Path, stack: contextlib.ExitStack) -> None:
        self.root = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.root.chmod(0o777)
        self.binary = shutil.copy(binary, self.root)
        new = f"subnet new --name test --task successor --batch-size {TASKS} --answer-time 2h"
        self.manifest = run(self.binary, *new.split(), "--rules=2", "--no-preset", "--out", "-")
        shutil.copytree(REPOSITORY / "sdk/python/ganglion_sdk", self.root / "ganglion_sdk")
        # Otherwise every worker that cannot write there compiles the SDK again.
        run("/usr/bin/python3", "-m", "compileall", "-q", self.root / "ganglion_sdk")
        self.project = Path(shutil.copytree(HERE, self.root / "project"))
        self.key = self.project / "home/keys/hotkeys/default.json"
        self.key.parent.mkdir(parents=True)
        self.key.write_text("a dummy key")
        with self.key.open() as key:
            self.open_key = fcntl.fcntl(key, fcntl.F_DUPFD_CLOEXEC, 100)
        stack.callback(os.close, self.open_key)
        self.notes = self.project / "notes.txt"
        self.notes.write_text("notes")
        self.notes.chmod(0o666)
        (self.project / "broken.py").write_text("import a_missing_library\n")
        self.port = stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        self.abstract = f"\0{self.root}"
        listener = stack.enter_context(socket.socket(socket.AF_UNIX))
        listener.bind(self.abstract)
        listener.listen()

    def cases(self) -> Iterator[Case]:
        whole_project = ("--runner-path", ".")
        scorer, key, notes = str(self.project / "validator.py"), str(self.key), str(self.notes)
        yield Case("loops", "timeout", "time limit of 5s", seconds=5)
        yield Case("behaves", PASSES)
        yield Case("behaves", PASSES, runner="python3 home/../runner.py")
        yield Case("counts_its_cores", PASSES, cores=1)
        yield Case("reads", PASSES, target=notes, flags=whole_project)
        # Without isolation these succeed, which shows that the sandbox is what stops them.
        for name, target, told, flags in (
            ("reads", key, "No such file", whole_project),
            ("reads", scorer, "No such file", ()),
            ("reads", scorer, "Permission denied", whole_project),
            ("writes", notes, "Read-only", whole_project),
            ("connects", self.port, "refused", ()),
            ("connects", self.abstract, "refused", ()),
            ("inherits", self.open_key, "Bad file descriptor", ()),
            ("finds_the_node", "", "no trace", ()),
        ):
            yield Case(name, LOSES_ONE_TASK, told, target, flags=flags)
            yield Case(name, PASSES, "", target, flags=("--sandbox-command", "env"))
        yield Case("writes", LOSES_ONE_TASK, "Read-only")
        yield Case("serves_itself", PASSES)
        yield Case("stays_within_its_socket_buffers", PASSES)
        yield Case("opens_connections", "memory", "128 MiB")
        yield Case("opens_a_udp_socket", LOSES_ONE_TASK, "Permission denied")
        yield Case("behaves", PASSES, at_load=True, loads=1)
        for name in ("cannot_arrange_to_continue", "keeps_forking", "prints_each_round"):
            yield Case(name, PASSES, loads=1)
        yield Case("leaves_files_each_round", PASSES, loads=ROUNDS)
        yield Case("creates_a_namespace", LOSES_ONE_TASK, "no namespace")
        yield Case("leaves_a_daemon", PASSES, target=str(self.root / "daemon"))
        yield Case("forks", "processes", "12 processes")
        yield Case("starts_threads", "processes", "12 processes")
        yield Case("allocates", "memory", "128 MiB")
        yield Case("allocates", "memory", "128 MiB", at_load=True)
        yield Case("allocates_in_children", "memory", "128 MiB")
        yield Case("allocates_in_a_memfd", LOSES_ONE_TASK, "not implemented")
        yield Case("allocates_shared_pages", LOSES_ONE_TASK, "not permitted")
        yield Case("fills_its_disk", "scratch", "4.0 MiB")
        yield Case("creates_files", "scratch", "4.0 MiB")
        yield Case("prints", "output", "printed more than 16 MiB")
        yield Case("answers_too_much", LOSES_ONE_TASK, "the limit is 65536")
        yield Case("crashes", "crashed", "code 3 while answering; its last line: [2Jgiving up")
        yield Case("imitates_a_broken_machine", "load_failed", "bwrap", at_load=True)
        yield Case("behaves", MACHINE, "a_missing_library", runner="python3 broken.py")
        yield Case("behaves", MACHINE, "missing", runner="no-such-program")

    def evaluate(self, case: Case, user: int | None) -> Completed:
        work = Path(tempfile.mkdtemp(dir=self.root))
        work.chmod(0o755)
        submission, manifest = work / "submission", work / "subnet.toml"
        submission.mkdir()
        shutil.copy(HERE / "submission.py", submission / "main.py")
        (submission / "case.json").write_text(json.dumps(vars(case) | LIMITS))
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
            return f"expected {case}, got {outcome}\n{done.stdout}{done.stderr}"
        if case.loads and json.loads(done.stdout)["loads"] != case.loads:
            return f"expected {case.loads} loads\n{done.stdout}{done.stderr}"
        if case.name == "leaves_a_daemon" and is_running(str(case.target)):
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


def main(binary: Path, *names: str) -> int:
    os.umask(0o022)
    failures = 0
    for user in [None, ORDINARY_USER] if os.geteuid() == 0 else [None]:
        # Several at once, as with several validators on one machine.
        with contextlib.ExitStack() as stack, ThreadPoolExecutor(3) as pool:
            machine = Machine(binary, stack)
            cases = [case for case in machine.cases() if not names or case.name in names]
            problems = pool.map(machine.problem, cases, [user] * len(cases))
            for case, problem in zip(cases, problems, strict=True):
                verdict = f"FAILED: {problem}" if problem else case.outcome
                print(f"uid {user or os.geteuid():<6} {case.name:<26} {verdict}", flush=True)
                failures += problem is not None
    with contextlib.ExitStack() as stack:
        machine = Machine(binary, stack)
        for runner, expected in (("runner.py", "good: "), ("broken.py", "a_missing_library")):
            said = machine.doctor(runner)
            print(f"doctor     {runner:<26} {'' if expected in said else 'FAILED: '}{said}")
            failures += expected not in said
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(binary_argument(__doc__), *sys.argv[2:]))
