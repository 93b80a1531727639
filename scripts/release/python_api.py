#!/usr/bin/env python3
"""List the public names and signatures of the Python SDK, for sdk/python/tests/test_release.py.

Usage: python_api.py SDK_DIR OUT_FILE (see node/tests/fixtures/release/README.md).
"""

import dis
import importlib
import inspect
import json
import pkgutil
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, TypeVar

PACKAGE = "ganglion_sdk"
PROTOCOLS = {"__enter__", "__exit__", "__iter__", "__getitem__", "__len__", "__call__"}
Entry = dict[str, Any]


def is_ours(value: object) -> bool:
    return str(getattr(value, "__module__", "")).startswith(PACKAGE)


def parameters(function: Any) -> list[list[str]]:
    """Name and kind of each parameter, and its default if it has one."""
    found = []
    for one in inspect.signature(function).parameters.values():
        default = [] if one.default is one.empty else [repr(one.default)]
        found.append([one.name, one.kind.name, *default])
    return found


def describe(value: Any) -> Entry:
    if inspect.isclass(value):
        bases = [base.__name__ for base in value.__mro__[1:] if not base.__name__.startswith("_")]
        entry: Entry = {"kind": "class", "bases": bases}
        if inspect.isfunction(value.__init__):
            entry["parameters"] = parameters(value)
        return entry
    if inspect.isroutine(value):
        kind = "async function" if inspect.iscoroutinefunction(value) else "function"
        return {"kind": kind, "parameters": parameters(value)}
    return {"kind": "value"}


def members(cls: Any) -> Iterator[tuple[str, Entry]]:
    """Methods, properties, fields, and the attributes that `__init__` assigns."""
    for base in filter(is_ours, reversed(cls.__mro__)):
        fields = list(inspect.get_annotations(base))
        if inspect.isfunction(base.__init__):
            code = dis.get_instructions(base.__init__)
            fields += [one.argval for one in code if one.opname == "STORE_ATTR"]
        yield from ((name, {"kind": "value"}) for name in fields if not name.startswith("_"))
        for name in vars(base):
            if not name.startswith("_") or name in PROTOCOLS:
                yield name, describe(getattr(cls, name))


def names(module: Any, *, imported: bool) -> list[str]:
    """The public names that a module exports or defines, and optionally those that it imports."""
    if hasattr(module, "__all__"):
        return [*module.__all__, "__version__"]
    return [
        name
        for name, value in vars(module).items()
        if not name.startswith("_")
        and not isinstance(value, TypeVar)
        and (
            getattr(value, "__module__", None) == module.__name__
            or name.isupper()
            or (imported and is_ours(value))
        )
    ]


def surface(*, imported: bool = False) -> dict[str, Entry]:
    """Describes the SDK that `import` finds, by dotted name."""
    package = importlib.import_module(PACKAGE)
    public = [one.name for one in pkgutil.iter_modules(package.__path__) if one.name[0] != "_"]
    found = {}
    for module in [package, *(importlib.import_module(f"{PACKAGE}.{one}") for one in public)]:
        for name in names(module, imported=imported):
            path, value = f"{module.__name__}.{name}", getattr(module, name)
            found[path] = describe(value)
            if inspect.isclass(value):
                found |= {f"{path}.{member}": entry for member, entry in members(value)}
    return found


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.path.insert(0, sys.argv[1])
    lines = [f'"{name}": {json.dumps(entry)}' for name, entry in sorted(surface().items())]
    Path(sys.argv[2]).write_text("{\n" + ",\n".join(lines) + "\n}\n")


if __name__ == "__main__":
    main()
