"""Prepares examples/fashion in an ordinary user's home."""

from pathlib import Path

from tests.authoring.people import Person, figure
from tests.harness import REPOSITORY
from tests.harness.checks import WATCHDOG_SECONDS
from tests.harness.processes import run

EXAMPLE = REPOSITORY / "examples/fashion"
# A trial takes about 20 epochs, and may have to be repeated.
TRIAL_SECONDS = 3 * WATCHDOG_SECONDS


def give(one: Person, source: Path, name: str) -> None:
    target = one.home / name
    target.parent.mkdir(parents=True, exist_ok=True)
    run("cp", "-r", source, target)
    run("chown", "-R", f"{one.uid}:{one.uid}", one.home / Path(name).parts[0])


def private(one: Person) -> list[str]:
    return ["--test-data", str(one.home / "private")]


def prepare(author: Person, downloads: Path, passes: int | None = None) -> None:
    """Follows the example's README. `passes` shortens the better model's training."""
    for name in run("git", "-C", EXAMPLE, "ls-files").splitlines():
        give(author, EXAMPLE / name, f"fashion/{name}")
    author.cwd = author.home / "fashion"
    if passes:
        author.edit("train.py", r'("convolutional", .*\], )\d+', rf"\g<1>{passes}")
    shell = author.shell()
    run(*shell, "dpkg", "-x", next(downloads.glob("*.deb")), "../mnist")
    run(*shell, "python3", "-m", "venv", ".venv")
    run(*shell, ".venv/bin/pip", "install", "onnx")
    run(*shell, ".venv/bin/python", "prepare.py", "../mnist", "../private")
    figure(run(*shell, ".venv/bin/python", "train.py", "../mnist").strip())
