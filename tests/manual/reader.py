"""Follows a page as a reader would: types its commands in order, and checks what they print."""

import enum
import itertools
import os
import shlex
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path

from tests.authoring.people import ANSWERS, Terminal
from tests.harness import REPOSITORY
from tests.harness.checks import WATCHDOG_SECONDS, CheckError, require, wait_for
from tests.harness.processes import environment

from .transcript import Command, File, first_missing, parse

CONSENT = {"Allow this package on this node? [y/N]": "y"}


class How(enum.Flag):
    """What a page's prose tells the reader about a command."""

    # The command ends by itself, and prints exactly the figures on the page.
    ONCE = 0
    # Its figures depend on a live subnet, so only the text around them is compared.
    LIVE_FIGURES = enum.auto()
    # The reader waits for some epochs first, so the command is repeated until it matches.
    AFTER_A_WAIT = enum.auto()
    # It keeps running in a terminal of its own.
    KEEPS_RUNNING = enum.auto()
    # `dev` watches files, and then runs fewer rounds on a slow machine, which changes its scores.
    WITH_ONCE = enum.auto()
    # It needs something that the test lacks, such as another machine.
    SKIPPED = enum.auto()


@dataclass
class Plan:
    page: str
    # By the start of the command, of which the first match applies. Other commands run once.
    commands: dict[str, How] = field(default_factory=dict)
    # Commands that the page gives only in its prose, by the start of the command that they precede.
    before: dict[str, list[str | Command]] = field(default_factory=dict)
    # The start of the first command that needs a real subnet. The test ends before it.
    until: str | None = None

    def how(self, line: str) -> How:
        matches = (how for start, how in self.commands.items() if line.startswith(start))
        return next(matches, How.ONCE)

    def steps(self) -> list[Command | File]:
        steps = parse((REPOSITORY / self.page).read_text())
        if self.until:
            del steps[self.position(steps, self.until) :]
        for start, added in self.before.items():
            at = self.position(steps, start)
            steps[at:at] = [Command(step) if isinstance(step, str) else step for step in added]

        # A rule for a command that the page has lost would hide that the test checks less.
        for start in self.commands:
            self.position(steps, start)
        return steps

    def position(self, steps: list[Command | File], start: str) -> int:
        for index, step in enumerate(steps):
            if isinstance(step, Command) and step.line.startswith(start):
                return index
        raise CheckError(f"{self.page} has no command `{start}`")


class Reader:
    """A person with an installed `ganglion`, an empty home, and as many terminals as they need."""

    def __init__(self, root: Path, binary: Path, stack: ExitStack) -> None:
        self.root, self.stack = root, stack
        self.numbers = itertools.count(1)
        home = root / "home"
        home.mkdir()
        (root / "bin").mkdir()
        (root / "bin/ganglion").symlink_to(binary)
        self.variables = environment(HOME=home, PWD=home, PATH=f"{root}/bin:{os.environ['PATH']}")

    def follow(self, plan: Plan) -> int:
        """Returns how many commands it has checked."""
        checked = 0
        for step in plan.steps():
            if isinstance(step, File):
                Path(self.variables["PWD"], step.name).write_text(step.text)
            elif How.SKIPPED not in plan.how(step.line):
                self.check(step, plan.how(step.line))
                print(f"ok: {plan.page}: {step.line}", flush=True)
                checked += 1
        return checked

    def check(self, command: Command, how: How) -> None:
        line = f"{command.line} --once" if How.WITH_ONCE in how else command.line
        running = self.start(f"exec {line}") if How.KEEPS_RUNNING in how else None
        problem = ""

        def matches() -> bool:
            nonlocal problem
            code, printed = (0, running.text) if running else self.run(line)
            missing = first_missing(command.output, printed, How.LIVE_FIGURES in how)
            problem = f"did not print `{missing}`" if missing else f"exited with {code}"
            problem = f"`{command.line}` {problem}. It printed:\n{printed[-4000:]}"
            return missing is None and code == 0

        if not how & (How.KEEPS_RUNNING | How.AFTER_A_WAIT):
            is_right = matches()
            return require(is_right, problem)
        try:
            wait_for("the output", matches, pause=2, alive=[running.process] if running else [])
        except CheckError as error:
            raise CheckError(problem) from error

    def run(self, line: str) -> tuple[int, str]:
        """Runs a line in a shell, and keeps the directory and the variables that it leaves."""
        saved = self.root / "variables"
        save = f"env -0 >{shlex.quote(str(saved))}"
        terminal = self.start(f"set -a\n{line}\ncode=$?\n{save}\nexit $code")
        code = terminal.wait(WATCHDOG_SECONDS)
        entries = saved.read_text().split("\0")[:-1]
        self.variables = dict(entry.split("=", 1) for entry in entries)
        return code, terminal.text

    def start(self, script: str) -> Terminal:
        variables = [f"{name}={value}" for name, value in self.variables.items()]
        shell = ["env", "-i", "-C", self.variables["PWD"], *variables, "bash", "-c", script]
        terminal = Terminal(
            [*shell], self.root / f"{next(self.numbers)}.log", {**ANSWERS, **CONSENT}
        )
        self.stack.callback(terminal.stop)
        return terminal
