"""Measures each miner's accuracy on held-out nouns, without a node or the validator's scorer."""

import argparse
import json
from collections.abc import Callable
from pathlib import Path
from random import Random

import miner_first
import miner_keywords
import miner_minilm
import tomllib
from task import Question
from validator import load_nouns


def held_out_questions(candidates: int) -> list[tuple[Question, str]]:
    """Returns one question and its correct term for each noun that validators never draw."""
    nouns = load_nouns("held-out")
    rng = Random(0)
    questions = []
    for term, definition in nouns:
        others = [other for other, _ in nouns if other != term]
        terms = [term, *rng.sample(others, candidates - 1)]
        rng.shuffle(terms)
        questions.append((Question(definition, terms), term))
    return questions


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--json", action="store_true", help="print JSON: accuracy by miner")
    args = parser.parse_args()
    testnet = tomllib.loads(Path(__file__).with_name("testnet.toml").read_text(encoding="utf-8"))
    questions = held_out_questions(testnet["manifest"]["task"]["params"]["candidates"])
    miners: dict[str, Callable[[Question], int]] = {
        "minilm": miner_minilm.Encoder().best_match,
        "keywords": miner_keywords.answer,
        "first": miner_first.answer,
    }
    accuracy = {}
    for name, answer in miners.items():
        correct = sum(q.candidates[answer(q)] == term for q, term in questions)
        accuracy[name] = correct / len(questions)
        if not args.json:
            print(f"{name:<10} {accuracy[name]:6.1%}  {correct} of {len(questions)}")
    if args.json:
        print(json.dumps(accuracy))


if __name__ == "__main__":
    main()
