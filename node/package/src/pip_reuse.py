"""Installs the wheels that requirements need, and keeps them in a directory.

The arguments are that directory and pip's options for the requirements. pip's own cache keeps
nothing from a mirror that sends no caching headers. The usual installation follows, and adds or
corrects what is left.
"""

from __future__ import annotations

import re
import subprocess
import sys
import tempfile
from pathlib import Path
from urllib.parse import unquote

WHEEL = re.compile(r"(?:Saved|File was already downloaded) .*/([^/\n]+\.whl)$", re.MULTILINE)
LOCAL = re.compile(r"Found link file:\S*/([^/\s]+\.whl)")
CHOSEN = re.compile(r"Successfully downloaded (.+)")


def pip(*words: object) -> int:
    return subprocess.call([sys.executable, "-m", "pip", "--no-input", *map(str, words)])


def normal(name: str) -> str:
    return re.sub(r"[-_.]+", "_", name).lower()


def main() -> int:
    wheels, requirements = Path(sys.argv[1]), sys.argv[2:]
    # The author may have rebuilt one of these under the same name.
    for own in Path().rglob("*.whl"):
        (wheels / own.name).unlink(missing_ok=True)

    with tempfile.NamedTemporaryFile() as log:
        pip("download", "--no-cache-dir", "--log", log.name, "--dest", wheels, *requirements)
        text = log.read().decode(errors="replace")

    # The resolver may try several versions, and settles on the last.
    latest = {normal(name.split("-")[0]): wheels / name for name in WHEEL.findall(text)}
    chosen = {normal(name) for line in CHOSEN.findall(text)[-1:] for name in line.split()}
    files = [path for name, path in latest.items() if name in chosen]
    status = pip("install", "--no-index", "--no-deps", *files) if files else 0

    # These cost no download, and may be rebuilt too.
    for name in LOCAL.findall(text):
        (wheels / Path(unquote(name)).name).unlink(missing_ok=True)
    return status


sys.exit(main())
