#!/usr/bin/env python3
"""Check a built site: every local link, image and anchor exists, and so does the search index.

Links to other hosts are not followed.
"""

import argparse
import sys
from collections.abc import Iterator
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit


class Page(HTMLParser):
    """The links and anchors of one HTML file."""

    def __init__(self, path: Path) -> None:
        super().__init__()
        self.links: set[str] = set()
        self.anchors: set[str] = set()
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if value and name == "id":
                self.anchors.add(value)
            elif value and name in ("href", "src") and tag != "base":
                self.links.add(value)


def problems(site: Path, pages: dict[Path, Page]) -> Iterator[str]:
    if not any("docs/spec/" in index.read_text("utf-8") for index in site.glob("searchindex*.js")):
        yield "the search index is missing or incomplete"
    for path, page in pages.items():
        for link in sorted(page.links):
            url = urlsplit(link)
            if url.scheme or url.netloc:
                continue
            target = (path.parent / unquote(url.path)).resolve() if url.path else path
            anchors = pages[target].anchors if target in pages else set()
            if not (target.is_relative_to(site) and target.is_file()):
                yield f"{path.relative_to(site)}: broken link {link}"
            elif url.fragment and unquote(url.fragment) not in anchors:
                yield f"{path.relative_to(site)}: broken anchor {link}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("site", type=Path, help="mdBook's output directory")
    site: Path = parser.parse_args().site.resolve()
    pages = {path: Page(path) for path in sorted(site.rglob("*.html"))}
    if found := list(problems(site, pages)):
        sys.exit("\n".join(f"error: {problem}" for problem in found))
    print(f"{len(pages)} pages have no broken links")


if __name__ == "__main__":
    main()
