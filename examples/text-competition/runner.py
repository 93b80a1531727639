"""Loads a submitted text encoder: a directory with model.onnx and tokenizer.json.

The model maps tokens to vectors. The answer is the candidate whose mean vector is closest to the
definition's.
"""

from collections.abc import Callable
from pathlib import Path
from typing import TypedDict

import numpy as np
import onnxruntime
from numpy.typing import NDArray
from tokenizers import Padding, Tokenizer, Truncation, set_max_threads

import ganglion_sdk

MAX_TOKENS = 64


class Question(TypedDict):
    definition: str
    candidates: list[str]


@ganglion_sdk.runner
def load(path: Path) -> Callable[[Question], int]:
    set_max_threads(1)
    settings = Tokenizer.from_file(str(path / "tokenizer.json"))
    settings.padding, settings.truncation = Padding(), Truncation(MAX_TOKENS)
    tokenizer = settings.compile()
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    session = onnxruntime.InferenceSession(path / "model.onnx", options)
    wanted = [input.name for input in session.get_inputs()]

    def embed(texts: list[str]) -> NDArray[np.float32]:
        encodings = tokenizer.encode_batch(texts)
        ids = np.array([encoding.ids for encoding in encodings], dtype=np.int64)
        mask = np.array([encoding.attention_mask for encoding in encodings], dtype=np.int64)
        inputs = {"input_ids": ids, "attention_mask": mask, "token_type_ids": np.zeros_like(ids)}
        vectors = session.run(None, {name: inputs[name] for name in wanted})[0]
        sums = (vectors * mask[:, :, None]).sum(axis=1)
        return np.asarray(sums / np.linalg.norm(sums, axis=1, keepdims=True), dtype=np.float32)

    def answer(question: Question) -> int:
        return int(np.argmax(embed(question["candidates"]) @ embed([question["definition"]])[0]))

    return answer


if __name__ == "__main__":
    ganglion_sdk.serve(task="definitions")
