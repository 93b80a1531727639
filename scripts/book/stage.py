#!/usr/bin/env python3
"""Write mdBook's input: the pages of docs/SUMMARY.md, and every file that they link to.

Pages keep their paths from the repository's root, so their links to each other need no change.
A linked source file or directory gets a page under files/, because a browser would download the
file instead of showing it.
"""

import argparse
import os
import re
import shutil
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
CONTENTS = Path("docs/SUMMARY.md")
FILES = Path("files")
# Larger files, such as data sets and the OpenAPI document, are offered as downloads.
SHOWN_BYTES_MAX = 64 * 1024
# Code is matched first, so that nothing inside it is taken for a link.
CODE_OR_LINK = re.compile(
    r"^ *```.*?^ *```|`[^`\n]*`|\]\((?P<path>[^)#:\s]+)(?P<anchor>#[^)\s]*)?\)",
    re.DOTALL | re.MULTILINE,
)
IMAGES = {".png", ".svg"}
LANGUAGES = {".conf": "ini", ".service": "ini", ".proto": "protobuf"}


def read(path: Path) -> str:
    return (ROOT / path).read_text(encoding="utf-8")


def target_of(page: Path, link: str) -> Path:
    """Return the path from the root that a page's relative link names. Exit if it is missing."""
    target = Path(os.path.normpath(page.parent / link))
    if target.is_absolute() or ".." in target.parts or not (ROOT / target).exists():
        sys.exit(f"error: {page} links to {link}, which is not in the repository")
    return target


def is_download(path: Path) -> bool:
    if (ROOT / path).is_dir() or path.suffix == ".md":
        return False
    return path.suffix in IMAGES or (ROOT / path).stat().st_size > SHOWN_BYTES_MAX


def location(path: Path) -> Path:
    """Return where a path of the repository is in the book."""
    return path if path.suffix == ".md" or is_download(path) else FILES / f"{path}.md"


def markdown(path: Path) -> str:
    """Return a page's text, a directory's listing, or a source file as a code block."""
    if (ROOT / path).is_dir():
        names = sorted(entry.name for entry in (ROOT / path).iterdir() if entry.is_file())
        names = [name for name in names if not name.startswith(".")]
        return f"# `{path}/`\n\n" + "".join(f"* [`{name}`]({path.name}/{name})\n" for name in names)
    if path.suffix == ".md":
        return read(path)
    language = LANGUAGES.get(path.suffix, path.suffix.lstrip(".").lower() or "text")
    return f"# `{path}`\n\n````````{language}\n{read(path).rstrip()}\n````````\n"


def stage(path: Path, book: Path) -> list[Path]:
    """Write one path into the book, and return the paths that it links to."""
    staged = book / location(path)
    staged.parent.mkdir(parents=True, exist_ok=True)
    if is_download(path):
        shutil.copyfile(ROOT / path, staged)
        return []
    targets: list[Path] = []

    def relink(match: re.Match[str]) -> str:
        if match["path"] is None:
            return match[0]
        targets.append(target_of(path, match["path"]))
        link = os.path.relpath(book / location(targets[-1]), staged.parent)
        return f"]({link}{match['anchor'] or ''})"

    text = markdown(path)
    if path.suffix == ".md" or (ROOT / path).is_dir():
        text = CODE_OR_LINK.sub(relink, text)
    staged.write_text(text, encoding="utf-8")
    return targets


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path, help="directory to create, for `mdbook build OUT`")
    out: Path = parser.parse_args().out

    listed: list[Path] = []

    def from_root(match: re.Match[str]) -> str:
        listed.append(target_of(CONTENTS, match[1]))
        return f"]({listed[-1]})"

    contents = re.sub(r"\]\(([^)]+)\)", from_root, read(CONTENTS))
    pages = {page.relative_to(ROOT) for page in (ROOT / "docs").rglob("*.md")}
    if unlisted := sorted(pages - {CONTENTS, *listed}):
        sys.exit(f"error: {CONTENTS} does not list {', '.join(map(str, unlisted))}")

    out.mkdir(parents=True)
    for name in ("book.toml", "site.css"):
        shutil.copyfile(HERE / name, out / name)
    staged: set[Path] = set()
    waiting = list(listed)
    while waiting:
        path = waiting.pop()
        if path not in staged:
            staged.add(path)
            waiting += stage(path, out / "src")

    # mdBook renders only the pages in its table of contents.
    linked = sorted(path for path in staged - set(listed) if not is_download(path))
    contents += "- [Linked files]()\n"
    contents += "".join(f"  - [{path}]({location(path)})\n" for path in linked)
    (out / "src/SUMMARY.md").write_text(contents, encoding="utf-8")


if __name__ == "__main__":
    main()
