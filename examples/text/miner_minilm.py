"""Picks the candidate whose sentence embedding is closest to the definition's."""

import argparse

import numpy as np
import onnxruntime
from huggingface_hub import hf_hub_download
from numpy.typing import NDArray
from task import TASK, Question
from tokenizers import Padding, Tokenizer, Truncation, set_max_threads
from tqdm import tqdm

import ganglion_sdk

DEFAULT_MODEL = "Xenova/all-MiniLM-L6-v2"
MAX_TOKENS = 64


def download(model: str, file: str) -> str:
    # The default progress bar is hidden when stderr is a pipe, as it is under a node.
    return str(hf_hub_download(model, file, tqdm_class=tqdm))


class Encoder:
    def __init__(self, model: str = DEFAULT_MODEL, threads: int = 1) -> None:
        set_max_threads(threads)
        tokenizer = Tokenizer.from_file(download(model, "tokenizer.json"))
        tokenizer.padding = Padding()
        tokenizer.truncation = Truncation(MAX_TOKENS)
        self.tokenizer = tokenizer.compile()
        options = onnxruntime.SessionOptions()
        options.intra_op_num_threads = threads
        self.session = onnxruntime.InferenceSession(download(model, "onnx/model.onnx"), options)

    def embed(self, texts: list[str]) -> NDArray[np.float32]:
        """Returns one row per text: the mean of its token vectors, scaled to length 1."""
        encodings = self.tokenizer.encode_batch(texts)
        ids = np.array([encoding.ids for encoding in encodings], dtype=np.int64)
        mask = np.array([encoding.attention_mask for encoding in encodings], dtype=np.int64)
        inputs = {"input_ids": ids, "attention_mask": mask, "token_type_ids": np.zeros_like(ids)}
        sums = (self.session.run(None, inputs)[0] * mask[:, :, None]).sum(axis=1)
        return np.asarray(sums / np.linalg.norm(sums, axis=1, keepdims=True), dtype=np.float32)

    def best_match(self, question: Question) -> int:
        # Two calls, so that the short candidates are not padded to the definition's length.
        similarity = self.embed(question.candidates) @ self.embed([question.definition])[0]
        return int(np.argmax(similarity))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--model", default=DEFAULT_MODEL, help="BERT-style ONNX model on the Hub")
    parser.add_argument("--threads", type=int, default=1, help="inference threads (default: 1)")
    args = parser.parse_args()
    encoder = Encoder(args.model, args.threads)

    @ganglion_sdk.miner
    def answer(question: Question) -> int:
        return encoder.best_match(question)

    ganglion_sdk.serve(answer, task=TASK, name=args.model)


if __name__ == "__main__":
    main()
