"""The modules of Rust crates and the names in them, read from source without compiling."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from rust_tokens import (
    Group,
    ScanError,
    Tokens,
    expand,
    flat,
    inside,
    outside_generics,
    split,
    tokenize,
)

TYPES = ("struct", "enum", "union", "trait", "type")
VALUES = ("fn", "const", "static")


@dataclass
class Statement:
    """An item, field or variant. `tokens` begin after its attributes and visibility."""

    attributes: list[str]
    is_public: bool
    tokens: Tokens

    @property
    def is_hidden(self) -> bool:
        return "doc hidden" in self.attributes

    @property
    def is_test(self) -> bool:
        return any(f"{one} ".startswith(("cfg test ", "cfg all test ")) for one in self.attributes)

    @property
    def name(self) -> str:
        return str(self.tokens[2 if self.tokens[1] == "mut" else 1])


@dataclass(eq=False)
class Type:
    """Maps each public field, variant, method and constant to whether it is hidden."""

    members: dict[str, bool] = field(default_factory=dict)


@dataclass
class Name:
    """A name in a module, or `*`. The target is a path for `use`, and None for a value."""

    name: str
    target: "Module | Type | list[str] | None"
    is_public: bool = True
    is_hidden: bool = False


@dataclass(eq=False)
class Module:
    parent: "Module | None" = None
    names: list[Name] = field(default_factory=list)

    @property
    def root(self) -> "Module":
        return self.parent.root if self.parent else self


def is_group(token: str | Group, bracket: str) -> bool:
    return isinstance(token, Group) and token.bracket == bracket


def head(tokens: Tokens, at: int = 0) -> tuple[Statement, int]:
    """Reads attributes and visibility, and returns the index after them."""
    attributes = []
    while tokens[at : at + 1] == ["#"]:
        if tokens[at + 1] == "!":
            at += 1
        else:
            attributes.append(" ".join(flat(inside(tokens[at + 1]))))
        at += 2
    is_public = tokens[at : at + 1] == ["pub"]
    if is_public and inside(tokens[at + 1])[:1] in (["crate"], ["super"], ["self"], ["in"]):
        is_public, at = False, at + 2
    return Statement(attributes, is_public, []), at + is_public


def items(tokens: Tokens) -> Iterator[Statement]:
    """The items of a module, trait or `impl`, without qualifiers such as `async`."""
    at = 0
    while True:
        item, at = head(tokens, at)
        if at >= len(tokens):
            return
        while (
            tokens[at] in ("async", "unsafe", "extern")
            or str(tokens[at]).startswith('"')
            or (tokens[at] == "const" and tokens[at + 2] != ":")
        ):
            at += 1
        start, has_body = at, tokens[at] not in ("use", "const", "static", "type")
        while at < len(tokens) and tokens[at] != ";":
            at += 1
            if has_body and is_group(tokens[at - 1], "{"):
                break
        item.tokens = tokens[start:at]
        at += tokens[at : at + 1] == [";"]
        if item.tokens and not item.is_test:
            yield item


def imports(tokens: Tokens, prefix: list[str]) -> Iterator[tuple[str, list[str]]]:
    """Each name of a `use`, with its path. The path of `*` is that of its module."""
    for part in split(tokens, ","):
        path = prefix + [one for one in part if isinstance(one, str) and one != "::"]
        if isinstance(part[-1], Group):
            yield from imports(part[-1].tokens, path)
            continue
        alias = path[-1] if "as" in path or path[-1] == "*" else None
        path = path[:-2] if "as" in path else path
        path = path[:-1] if path[-1] in ("self", "*") and len(path) > 1 else path
        yield alias or path[-1], path


def fields(body: str | Group, *, all_public: bool) -> Iterator[tuple[str, bool]]:
    """The public fields or variants in brackets, and whether each is hidden."""
    for index, part in enumerate(split(outside_generics(inside(body)), ",")):
        one, at = head(part)
        if (one.is_public or all_public) and not one.is_test:
            name = str(part[at] if is_group(body, "{") else index)
            yield name, one.is_hidden
            if is_group(part[-1], "{") and len(part) == at + 2:
                for inner, is_hidden in fields(part[-1], all_public=True):
                    yield f"{name}::{inner}", is_hidden or one.is_hidden


class Workspace:
    """Crates by name. Reads the code of all features and targets, but no tests."""

    def __init__(self, libraries: dict[str, Path]) -> None:
        self.crates = {name: Module() for name in libraries}
        self._macros: list[tuple[Module, str, Tokens]] = []
        self._calls: list[tuple[Module, Statement, Path]] = []
        self._impls: list[tuple[Module, Statement]] = []
        for name, file in libraries.items():
            self._read_file(self.crates[name], file, file.parent)
        while self._calls:
            module, call, directory = self._calls.pop()
            self._read(module, self._expand(module, call), directory)
        for module, item in self._impls:
            header = split(outside_generics(item.tokens[1:-1]), "where")[0]
            path = [str(one) for one in header if one not in ("::", "dyn")]
            if "for" not in path and isinstance(target := self.resolve(module, path), Type):
                for one in self._members(module, inside(item.tokens[-1])):
                    if one.is_public:
                        target.members[one.name] = one.is_hidden or item.is_hidden

    def resolve(
        self, module: Module, path: list[str], pending: tuple[int, ...] = ()
    ) -> Module | Type | None:
        """The module or type that a path names; None for values and other projects' items."""
        found: Module | Type | None = module
        for index, segment in enumerate(path):
            if not isinstance(found, Module):
                return None
            special = {"crate": found.root, "self": found, "super": found.parent}
            found = special.get(segment) or self._find(found, segment, pending)
            if found is None and index == 0:
                found = self.crates.get(segment)
        return found

    def _find(self, module: Module, name: str, pending: tuple[int, ...]) -> Module | Type | None:
        """`pending` has the imports that are being followed, which may refer to each other."""
        for wanted, rest in ((name, []), ("*", [name])):
            for one in module.names:
                if one.name == wanted and id(one) not in pending:
                    target = one.target
                    if isinstance(target, list):
                        target = self.resolve(module, target + rest, (*pending, id(one)))
                    if target is not None:
                        return target
        return None

    def _read_file(self, module: Module, path: Path, directory: Path) -> None:
        try:
            tokens = tokenize(path.read_text(encoding="utf-8"))
        except (OSError, ScanError) as error:
            raise ScanError(f"cannot read {path}: {error}") from None
        self._read(module, tokens, directory)

    def _read(self, module: Module, tokens: Tokens, directory: Path) -> None:
        for item in items(tokens):
            kind, last, flags = item.tokens[0], item.tokens[-1], (item.is_public, item.is_hidden)
            if kind == "mod":
                module.names.append(Name(item.name, self._module(module, item, directory), *flags))
            elif kind in ("use", "crate"):
                module.names += [Name(*one, *flags) for one in imports(item.tokens[1:], [])]
            elif kind == "impl":
                self._impls.append((module, item))
            elif kind in TYPES:
                module.names.append(Name(item.name, self._type(module, item), *flags))
            elif kind in VALUES:
                module.names.append(Name(item.name, None, *flags))
            elif kind == "macro_rules":
                name = str(item.tokens[2])
                self._macros.append((module, name, inside(last)))
                if "macro_export" in item.attributes:
                    module.root.names.append(Name(f"{name}!", None, True, item.is_hidden))
            elif item.tokens[-2:-1] == ["!"]:
                self._calls.append((module, item, directory))
            else:
                raise ScanError(f"unknown item in {directory}: {' '.join(flat(item.tokens))[:80]}")

    def _module(self, parent: Module, item: Statement, directory: Path) -> Module:
        module, directory = Module(parent), directory / item.name
        if isinstance(body := item.tokens[-1], Group):
            self._read(module, body.tokens, directory)
        else:
            path = directory.with_suffix(".rs")
            self._read_file(module, path if path.exists() else directory / "mod.rs", directory)
        return module

    def _type(self, module: Module, item: Statement) -> Type | list[str]:
        """An alias gives the path of its type, whose members it exposes."""
        kind, body = item.tokens[0], item.tokens[-1]
        if kind == "type":
            value = split(split(outside_generics(item.tokens), "=")[1], "<")[0]
            return [str(one) for one in value if one != "::"]
        if kind == "trait":
            return Type({one.name: one.is_hidden for one in self._members(module, inside(body))})
        return Type(dict(fields(body, all_public=kind == "enum")))

    def _members(self, module: Module, tokens: Tokens) -> Iterator[Statement]:
        for item in items(tokens):
            if item.tokens[0] in (*VALUES, "type"):
                yield item
            else:
                yield from self._members(module, self._expand(module, item))

    def _expand(self, module: Module, call: Statement) -> Tokens:
        """Expands the nearest macro of that name. A foreign one is taken to repeat its items."""
        name, arguments = call.tokens[-3], inside(call.tokens[-1])
        found = [(home, rules) for home, known, rules in self._macros if known == name]
        if not found:
            return arguments if "pub" in arguments else []
        found.sort(key=lambda one: (one[0] is not module, one[0].root is not module.root))
        for _, rules in found:
            if (tokens := expand(rules, arguments)) is not None:
                return tokens
        raise ScanError(f"cannot expand {name}!({' '.join(flat(arguments))[:80]})")
