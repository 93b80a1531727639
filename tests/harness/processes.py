"""Runs commands and background processes, and reads their memory use."""

import json
import os
import shutil
import signal
import subprocess
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from . import REPOSITORY
from .checks import WATCHDOG_SECONDS, CheckError, CommandError, RequestError, require, wait_for

Word = str | Path
Completed = subprocess.CompletedProcess[str]

LOG_PATTERNS = ("**/log", "**/neuron.log", "**/service-*.log", "*.log", "*/*.log")


def find_binary(name: str | None = None) -> Path:
    """Returns `name`, $GANGLION_BINARY, $GANGLION, the release build, or `ganglion` on PATH."""
    name = name or os.environ.get("GANGLION_BINARY") or os.environ.get("GANGLION")
    for candidate in [name] if name else [str(REPOSITORY / "target/release/ganglion"), "ganglion"]:
        if found := shutil.which(candidate):
            return Path(found).resolve()
    hint = "cannot find ganglion: run `cargo build --release`, or set GANGLION_BINARY"
    raise CheckError(f"{name} is not an executable" if name else hint)


def path_in(variable: str) -> Path:
    """Returns the path in an environment variable, which must be set."""
    require(os.environ.get(variable), f"this needs the variable {variable}")
    return Path(os.environ[variable]).resolve()


def environment(**variables: Word) -> dict[str, str]:
    """Returns the environment with `variables`, without the user's node and OpenAI settings."""
    kept = {k: v for k, v in os.environ.items() if not k.startswith(("GANGLION", "OPENAI_"))}
    return kept | {name: str(value) for name, value in variables.items()}


def attempt(*command: Word, **options: Any) -> Completed:
    """Runs a command that may fail. The options are those of `subprocess.run`."""
    if "input" not in options:
        options.setdefault("stdin", subprocess.DEVNULL)
    return subprocess.run(command, capture_output=True, text=True, **options)


def run(*command: Word, **options: Any) -> str:
    """Runs a command that must succeed, and returns its output."""
    done = attempt(*command, **options)
    if done.returncode != 0:
        line, output = " ".join(map(str, command)), done.stderr[-4000:] + done.stdout[-4000:]
        raise CommandError(f"`{line}` exited with {done.returncode}:\n{output}")
    return done.stdout


def printable(text: str) -> str:
    return "".join(char if char.isprintable() else " " for char in text)


def tail(path: Path) -> str:
    """Returns the end of a log, under a heading."""
    text = path.read_text(errors="replace") if path.exists() else ""
    return "\n".join([f"-- {path}", *(printable(line[:400]) for line in text.splitlines()[-25:])])


def logs(root: Path) -> list[Path]:
    return sorted({log for pattern in LOG_PATTERNS for log in root.glob(pattern) if log.is_file()})


def log_tails(root: Path) -> str:
    return "\n".join(map(tail, logs(root)))


class Process(subprocess.Popen[bytes]):
    """A background process that appends its output to `log`. Leaving its context stops it."""

    def __init__(self, command: Sequence[Word], log: Path, **options: Any) -> None:
        self.program, self.log = Path(command[0]).name, log
        with log.open("ab") as output:
            options = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output, **options}
            super().__init__(command, **options)

    def __exit__(self, *_: object) -> None:
        stop(self)

    def require_running(self, goal: str) -> None:
        if (code := self.poll()) is not None:
            problem = f"{self.program} exited with {code} during the wait for {goal}"
            raise CheckError(f"{problem}\n{tail(self.log)}")

    def wait_until_ready(self, request: Callable[[], object], seconds: float) -> None:
        """Repeats an HTTP request until it succeeds."""
        goal = f"an answer from {self.program}"
        wait_for(goal, request, seconds, retry=(RequestError,), alive=[self])


def stop(*processes: subprocess.Popen[Any], seconds: float = 60) -> bool:
    """Terminates the processes, and kills any that takes too long. Returns whether none did."""
    in_time = True
    for process in processes:
        process.terminate()
    for process in processes:
        if process.stdin:
            process.stdin.close()
        try:
            process.wait(seconds)
        except subprocess.TimeoutExpired:
            leads_group = os.getpgid(process.pid) == process.pid
            (os.killpg if leads_group else os.kill)(process.pid, signal.SIGKILL)
            process.wait()
            in_time = False
    return in_time


class Cli:
    """Runs `ganglion` with fixed first words, and fixed `subprocess` options such as `env`."""

    def __init__(self, *command: Word, timeout: float = WATCHDOG_SECONDS, **options: Any) -> None:
        self.command, self.timeout, self.options = command, timeout, options

    def attempt(self, *words: Word) -> Completed:
        return attempt(*self.command, *words, timeout=self.timeout, **self.options)

    def call(self, *words: Word) -> str:
        return run(*self.command, *words, timeout=self.timeout, **self.options)

    def json(self, *words: Word) -> Any:
        return json.loads(self.call(*words, "--json"))

    def spawn(self, log: Path, *words: Word, **options: Any) -> Process:
        return Process([*self.command, *words], log, **self.options | options)


def memory_bytes(pid: int, field: str = "VmRSS") -> int:
    """Reads a process's resident memory. The field `VmHWM` is its peak."""
    for line in Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith(f"{field}:"):
            return int(line.split()[1]) * 1024
    raise ProcessLookupError(f"process {pid} has exited")
