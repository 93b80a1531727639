"""Rebuilds nouns.tsv from WordNet 3.0: python build_data.py /usr/share/wordnet"""

import argparse
import hashlib
from dataclasses import dataclass
from pathlib import Path

VALIDATOR_ROWS = 2000
HELD_OUT_ROWS = 1000


@dataclass(frozen=True)
class Synset:
    word: str
    hypernym: str | None
    definition: str


def records(path: Path) -> list[str]:
    """Returns the lines of a WordNet file without the indented licence header."""
    lines = path.read_text(encoding="ascii").splitlines()
    return [line for line in lines if not line.startswith(" ")]


def read_synsets(wordnet: Path) -> dict[str, Synset]:
    synsets = {}
    for line in records(wordnet / "data.noun"):
        head, gloss = line.split(" | ", 1)
        fields = head.split()
        synsets[fields[0]] = Synset(
            word=fields[4].replace("_", " "),
            hypernym=fields[fields.index("@") + 1] if "@" in fields else None,
            definition=gloss.split(";")[0].strip(),
        )
    return synsets


def read_terms(wordnet: Path) -> dict[str, str]:
    """Maps "word (hypernym)" to the definition of each attested noun's main sense."""
    synsets = read_synsets(wordnet)
    terms = {}
    for line in records(wordnet / "index.noun"):
        fields = line.split()
        senses = int(fields[2])
        attested = int(fields[-senses - 1]) > 0
        synset = synsets[fields[-senses]]
        usable = 4 <= len(synset.definition.split()) <= 20 and '"' not in synset.definition
        if attested and usable and synset.word == fields[0] and synset.hypernym:
            terms[f"{synset.word} ({synsets[synset.hypernym].word})"] = synset.definition
    return terms


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("wordnet", type=Path, help="directory with data.noun and index.noun")
    terms = read_terms(parser.parse_args().wordnet)
    shuffled = sorted(terms, key=lambda term: hashlib.sha256(term.encode()).digest())
    splits = ["validator"] * VALIDATOR_ROWS + ["held-out"] * HELD_OUT_ROWS
    rows = [
        f"{split}\t{term}\t{terms[term]}\n"
        for split, term in zip(splits, shuffled[: len(splits)], strict=True)
    ]
    table = "split\tterm\tdefinition\n" + "".join(rows)
    Path(__file__).with_name("nouns.tsv").write_text(table, encoding="utf-8")


if __name__ == "__main__":
    main()
