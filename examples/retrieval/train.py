"""Fine-tunes a model folder on data/train.tsv, and writes the result as a new entry.

The transformer stays frozen. The script trains a linear layer on top of it, so that each query lies
nearest to its own passage, and appends that layer to the ONNX graph. This needs no GPU.
"""

import argparse
import os
import shutil
from pathlib import Path

# With such small matrices, more threads only wait for each other on a busy machine.
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")

import numpy as np
import onnx
from datafiles import RESULTS, TRAINING, read_passages, read_rows
from encoder import MODEL_FILES, TOKENIZER_FILE, Encoder, Matrix, find_model, lengths
from numpy.typing import NDArray
from onnx import helper, numpy_helper

BATCH = 256
RATE = 0.1
MOMENTUM = 0.9
# Cosine similarities lie between -1 and 1, which is too narrow a range for a softmax.
SCALE = 20
# These queries are not trained on, so that they show whether the model learns or memorises.
VALIDATION_QUERIES = 1000
PROGRESS_QUERIES = 4000

# For each query, the index of its passage.
Labels = NDArray[np.int64]


def embed_queries(encoder: Encoder, texts: list[str]) -> Matrix:
    parts = []
    for start in range(0, len(texts), PROGRESS_QUERIES):
        print(f"Embedding the queries: {start} of {len(texts)} are done.", flush=True)
        parts.append(encoder.embed(texts[start : start + PROGRESS_QUERIES]))
    return np.concatenate(parts)


def project(vectors: Matrix, layer: Matrix) -> tuple[Matrix, Matrix]:
    """Applies the layer. Returns the rows scaled to length 1, and the lengths that they had."""
    projected = vectors @ layer
    length = lengths(projected)
    return projected / length, length


def mean_reciprocal_rank(layer: Matrix, queries: Matrix, passages: Matrix, labels: Labels) -> float:
    similarities = project(queries, layer)[0] @ project(passages, layer)[0].T
    right = similarities[np.arange(len(labels)), labels]
    ranks = (similarities >= right[:, None]).sum(axis=1)
    return float(np.mean((ranks <= RESULTS) / ranks))


def gradient(layer: Matrix, queries: Matrix, passages: Matrix, labels: Labels) -> Matrix:
    """Returns the gradient of the cross-entropy of each query's softmax over all passages."""
    query_units, query_lengths = project(queries, layer)
    passage_units, passage_lengths = project(passages, layer)

    errors = np.exp(SCALE * query_units @ passage_units.T)
    errors /= errors.sum(axis=1, keepdims=True)
    errors[np.arange(len(labels)), labels] -= 1
    errors *= SCALE / len(labels)

    total = np.zeros_like(layer)
    for vectors, units, length, upstream in (
        (queries, query_units, query_lengths, errors @ passage_units),
        (passages, passage_units, passage_lengths, errors.T @ query_units),
    ):
        # Scaling to length 1 cancels any change along the vector itself.
        along = units * (upstream * units).sum(axis=1, keepdims=True)
        total += vectors.T @ ((upstream - along) / length)
    return total


def train(queries: Matrix, passages: Matrix, labels: Labels, passes: int) -> Matrix:
    """Returns the trained layer. It starts as the identity, which leaves the model as it was."""
    rng = np.random.default_rng(0)
    layer = np.eye(queries.shape[1], dtype=np.float32)
    velocity = np.zeros_like(layer)
    validation = (queries[:VALIDATION_QUERIES], passages, labels[:VALIDATION_QUERIES])
    print(f"Before training, the validation MRR is {mean_reciprocal_rank(layer, *validation):.3f}.")

    for done in range(passes):
        rate = RATE * (1 - done / passes)
        order = rng.permutation(np.arange(VALIDATION_QUERIES, len(labels)))
        for start in range(0, len(order), BATCH):
            batch = order[start : start + BATCH]
            velocity *= MOMENTUM
            velocity += gradient(layer, queries[batch], passages, labels[batch])
            layer -= rate * velocity
        mrr = mean_reciprocal_rank(layer, *validation)
        print(f"After pass {done + 1} of {passes}, it is {mrr:.3f}.", flush=True)
    return layer


def save(source: Path, layer: Matrix, target: Path) -> None:
    """Appends the layer to every token's vector, which has the same effect on their mean."""
    model = onnx.load(find_model(source))
    output = model.graph.output[0]
    # Names derive from the old output's, so they stay unique if the result is trained again.
    weights = numpy_helper.from_array(layer, f"{output.name}.layer")
    tuned = f"{output.name}.tuned"
    model.graph.initializer.append(weights)
    model.graph.node.append(helper.make_node("MatMul", [output.name, weights.name], [tuned]))
    output.name = tuned

    (target / MODEL_FILES[0]).parent.mkdir(parents=True, exist_ok=True)
    onnx.save(model, target / MODEL_FILES[0])
    shutil.copyfile(source / TOKENIZER_FILE, target / TOKENIZER_FILE)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("source", type=Path, help="the model folder to start from")
    parser.add_argument("target", type=Path, help="the model folder to write")
    parser.add_argument("--passes", type=int, default=8, help="over the data (default: 8)")
    parser.add_argument("--threads", type=int, default=1, help="for embedding (default: 1)")
    args = parser.parse_args()
    if min(args.passes, args.threads) < 1:
        parser.error("--passes and --threads must be at least 1")
    if args.source.resolve() == args.target.resolve():
        parser.error("the target must be another folder than the source")
    try:
        encoder = Encoder(args.source, args.threads)
    except FileNotFoundError as error:
        parser.error(f"cannot load {args.source}: {error}. fetch_baseline.py writes one.")

    titles, texts = read_passages()
    rows = read_rows(TRAINING)
    labels = np.array([titles.index(title) for _, title in rows], np.int64)
    queries = embed_queries(encoder, [query for query, _ in rows])

    save(args.source, train(queries, encoder.embed(texts), labels, args.passes), args.target)
    print(f"Saved the fine-tuned model in {args.target}.")


if __name__ == "__main__":
    main()
