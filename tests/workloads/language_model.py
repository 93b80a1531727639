"""The runner of the scenario `real-models`: a language model predicts one token."""

import sys
from collections.abc import Callable
from pathlib import Path

import transformers

from ganglion_sdk import runner, serve


@runner
def load(path: Path) -> Callable[[str], str]:
    tokenizer = transformers.AutoTokenizer.from_pretrained(path)
    model = transformers.AutoModelForCausalLM.from_pretrained(path).float().requires_grad_(False)

    def complete(text: str) -> str:
        logits = model(**tokenizer(text, return_tensors="pt")).logits
        return str(tokenizer.decode(logits[0, -1].argmax()))

    complete("warm up")
    return complete


if __name__ == "__main__":
    serve(task=sys.argv[1])
