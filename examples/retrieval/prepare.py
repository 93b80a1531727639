"""Makes the passages, the training data, the stand-in and a private test set from WordNet."""

import argparse
import json
import random
import sys
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

import numpy as np
import onnx
from datafiles import PASSAGES, PROJECT, QUERIES, TRAINING, Row, write_rows
from encoder import MODEL_FILES, TOKENIZER_FILE
from onnx import TensorProto, helper, numpy_helper

# A noun becomes a category once this many nouns below it have no narrower one.
CATEGORY_SIZE = 200
QUERY_WORDS = range(3, 21)
TRAINING_QUERIES = 16_000
PUBLIC_QUERIES = 8_000
QUERY_HEADER = ("query", "title")


@dataclass(frozen=True)
class Noun:
    word: str
    definition: str
    # The id of the more general noun, as "dog" is for "poodle". Proper names have none.
    parent: str | None


def read_nouns(file: Path) -> dict[str, Noun]:
    """Reads WordNet's data.noun, and returns its nouns by their ids."""
    nouns = {}
    for line in file.read_text(encoding="utf-8").splitlines():
        # The licence at the top of the file is indented.
        if line.startswith(" "):
            continue
        head, gloss = line.split(" | ", 1)
        fields = head.split()
        nouns[fields[0]] = Noun(
            word=fields[4].replace("_", " "),
            definition=gloss.split(";")[0].strip(),
            parent=fields[fields.index("@") + 1] if "@" in fields else None,
        )
    return nouns


def group(nouns: dict[str, Noun]) -> dict[Noun, list[Noun]]:
    """Returns each category with the nouns for which it is the nearest one."""
    children = defaultdict(list)
    for key, noun in nouns.items():
        children[noun.parent].append(key)
    categories: dict[Noun, list[Noun]] = {}

    def ungrouped(key: str) -> list[Noun]:
        noun = nouns[key]
        below = [found for child in children[key] for found in ungrouped(child)]
        # An answer names a category by its word, so no two may share one.
        if len(below) >= CATEGORY_SIZE and all(noun.word != it.word for it in categories):
            categories[noun] = below
            return []
        return [noun, *below]

    for root in children[None]:
        ungrouped(root)
    return categories


def make_queries(categories: dict[Noun, list[Noun]]) -> list[Row]:
    """Returns the queries in a random order. No two have the same word or definition."""
    members = [(noun, category) for category, nouns in categories.items() for noun in nouns]
    random.Random(0).shuffle(members)

    seen: set[str] = set()
    queries = []
    for noun, category in members:
        texts = {noun.word.lower(), noun.definition.lower()}
        if len(noun.definition.split()) in QUERY_WORDS and texts.isdisjoint(seen):
            seen.update(texts)
            queries.append((f"{noun.word}: {noun.definition}", category.word))
    return queries


def write_useless_entry(folder: Path) -> None:
    """Writes a model that gives all texts the same embedding, to test that it earns nothing."""
    graph = helper.make_graph(
        [helper.make_node("Gather", ["vectors", "input_ids"], ["tokens"])],
        "useless",
        [helper.make_tensor_value_info("input_ids", TensorProto.INT64, ["texts", "length"])],
        [helper.make_tensor_value_info("tokens", TensorProto.FLOAT, ["texts", "length", 1])],
        [numpy_helper.from_array(np.ones((1, 1), np.float32), "vectors")],
    )
    model = helper.make_model(graph, ir_version=8, opset_imports=[helper.make_opsetid("", 17)])
    (folder / MODEL_FILES[0]).parent.mkdir(parents=True, exist_ok=True)
    onnx.save(model, folder / MODEL_FILES[0])

    pieces = {
        "type": "WordPiece",
        "vocab": {"[UNK]": 0},
        "unk_token": "[UNK]",
        "continuing_subword_prefix": "##",
        "max_input_chars_per_word": 100,
    }
    (folder / TOKENIZER_FILE).write_text(json.dumps({"version": "1.0", "model": pieces}))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("source", type=Path, help="a directory with data.noun, at any depth")
    parser.add_argument("private", type=Path, help="the directory for the private set")
    args = parser.parse_args()
    if args.private.resolve().is_relative_to(PROJECT):
        parser.error("the private set must be outside the project")
    source = next(args.source.rglob("data.noun"), None)
    if source is None:
        sys.exit(f"error: {args.source} has no data.noun. NOTES.md says how to get it.")

    categories = group(read_nouns(source))
    passages = sorted((category.word, category.definition) for category in categories)
    write_rows(PASSAGES, ("title", "text"), passages)
    print(f"{PASSAGES}: {len(passages)} passages")

    queries = make_queries(categories)
    published = TRAINING_QUERIES + PUBLIC_QUERIES
    stand_in = queries[TRAINING_QUERIES:published]
    args.private.mkdir(0o700, parents=True, exist_ok=True)
    for file, rows in (
        (TRAINING, queries[:TRAINING_QUERIES]),
        (PROJECT / "public" / QUERIES, stand_in),
        (args.private / QUERIES, queries[published:]),
    ):
        write_rows(file, QUERY_HEADER, rows)
        print(f"{file}: {len(rows)} queries")

    write_useless_entry(PROJECT / "useless")


if __name__ == "__main__":
    main()
