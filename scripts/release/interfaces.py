"""Lists of what a release offers: flags, settings, metrics and the HTTP API."""

import re
from collections.abc import Callable
from typing import Any

# Schema keywords that a client depends on. Descriptions may change, and limits may be raised.
KEYWORDS = {"type", "format", "enum", "$ref", "required", "name", "in", "operationId"}
NESTING = {"items", "oneOf", "allOf", "anyOf", "additionalProperties", "schema", "parameters"}
NESTING |= {"requestBody"}
MAPS = {"properties", "responses", "content"}


def flags(reference: str, run: Callable[[str], str]) -> dict[str, str]:
    """For each command, its flags, environment variables and possible values."""
    found = {}
    for command in re.findall(r"^## ganglion ?(.*)$", reference, re.MULTILINE):
        text = run(f"{command} --help")
        names = re.findall(r"^ {2,6}(?:(-\w), )?(--[\w-]+)", text, re.MULTILINE)
        words = [name for pair in names for name in pair if name]
        words += re.findall(r"\[env:\s+(\w+)", text)
        for choices in re.findall(r"\[possible\s+values:([^]]+)]", text):
            words += choices.replace(",", " ").split()
        # Values that have a description are listed one per line.
        words += re.findall(r"^ {10}- ([\w-]+):", text, re.MULTILINE)
        found[command] = " ".join(dict.fromkeys(words))
    return found


def settings(reference: str) -> dict[str, str]:
    """The environment variable of each setting."""
    pattern = r"^## (\w+)$.*?^\| environment \| `(\w+)`"
    return dict(re.findall(pattern, reference, re.MULTILINE | re.DOTALL))


def metrics(page: str) -> dict[str, Any]:
    """Kind, labels and label values of each metric in docs/METRICS.md."""
    found = {}
    row = r"^\| `(ganglion_\w+)(?:\{(.*?)})?` \| (\w+) \| .*? \| (.*?) \| (.*)$"
    for name, labels, kind, since, meaning in re.findall(row, page, re.MULTILINE):
        values = {}
        for label in re.findall(r"\w+", labels):
            listed = re.search(rf"`{label}`: ((?:`[^`]+`, )*`[^`]+`)\.", meaning)
            values[label] = re.findall(r"`([^`]+)`", listed[1]) if listed else []
        found[name] = {"kind": kind, "labels": values, "since": since}
    return found


def schema(node: Any) -> Any:
    if isinstance(node, list):
        return [schema(inner) for inner in node]
    if not isinstance(node, dict):
        return node
    kept = {key: node[key] for key in node.keys() & KEYWORDS}
    kept |= {key: schema(node[key]) for key in node.keys() & NESTING}
    for key in node.keys() & MAPS:
        kept[key] = {name: schema(inner) for name, inner in node[key].items()}
    return kept


def openapi(document: dict[str, Any]) -> dict[str, Any]:
    """The routes and schemas of the API, without their text."""
    paths = {
        path: {method: schema(operation) for method, operation in methods.items()}
        for path, methods in document["paths"].items()
    }
    schemas = {name: schema(one) for name, one in document["components"]["schemas"].items()}
    return {"paths": paths, "components": {"schemas": schemas}}
