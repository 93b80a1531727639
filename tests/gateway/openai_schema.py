"""Validates values against OpenAI's OpenAPI document."""

import functools
import gzip
import json
import os

from jsonschema import Draft202012Validator
from jsonschema.exceptions import best_match

PATH = os.environ.get("GANGLION_OPENAI_SCHEMA", "")
# The document uses one schema for a legacy completion and its chunks, and so forbids the null
# finish_reason that OpenAI itself streams.
COMPLETION_CHUNK = "CompletionChunk"


def allow_null(node):
    """Rewrites OpenAPI 3.0's `nullable` marker, which JSON Schema would ignore."""
    if node.get("nullable") is not True:
        return node
    del node["nullable"]
    return {"anyOf": [node, {"type": "null"}]}


@functools.cache
def schemas():
    with (gzip.open if PATH.endswith(".gz") else open)(PATH, "rb") as file:
        found = json.load(file, object_hook=allow_null)["components"]["schemas"]
    chunk = found[COMPLETION_CHUNK] = json.loads(json.dumps(found["CreateCompletionResponse"]))
    choice = chunk["properties"]["choices"]["items"]["properties"]
    choice["finish_reason"] = {"anyOf": [choice["finish_reason"], {"type": "null"}]}
    return found


@functools.cache
def validator(name):
    root = {"$ref": f"#/components/schemas/{name}", "components": {"schemas": schemas()}}
    return Draft202012Validator(root)


@functools.cache
def event_schemas():
    names = [ref["$ref"].split("/")[-1] for ref in schemas()["ResponseStreamEvent"]["anyOf"]]
    return {schemas()[name]["properties"]["type"]["enum"][0]: name for name in names}


def validate(name, value):
    """Does nothing without the document; test_schema.py is then skipped, which shows that."""
    if not PATH:
        return
    if name == "ResponseStreamEvent":
        # One alternative gives a better message than all of them.
        name = event_schemas().get(value["type"], name)
    if error := best_match(validator(name).iter_errors(value)):
        problem = f"invalid {name} at {error.json_path}: {error.message[:500]}"
        raise AssertionError(f"{problem}\n{json.dumps(value)[:3000]}")
