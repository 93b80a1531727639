"""People at their own machines: each has a user id, a home, a network namespace and terminals."""

import ctypes
import json
import os
import pty
import re
import shutil
import subprocess
import termios
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from tests.harness.api import Api, token_for
from tests.harness.checks import CheckError, require, until, wait_for
from tests.harness.processes import Cli, Process, Word, run, stop
from tests.harness.script import add_host

WAIT_SECONDS = 300
FIRST_UID = 20_000
CLONE_NEWNET = 0x4000_0000
# Confined code may use this directory. Each scenario mounts its own.
SHARED = Path("/dev/shm")
PASSWORD = "correct horse"
# Every question that a person expects, and the answer. Any other one makes the command time out.
ANSWERS = {
    "New password: ": PASSWORD,
    "Repeat password: ": PASSWORD,
    "Password for ": PASSWORD,
    "Press Enter when you have written it down.": "",
    "Launch? [y/N]": "y",
    "Become a founder of this subnet? [y/N]": "y",
    "Run it? [y]es": "y",
    "Register? [y/N]": "y",
    "Propose? [y/N]": "y",
}

Answers = dict[str, str | None]


class Terminal:
    """A command on a pseudo-terminal. A question whose answer is None stays open."""

    def __init__(self, command: list[Word], log: Path, answers: Answers) -> None:
        self.log, self.answers = log, answers
        self.asked: list[str] = []
        self.keyboard, screen = pty.openpty()
        termios.tcsetwinsize(screen, (50, 200))
        streams: dict[str, Any] = {"stdin": screen, "stdout": screen, "stderr": screen}
        self.process = Process(["setsid", "--ctty", *command], log, **streams)
        os.close(screen)
        self.reader = threading.Thread(target=self._converse, daemon=True)
        self.reader.start()

    def _converse(self) -> None:
        unread = b""
        # Reading fails once the command has closed the terminal.
        with self.log.open("ab", buffering=0) as log, suppress(OSError):
            while chunk := os.read(self.keyboard, 65536):
                log.write(chunk)
                unread = unread[-200:] + chunk
                for question, answer in self.answers.items():
                    if question.encode() in unread:
                        unread = unread.partition(question.encode())[2]
                        self.asked.append(question)
                        if answer is not None:
                            os.write(self.keyboard, f"{answer}\n".encode())

    @property
    def text(self) -> str:
        return re.sub(r"\x1b\[[0-9;?]*[a-zA-Z]", "", self.log.read_text(errors="replace"))

    def find(self, pattern: str) -> str:
        """Waits until the running command has printed `pattern`, and returns the match."""
        search = re.compile(pattern, re.M).search
        goal, alive = f"`{pattern}` in {self.log.name}", [self.process]
        return wait_for(goal, lambda: search(self.text), WAIT_SECONDS, pause=0.1, alive=alive)[0]

    def wait(self, seconds: float = WAIT_SECONDS) -> int:
        try:
            code = self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            raise CheckError(f"{self.log.stem} did not end within {seconds} s") from None
        self.reader.join(5)
        return code

    def finish(self) -> str:
        """Returns the output of a command that must succeed."""
        code = self.wait()
        require(code == 0, f"{self.log.stem} exited with {code}:\n{self.text[-4000:]}")
        return self.text

    def kill(self) -> None:
        self.process.kill()
        self.wait()

    def stop(self) -> None:
        require(stop(self.process), f"{self.log.stem} did not stop in time")


