#!/usr/bin/env python3
"""Fail if a public Rust item is neither released nor listed in new_items.txt.

Items in a crate's `#[doc(hidden)] pub mod internal` are exempt. See "Compatibility" in
CONTRIBUTING.md. Exit code: 0 if the list is right, 1 if not, 2 if the source cannot be read.
"""

import argparse
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import tomllib
from rust_modules import Module, Name, Type, Workspace
from rust_tokens import Group, ScanError, Tokens, tokenize

LIST = "node/tests/it/release/new_items.txt"
RELEASED = "node/tests/fixtures/release/*/public_items.txt"
TEST_TOOLS = ("soak", "fuzz", "tests/dev", "tests/watchdog")
SUPPORTED, UNSUPPORTED = SECTIONS = ("[supported]", "[unsupported]")


@dataclass
class Item:
    """A public name. A member has one path for each path of its type, the preferred one first."""

    paths: list[str]
    is_hidden: bool


class Surface:
    """Collects what other crates can name."""

    def __init__(self, workspace: Workspace) -> None:
        self.workspace = workspace
        self.items: list[Item] = []
        self.types: dict[Type, list[tuple[bool, str]]] = {}
        # Re-exported modules come last, so that each module is listed once, under its own path.
        self.modules = [(module, name, False) for name, module in workspace.crates.items()]
        seen: set[tuple[Module, bool]] = set()
        while self.modules:
            module, path, is_hidden = self.modules.pop(0)
            if not {(module, False), (module, is_hidden)} & seen:
                seen.add((module, is_hidden))
                self.walk(module, path, is_hidden, (module,))
        for type_, found in self.types.items():
            found.sort(key=lambda one: (one[0], one[1].count("::"), one[1]))
            for member, is_hidden in type_.members.items():
                paths = [f"{path}::{member}" for _, path in found]
                self.items.append(Item(paths, is_hidden or found[0][0]))

    def walk(self, module: Module, prefix: str, hidden: bool, globs: tuple[Module, ...]) -> None:
        for one in module.names:
            if not one.is_public or one.name == "_" or is_internal(module, one):
                continue
            path, is_hidden, target = f"{prefix}::{one.name}", hidden or one.is_hidden, one.target
            if isinstance(target, list):
                target = self.workspace.resolve(module, target)
            if one.name == "*" and isinstance(target, Module):
                if target not in globs:
                    self.walk(target, prefix, is_hidden, (*globs, target))
                continue
            self.items.append(Item([path], is_hidden))
            if isinstance(target, Type):
                self.types.setdefault(target, []).append((is_hidden, path))
            elif isinstance(target, Module):
                place = 0 if target is one.target else len(self.modules)
                self.modules.insert(place, (target, path, is_hidden))


def is_internal(module: Module, one: Name) -> bool:
    is_module = isinstance(one.target, Module)
    return module.parent is None and one.name == "internal" and is_module and one.is_hidden


def protobuf_names(tokens: Tokens, prefix: str) -> Iterator[str]:
    """The messages, enums and fields from which the build generates Rust types."""
    for name, after, value in zip(tokens, tokens[1:], [*tokens[2:], ""], strict=False):
        if isinstance(after, Group) and after.bracket == "{":
            yield f"{prefix}::{name}"
            yield from protobuf_names(after.tokens, f"{prefix}::{name}")
        elif after == "=" and str(value).isdigit():
            yield f"{prefix}::{name}"


def scan(root: Path) -> list[Item]:
    libraries = {}
    for member in tomllib.loads((root / "Cargo.toml").read_text())["workspace"]["members"]:
        manifest = tomllib.loads((root / member / "Cargo.toml").read_text())
        path = root / member / manifest.get("lib", {}).get("path", "src/lib.rs")
        if member not in TEST_TOOLS and path.exists():
            libraries[manifest["package"]["name"].replace("-", "_")] = path
    found = Surface(Workspace(libraries)).items
    for schema in root.glob("docs/spec/proto/*.proto"):
        if schema.name == "history.proto":  # Its messages are in `internal::history`.
            continue
        names = protobuf_names(tokenize(schema.read_text()), "ganglion_types::proto")
        found += [Item([name], False) for name in names]
    return found


def read_list(path: Path) -> set[tuple[str, str]]:
    """The section and path in each line."""
    section, listed = SUPPORTED, set()
    for line in path.read_text().splitlines():
        entry = line.partition("#")[0].strip()
        if entry in SECTIONS:
            section = entry
        elif entry:
            listed.add((section, entry))
    return listed


def check(root: Path) -> bool:
    released = {entry for path in root.glob(RELEASED) for _, entry in read_list(path)}
    listed, needed = read_list(root / LIST), set()
    for item in scan(root):
        if released.isdisjoint(item.paths):
            lines = [(UNSUPPORTED if item.is_hidden else SUPPORTED, path) for path in item.paths]
            needed.add(next((line for line in lines if line in listed), lines[0]))
    for wrong, advice in (
        (needed - listed, "New public items. Make them private or `internal`, or add them to"),
        (listed - needed, "These lines name no new public item. Remove them from"),
    ):
        if wrong:
            print(f"# {advice} {LIST}:")
        for section in SECTIONS:
            if paths := sorted(path for part, path in wrong if part == section):
                print(section, *paths, "", sep="\n")
    return needed == listed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("root", nargs="?", type=Path, default=Path(__file__).resolve().parents[2])
    parser.add_argument("--record", type=Path, metavar="FILE", help="write a release's items")
    options = parser.parse_args()
    try:
        if options.record is None:
            return 0 if check(options.root) else 1
        paths = sorted({item.paths[0] for item in scan(options.root) if not item.is_hidden})
        title = "# Generated by scripts/release/public_items.py. Do not edit."
        options.record.write_text("\n".join([title, *paths, ""]))
    except (ScanError, OSError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
