"""Each Python package builds from its own source package, as `python -m build` does it."""

import os
import shutil
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest

import ganglion_sdk

SDK = Path(__file__).resolve().parents[1]
VERSION = ganglion_sdk.__version__
SOURCE = "https://example.org/tree"


@pytest.fixture
def stub(tmp_path: Path) -> Path:
    """Stands for the executable, whose debug build is hundreds of megabytes to compress."""
    if not shutil.which("cc"):
        pytest.skip("needs a C compiler")
    source = f'#include <stdio.h>\nint main(void) {{ puts("ganglion {VERSION}"); }}'
    subprocess.run(["cc", "-xc", "-o", tmp_path / "stub", "-"], input=source.encode(), check=True)
    return tmp_path / "stub"


def build(project: Path, target: str, out: Path, binary: Path) -> Path:
    command = [sys.executable, "-m", "hatchling", "build", "-t", target, "-d", str(out)]
    env = {**os.environ, "GANGLION_BINARY": str(binary), "GANGLION_SOURCE_URL": SOURCE}
    done = subprocess.run(command, cwd=project, env=env, text=True, capture_output=True)
    assert done.returncode == 0, done.stderr
    return next(out.iterdir())


@pytest.mark.parametrize(
    ("directory", "requirement"),
    [
        (".", "blake3"),
        ("ganglion-bittensor", f"ganglion-sdk=={VERSION}"),
        ("ganglion-node", f"ganglion-sdk=={VERSION}"),
    ],
)
def test_a_wheel_builds_from_the_source_package(
    request: pytest.FixtureRequest, tmp_path: Path, directory: str, requirement: str
) -> None:
    binary = Path(request.getfixturevalue("stub") if directory == "ganglion-node" else "")
    with tarfile.open(build(SDK / directory, "sdist", tmp_path / "sdist", binary)) as archive:
        archive.extractall(tmp_path / "source", filter="data")

    source = next((tmp_path / "source").iterdir())
    with zipfile.ZipFile(build(source, "wheel", tmp_path / "wheel", binary)) as wheel:
        path = next(name for name in wheel.namelist() if name.endswith("/METADATA"))
        metadata = wheel.read(path).decode()
    assert f"Requires-Dist: {requirement}" in metadata
    assert "](../" not in metadata
    assert f"]({SOURCE}/README.md)" in metadata or f"]({SOURCE}/docs/" in metadata


@pytest.mark.parametrize("directory", ["ganglion-bittensor", "ganglion-node"])
def test_the_copies_of_the_metadata_hook_are_identical(directory: str) -> None:
    hook = "hatch_metadata.py"
    assert (SDK / directory / hook).read_text() == (SDK / hook).read_text()