class Person:
    """An ordinary user on a host of their own, with the system's Python and no SDK."""

    def __init__(self, root: Path, name: str, number: int) -> None:
        self.root, self.name, self.uid = root, name, FIRST_UID + number
        self.home = self.cwd = root / name
        self.data = self.home / ".ganglion/nodes/default"
        self.bin = root / "bin"
        self.address = f"192.0.2.{number}"
        self.typed: list[tuple[str, ...]] = []
        self.terminals: list[Terminal] = []
        self.home.mkdir(0o700)
        os.chown(self.home, self.uid, self.uid)
        add_host(name, self.address)

    def shell(self) -> list[Word]:
        """Returns the words that run a program as this person."""
        user = ["setpriv", f"--reuid={self.uid}", f"--regid={self.uid}", "--clear-groups"]
        variables = [f"HOME={self.home}", f"PATH={self.bin}:/usr/bin:/bin"]
        return ["ip", "netns", "exec", self.name, *user, "env", "-i", "-C", self.cwd, *variables]

    @property
    def cli(self) -> Cli:
        """Runs `ganglion` without a terminal."""
        return Cli(*self.shell(), "ganglion", timeout=2 * WAIT_SECONDS)

    def type(self, *words: str, answers: Answers | None = None) -> Terminal:
        """Starts `ganglion` in a new terminal."""
        self.typed.append(words)
        log = self.root / f"{self.name}-{len(self.typed)}-{words[0]}.log"
        command = [*self.shell(), "ganglion", *words]
        self.terminals.append(Terminal(command, log, {**ANSWERS, **(answers or {})}))
        return self.terminals[-1]

    def create(self, *flags: str, name: str = "wine") -> None:
        """Creates a project, and enters it."""
        self.cwd = self.home
        self.cli.call("create", name, *flags)
        self.cwd = self.home / name

    def edit(self, file: str, pattern: str, replacement: str) -> None:
        """Replaces the first match in a file of the current directory."""
        path = self.cwd / file
        text, count = re.subn(pattern, replacement, path.read_text(), count=1, flags=re.M)
        require(count, f"{file} has no match of `{pattern}`")
        path.write_text(text)

    def set(self, file: str, **values: object) -> None:
        for key, value in values.items():
            self.edit(file, rf"^{key} = .*$", f"{key} = {json.dumps(value)}")

    @contextmanager
    def network(self) -> Iterator[None]:
        """Moves this thread into the person's network namespace."""
        setns = ctypes.CDLL(None).setns
        with open("/proc/thread-self/ns/net") as own, open(f"/run/netns/{self.name}") as theirs:
            require(setns(theirs.fileno(), CLONE_NEWNET) == 0, "cannot enter a namespace")
            try:
                yield
            finally:
                require(setns(own.fileno(), CLONE_NEWNET) == 0, "cannot leave a namespace")

    def get(self, path: str) -> Any:
        api, path = Api((self.data / "api.addr").read_text().strip(), 60), f"/v1/{path}"
        with self.network():
            return api.get(path, token_for(path, self.data))

    def epoch(self) -> int:
        return int(self.get("status")["epoch"])

    def notices(self) -> dict[str, str]:
        return {notice["code"]: notice["text"] for notice in self.get("status")["notices"]}

    def row(self) -> dict[str, Any]:
        """Returns this node's row of the metagraph, which is empty before it registers."""
        hotkey = self.get("status")["hotkey"]
        return next((row for row in self.get("metagraph")["rows"] if row["hotkey"] == hotkey), {})

    def wealth(self) -> int:
        return int(self.get(f"accounts/{self.row()['coldkey']}")["total_rao"])


class World:
    """A private network. Its test must run in namespaces of its own."""

    def __init__(self, root: Path, binary: Path) -> None:
        self.root = root
        self.people: list[Person] = []
        for directory in ("/run", SHARED):
            run("mount", "-t", "tmpfs", "none", directory)
        run("ip", "link", "add", "switch", "up", "type", "bridge")
        # An ordinary user may be unable to reach the original.
        (root / "bin").mkdir()
        shutil.copy(binary, root / "bin/ganglion")
        for path in (root, root / "bin", root / "bin/ganglion"):
            path.chmod(0o755)

    def person(self, name: str) -> Person:
        self.people.append(Person(self.root, name, len(self.people) + 1))
        return self.people[-1]

    def stop(self) -> None:
        stop(*(terminal.process for one in self.people for terminal in one.terminals))


def eventually(claim: str, probe: Callable[[], object], seconds: float = WAIT_SECONDS) -> None:
    until(claim, probe, seconds, pause=1)


def figure(text: str) -> None:
    print(f"figure: {text}", flush=True)
