"""Installs the wheels that a requirements file needs, and keeps them in a directory.

The arguments are the file and that directory. pip's own cache keeps nothing from a mirror that
sends no caching headers. The usual installation follows, and adds or corrects what is left.
"""

from __future__ import annotations

import codecs
import hashlib
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

WHEEL = re.compile(r"(?:Saved|File was already downloaded) .*/([^/\n]+\.whl)$", re.MULTILINE)
LOCAL = re.compile(r"Found link file:\S*/([^/\s]+\.whl)")
CHOSEN = re.compile(r"Successfully downloaded (.+)")
INCLUDE = re.compile(r"(?:-[rc]|--requirement|--constraint)[=\s]*(.+)")


def pip(*words: object) -> int:
    return subprocess.call([sys.executable, "-m", "pip", "--no-input", *map(str, words)])


def normal(name: str) -> str:
    return re.sub(r"[-_.]+", "_", name).lower()


def index_options(file: Path, seen: set[Path]) -> Iterator[str]:
    """Yields the options that name an index, in a requirements file and in those it includes."""
    seen.add(file.resolve())
    data = file.read_bytes()
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    text = data.decode("utf-16" if is_utf16 else "utf-8-sig", errors="replace")
    text = re.sub(r"\\\r?\n", "", re.sub(r"(?m)(^|[ \t])#.*", "", text))
    for line in map(str.strip, os.path.expandvars(text).splitlines()):
        if included := INCLUDE.fullmatch(line):
            # A URL cannot be read here. The script then fails, so that nothing is reused.
            path = file.parent / included[1].strip("\"'")
            if path.resolve() not in seen:
                yield from index_options(path, seen)
        elif line.startswith("-") and not line.startswith(("-e", "--editable")):
            yield line


def sources(requirements: str) -> str:
    """Names the indexes, since another one may have another file of the same name."""
    options = list(index_options(Path(requirements), set()))
    # The node passes the settings of pip.conf in these variables too.
    names = ["PIP_INDEX_URL", "PIP_EXTRA_INDEX_URL", "PIP_FIND_LINKS"]
    return hashlib.sha256(repr([options, *map(os.getenv, names)]).encode()).hexdigest()[:16]


def main() -> int:
    requirements, wheels = sys.argv[1], Path(sys.argv[2], sources(sys.argv[1]))
    # The author may have rebuilt one of these under the same name.
    for own in Path().rglob("*.whl"):
        (wheels / own.name).unlink(missing_ok=True)

    with tempfile.NamedTemporaryFile() as log:
        pip("download", "--no-cache-dir", "--log", log.name, "--dest", wheels, "-r", requirements)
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
