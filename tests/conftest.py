"""The fixtures and markers of the end-to-end tests. pytest.ini describes the markers.

A test whose tool, file or privilege is missing fails.
"""

import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Generator, Iterator
from contextlib import ExitStack, suppress
from pathlib import Path

import pytest

from tests.harness import script
from tests.harness.checks import CheckError, require
from tests.harness.processes import find_binary, path_in, run, stop
from tests.harness.release import find_release

pytest_plugins = ["tests.gateway.fixtures"]

PROGRAMS = {
    "namespaces": ("ip", "unshare"),
    "chain": ("anvil",),
    "llm": ("llama-server",),
    "ollama": ("ollama",),
}
HAS_PASSED = pytest.StashKey[bool]()


class OwnProcess(pytest.Item):
    """Stands for a test that another pytest runs, so none of its fixtures touches this process."""

    def runtest(self) -> None:
        words = [word for mark in self.iter_markers("own_process") for word in mark.args]
        if self.get_closest_marker("namespaces"):
            words = [*script.UNSHARE, *words]
        test = f"{self.path}::{self.nodeid.partition('::')[2]}"
        flags = ["--inside", "--quiet", "--capture=no", "--no-header"]
        env = os.environ | {"PYTEST_ADDOPTS": ""}
        process = subprocess.Popen([*words, sys.executable, "-m", "pytest", *flags, test], env=env)
        try:
            code = process.wait()
        finally:
            stop(process)
        if code != 0:
            pytest.fail(f"its process exited with {code}; see its output", pytrace=False)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--inside", action="store_true", help="internal: this is a test's own process")


def pytest_configure() -> None:
    script.interrupt_on_signals()


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    for at, item in enumerate(items):
        is_apart = item.get_closest_marker("namespaces") or item.get_closest_marker("own_process")
        if is_apart and item.parent and not config.option.inside:
            items[at] = OwnProcess.from_parent(item.parent, name=item.name)
            items[at].own_markers = item.own_markers


def pytest_runtest_setup(item: pytest.Item) -> None:
    for mark in item.iter_markers():
        if mark.name in ("root", "namespaces"):
            require(os.geteuid() == 0, "this test needs root")
        for program in mark.args if mark.name == "needs" else PROGRAMS.get(mark.name, ()):
            require(shutil.which(program), f"this test needs {program} on PATH")
    if item.config.option.inside and item.get_closest_marker("namespaces"):
        require(os.getpid() == 1, "refusing to change the network outside a new namespace")
        run("ip", "link", "set", "lo", "up")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if call.when == "call":
        item.stash[HAS_PASSED] = report.passed
    if call.excinfo and isinstance(error := call.excinfo.value, CheckError) and error.details:
        report.sections.append(("nodes", error.details))
    if report.skipped and item.config.option.inside:
        # The outer pytest sees only the exit code, and would report a pass.
        report.outcome, report.longrepr = "failed", f"skipped: {report.longrepr}"
    return report


@pytest.fixture(scope="session")
def binary() -> Path:
    """The executable under test: $GANGLION_BINARY, the release build, or `ganglion` on PATH."""
    return find_binary()


@pytest.fixture(scope="session")
def release(binary: Path) -> Path:
    """The executable of the newest release: $GANGLION_RELEASE."""
    return find_release(binary)


@pytest.fixture(scope="session")
def release_of() -> Callable[[str], Path]:
    """Returns an older release by its commit: $GANGLION_RELEASE_COMMIT."""
    return lambda commit: path_in(f"GANGLION_RELEASE_{commit.upper()}")


class Unfinished(Exception):
    """Tells the workspace about a failure, because pytest raises none in a fixture."""


@pytest.fixture
def workspace(request: pytest.FixtureRequest) -> Iterator[tuple[Path, ExitStack]]:
    with suppress(Unfinished), script.workspace() as opened:
        yield opened
        if not request.node.stash.get(HAS_PASSED, False):
            raise Unfinished


@pytest.fixture
def root(workspace: tuple[Path, ExitStack]) -> Path:
    """The test's directory, which a failure keeps. Unlike `tmp_path`, it has no private parent."""
    return workspace[0].resolve()


@pytest.fixture
def stack(workspace: tuple[Path, ExitStack]) -> ExitStack:
    """Closes after the test, before `root` is removed."""
    return workspace[1]
