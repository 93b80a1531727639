#!/usr/bin/env python3
"""Turn rustdoc's JSON into Rust code that compiles only while the public API is still there.

Usage: rust_api.py JSON_DIR OUT_DIR [EARLIER_OUT_DIR...]
(see node/tests/fixtures/release/README.md).

The code imports every public path, calls every function with its recorded argument and result
types, reads every field, matches every variant, and implements every trait. It never runs.
An array's length is part of its type, so it is checked too.
Checks that an earlier release already has are left out.
"""

import json
import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from rust_types import Crate, Json, Names, Renderer, UnnameableError, kind_of

NO_GENERICS: Json = {"params": [], "where_predicates": []}
# Unstable, or not something that a caller relies on.
IGNORED_TRAITS = {"StructuralPartialEq", "Freeze", "Unpin", "UnsafeUnpin", "Drop"}
IGNORED_TRAITS |= {"UnwindSafe", "RefUnwindSafe"}


def unnumbered(check: str) -> str:
    return re.sub(r"fn c\d+", "fn", check.strip(), count=1)


def checks_in(files: Iterable[Path]) -> set[str]:
    """The functions and imports in generated files."""
    return {unnumbered(one) for file in files for one in re.split(r"\n(?=\S)", file.read_text())}


class Writer:
    """Collects the checks of one crate."""

    def __init__(self, crate: Crate, names: Names) -> None:
        self.crate = crate
        self.names = names
        self.lines: list[str] = []
        self.skipped: list[str] = []

    def renderer(self, self_type: str = "Self") -> Renderer:
        return Renderer(self.crate, self.names, self_type)

    def check(self, generics: list[Json], arguments: str, body: str, self_type: str = "") -> None:
        parameters, bounds = self.renderer(self_type).generics(generics)
        prefix = "async " if ".await" in body else ""
        name = f"c{len(self.lines)}"
        self.lines.append(f"{prefix}fn {name}{parameters}({arguments}){bounds} {{ {body} }}")

    def imports(self) -> None:
        modules: dict[str, set[str]] = {}
        for paths in self.crate.public.values():
            for path in paths:
                module, _, name = path.rpartition("::")
                modules.setdefault(module, set()).add(f"{name} as _")
        for module, names in sorted(modules.items()):
            self.lines.append(f"use {module}::{{{', '.join(sorted(names))}}};")

    def function(self, path: str, function: Json, outer: Json, self_type: str) -> None:
        render = self.renderer(self_type)
        declared, passed = [], []
        for at, (_, type_) in enumerate(function["sig"]["inputs"]):
            try:
                declared.append(f"a{at}: {render.type(type_)}")
                passed.append(f"a{at}")
            except UnnameableError:
                if "impl_trait" in json.dumps(type_):
                    raise
                passed.append("any()")
        explicit = render.arguments_of(function["generics"], lifetimes=False)
        call = f"{path}{'::' if explicit else ''}{explicit}({', '.join(passed)})"
        if function["header"]["is_async"]:
            call += ".await"
        output = function["sig"]["output"]
        body = f"let _: {render.loose(output)} = {call};" if output else f"{call};"
        self.check([outer, function["generics"]], ", ".join(declared), body, self_type)

    def constant(self, path: str, type_: Json, outer: Json, self_type: str) -> None:
        text = self.renderer(self_type).loose(type_)
        self.check([outer], "", f"let _: &{text} = &{path};", self_type)

    def alias(self, path: str, inner: Json) -> None:
        """Signatures name only the alias, so they would accept an array of another length."""
        own = path + self.renderer().arguments_of(inner["generics"], lifetimes=True)
        text = self.renderer().loose(inner["type"])
        self.check([inner["generics"]], f"v: &{own}", f"let _: &{text} = v;")

    def fields(self, kind: Any, self_type: str) -> Iterator[tuple[str, str]]:
        """Names and types of the public fields of a struct or variant."""
        if isinstance(kind, str):
            return
        shape = next(iter(kind.values()))
        for field_id in shape["fields"] if isinstance(shape, dict) else shape:
            if field_id is not None:
                field = self.crate.item(field_id)
                name = "r#type" if field["name"] == "type" else field["name"]
                yield name, self.renderer(self_type).loose(field["inner"]["struct_field"])

    def data_type(self, path: str, inner: Json) -> None:
        generics = inner["generics"]
        own = path + self.renderer().arguments_of(generics, lifetimes=True)
        fields = self.fields(inner.get("kind", "unit"), own)
        body = [f"let _: &{type_} = &v.{name};" for name, type_ in fields]
        for variant in map(self.crate.item, inner.get("variants", [])):
            members = list(self.fields(variant["inner"]["variant"]["kind"], own))
            pattern = "".join(f"{name}: f{at}, " for at, (name, _) in enumerate(members))
            reads = "".join(f" let _: &{type_} = f{at};" for at, (_, type_) in enumerate(members))
            body.append(f"if let {path}::{variant['name']} {{ {pattern}.. }} = v {{{reads} }}")
        if body:
            self.check([generics], f"v: &{own}", "\n    ".join(body), own)
        impls = [self.crate.item(one)["inner"]["impl"] for one in inner["impls"]]
        for impl in impls:
            if impl["trait"] is None:
                self.members(impl["items"], impl["generics"], self.renderer().type(impl["for"]))
        if not generics["params"]:
            self.implemented(own, impls)

    def members(self, ids: list[int], generics: Json, self_type: str, trait: str = "") -> None:
        for member in map(self.crate.item, ids):
            path = f"<{self_type}{trait}>::{member['name']}"
            inner = member["inner"]
            try:
                if "function" in inner:
                    self.function(path, inner["function"], generics, self_type)
                elif "assoc_const" in inner:
                    self.constant(path, inner["assoc_const"]["type"], generics, self_type)
            except UnnameableError:
                self.skipped.append(path)

    def implemented(self, own: str, impls: list[Json]) -> None:
        traits = set()
        for impl in impls:
            if impl["trait"] is None or impl["is_negative"] or impl["generics"]["params"]:
                continue
            try:
                if self.renderer().type(impl["for"]) == own:
                    trait = self.renderer(own).path(impl["trait"])
                    traits.add(trait.replace("<&", "<&'static ").replace("'static '", "'"))
            except UnnameableError:
                continue
        kept = sorted(one for one in traits if one.rpartition("::")[2] not in IGNORED_TRAITS)
        if kept:
            self.lines.append(f"fn c{len(self.lines)}() where {own}: {' + '.join(kept)} {{}}")

    def trait(self, path: str, inner: Json) -> None:
        """Calls every method, and implements the trait with its required methods alone."""
        subject = {"params": [], "where_predicates": [], "extra": f"This: {path}"}
        self.members(inner["items"], subject, "This", f" as {path}")
        if any("function" not in self.crate.item(one)["inner"] for one in inner["items"]):
            return
        render, name = self.renderer(), f"Implements{len(self.lines)}"
        methods = []
        for member in map(self.crate.item, inner["items"]):
            function = member["inner"]["function"]
            if not function["has_body"]:
                head = render.signature(member["name"], function)
                body = "async { any() }" if "-> (impl std::future" in head else "any()"
                methods.append(f"    {head} {{ {body} }}\n")
        self.lines.append(f"#[derive(Clone, Debug)] struct {name};")
        for bound in inner["bounds"]:
            if render.bound(bound) == "std::error::Error":
                self.lines.append(f"error!({name});")
        self.lines.append(f"impl {path} for {name} {{\n{''.join(methods)}}}")

    def write(self, earlier: set[str]) -> str:
        self.imports()
        for path, item in self.crate.items():
            kind, inner = kind_of(item["inner"])
            try:
                if kind == "function":
                    self.function(path, inner, NO_GENERICS, "")
                elif kind in ("constant", "static"):
                    self.constant(path, inner["type"], NO_GENERICS, "")
                elif kind in ("struct", "enum"):
                    self.data_type(path, inner)
                elif kind == "type_alias":
                    self.alias(path, inner)
                elif kind == "trait":
                    self.trait(path, inner)
            except UnnameableError:
                self.skipped.append(path)
        head = "// Generated by scripts/release/rust_api.py. Do not edit.\n"
        head += "".join(f"// Needs a third-party type, not checked: {p}\n" for p in self.skipped)
        # A trait's implementation needs its own type, even if an earlier release has the same line.
        earlier = {one for one in earlier if not re.search(r"\bImplements\d", one)}
        self.lines = [line for line in self.lines if unnumbered(line) not in earlier]
        return head + "".join(f"{line}\n" for line in self.lines)


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    source, out, *others = map(Path, sys.argv[1:])
    earlier = checks_in(file for other in others for file in other.glob("*.rs"))
    names = Names(source)
    for full_name, crate in names.crates.items():
        name = full_name.partition("_")[2] or "node"
        writer = Writer(crate, names)
        (out / f"{name}.rs").write_text(writer.write(earlier))
        paths = sum(map(len, crate.public.values()))
        print(f"{name}: {paths} paths, {len(writer.lines)} checks, {len(writer.skipped)} skipped")


if __name__ == "__main__":
    main()
