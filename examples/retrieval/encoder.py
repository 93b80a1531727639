"""Turns texts into embeddings with a model folder. The runner and train.py share this code."""

from pathlib import Path

import numpy as np
import onnxruntime
from numpy.typing import NDArray
from tokenizers import Padding, Tokenizer, Truncation, set_max_threads

MAX_TOKENS = 64
BATCH = 32
# The Hugging Face Hub has the first layout, and most export tools write the second.
MODEL_FILES = ("onnx/model.onnx", "model.onnx")
TOKENIZER_FILE = "tokenizer.json"

Matrix = NDArray[np.float32]


def find_model(folder: Path) -> Path:
    """Returns the ONNX file of a model folder, or says what the folder lacks."""
    models = [folder / name for name in MODEL_FILES if (folder / name).is_file()]
    if not models or not (folder / TOKENIZER_FILE).is_file():
        raise FileNotFoundError(
            f"an entry must be a folder with {TOKENIZER_FILE} and {' or '.join(MODEL_FILES)}"
        )
    return models[0]


def lengths(vectors: Matrix) -> Matrix:
    """Returns a column with the length of each row, which is never zero."""
    return np.asarray(np.linalg.norm(vectors, axis=1, keepdims=True).clip(min=1e-12), np.float32)


class Encoder:
    def __init__(self, folder: Path, threads: int = 1) -> None:
        # Both libraries would start a thread for each core, which the sandbox may not allow.
        set_max_threads(threads)
        options = onnxruntime.SessionOptions()
        options.intra_op_num_threads = threads
        self.session = onnxruntime.InferenceSession(
            find_model(folder), options, providers=["CPUExecutionProvider"]
        )

        tokenizer = Tokenizer.from_file(str(folder / TOKENIZER_FILE))
        tokenizer.padding = Padding()
        tokenizer.truncation = Truncation(MAX_TOKENS)
        self.tokenizer = tokenizer.compile()

    def embed(self, texts: list[str]) -> Matrix:
        """Returns a row for each text: the mean of its tokens' vectors, scaled to length 1."""
        # Texts of similar length share a batch, so that little time is spent on padding.
        order = np.argsort([len(text) for text in texts], kind="stable")
        batches = [order[start : start + BATCH] for start in range(0, len(texts), BATCH)]
        rows = np.concatenate([self.embed_batch([texts[i] for i in batch]) for batch in batches])
        return rows[np.argsort(order)]

    def embed_batch(self, texts: list[str]) -> Matrix:
        encodings = self.tokenizer.encode_batch(texts)
        ids = np.array([encoding.ids for encoding in encodings], np.int64)
        mask = np.array([encoding.attention_mask for encoding in encodings], np.int64)
        offered = {"input_ids": ids, "attention_mask": mask, "token_type_ids": np.zeros_like(ids)}

        inputs = {wanted.name: offered[wanted.name] for wanted in self.session.get_inputs()}
        tokens = self.session.run(None, inputs)[0]
        sums: Matrix = (tokens * mask[:, :, None].astype(np.float32)).sum(axis=1)
        return sums / lengths(sums)
