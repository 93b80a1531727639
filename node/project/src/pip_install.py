"""Installs a requirements file with pip. The arguments are the file and further options for pip.

Once one requirement has a hash, pip demands one for all. `uv export` writes none for directories
and repositories, so such a file is installed in two steps, of which the first checks the hashes.
"""

from __future__ import annotations

import codecs
import re
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

HASH = re.compile(r"\s+--hash[=\s]+\S+")
PATH_OPTION = re.compile(r"(-[rcf]|--requirement|--constraint|--find-links)[=\s]*(.+)")


def lines_of(file: Path) -> Iterator[str]:
    """Yields the lines of a file and those it includes, with absolute paths in their options."""
    data = file.read_bytes()
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    text = re.sub(r"(?m)(^|[ \t])#.*", "", data.decode("utf-16" if is_utf16 else "utf-8-sig"))
    for line in map(str.strip, re.sub(r"\\\r?\n", "", text).splitlines()):
        option = PATH_OPTION.fullmatch(line)
        if not option or not (path := file.parent / option[2].strip("\"'")).exists():
            yield line
        elif option[1] in ("-r", "--requirement"):
            yield from lines_of(path)
        else:
            yield f"{option[1]} {shlex.quote(str(path.absolute()))}"


def is_option(line: str) -> bool:
    return line.startswith("-") and not line.startswith(("-e", "--editable"))


def install(file: str, *options: str) -> int:
    pip = [sys.executable, "-m", "pip", "install", "--no-input", *sys.argv[2:]]
    return subprocess.call([*pip, *options, "--requirement", file])


def install_lines(lines: list[str], *options: str) -> int:
    with tempfile.NamedTemporaryFile("w", encoding="utf-8-sig", suffix=".txt") as file:
        print(*lines, sep="\n", file=file, flush=True)
        return install(file.name, *options)


def main() -> int:
    if install(sys.argv[1]) == 0:
        return 0
    lines = [line for line in lines_of(Path(sys.argv[1])) if line]
    hashed = [line for line in lines if HASH.search(line)]
    others = [line for line in lines if not HASH.search(line)]
    options = [line for line in others if is_option(line)]
    if not hashed or others == options:
        return 1
    # Repeating the pins keeps the checked versions. pip would fetch a URL again, unchecked.
    pins = [HASH.sub("", line) for line in hashed if "://" not in line]
    return install_lines(options + hashed, "--no-deps") or install_lines(others + pins)


sys.exit(main())
