"""Reads the commands of a page with their output, and compares that output with a real one."""

import re
from dataclasses import dataclass, field

# Values that differ from run to run. Longer forms come first, because they contain shorter ones.
ELLIPSIS = r"(?:…|\.\.)"
MASKS = (
    (r"\d{4}-\d\d-\d\d[T ][\d:.]+Z?", "<date>"),
    (r"ganglion(?:-founder)?:[0-9a-zA-Z]{6}\S*|/ip[46]/\S+", "<line>"),
    (r"\b\d+\.\d+\.\d+\.\d+(?::\d+)?", "<host>"),
    (rf"\b(?:5|12D3)[1-9A-Za-z]{{3,}}{ELLIPSIS}\w*|\b(?:5|12D3)[1-9A-Za-z]{{40,}}", "<address>"),
    (rf"\b(?:0x)?[0-9a-fA-F]{{4,}}{ELLIPSIS}(?!\.)|\b(?:0x)?[0-9a-fA-F]{{12,}}\b", "<hash>"),
    (r"\b\d+(?:\.\d+)? (?:µs|ms|s)\b", "<time>"),
    (r"(?<=[Ee]poch )\d+", "<epoch>"),
)
NUMBER = r"[-+]?\b\d+(?:\.\d+)?"


@dataclass
class Command:
    line: str
    # What the page shows below the command.
    output: list[str] = field(default_factory=list)


@dataclass
class File:
    """A block of code that the page asks the reader to save."""

    name: str
    text: str


def parse(page: str) -> list[Command | File]:
    """Returns the steps of a page in order."""
    steps: list[Command | File] = []
    # The paragraph before a block says whether to save it.
    for before, language, block in re.findall(r"(?m)^(.*)\n\n *```(\w+)\n((?s:.*?))^ *```", page):
        if language == "console":
            steps += commands(block)
        elif saved := re.search(r"[Ss]ave th\w+ (?:\w+ )?as `([\w.]+)`", before):
            steps.append(File(saved[1], block))
    return steps


def commands(block: str) -> list[Command]:
    found: list[Command] = []
    for line in map(str.strip, block.replace("\\\n", " ").splitlines()):
        if line.startswith("$ "):
            found.append(Command(line[2:]))
        elif found:
            found[-1].output.append(line)
    return found


def masked(line: str, with_numbers: bool) -> str:
    """Replaces the values that vary, and the padding of columns, which follows their width."""
    for pattern, name in MASKS:
        line = re.sub(pattern, name, line)
    if with_numbers:
        line = re.sub(NUMBER, "<number>", line)
    return " ".join(line.split())


def first_missing(shown: list[str], printed: str, mask_numbers: bool = False) -> str | None:
    """Returns the first line that the page shows and the command did not print.

    The lines must come in order, but others may stand between them, such as a node's log. Within a
    line, three dots stand for any text.
    """
    lines = iter([masked(line, mask_numbers) for line in printed.splitlines()])
    for line in shown:
        parts = re.split(r" ?(?:\.\.\.|…) ?", masked(line, mask_numbers))
        if not any(parts):
            continue

        pattern = re.compile(".*".join(map(re.escape, parts)))
        if not any(map(pattern.fullmatch, lines)):
            return line
    return None
