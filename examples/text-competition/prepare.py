"""Downloads MiniLM and writes the three submissions to models/, unless they exist."""

import shutil
import sys
from collections.abc import Callable
from pathlib import Path

import numpy as np
import onnx
from huggingface_hub import hf_hub_download
from onnx import TensorProto, helper, numpy_helper

MODEL = "Xenova/all-MiniLM-L6-v2"
MODELS = Path(__file__).resolve().with_name("models")
WORD_VECTORS = "embeddings.word_embeddings.weight"
WORD_DIMENSIONS = 8
NOISE = 0.001


def minilm() -> onnx.ModelProto:
    return onnx.load(hf_hub_download(MODEL, "onnx/model.onnx"))


def words() -> onnx.ModelProto:
    """Returns a weak model: the first few dimensions of MiniLM's word vectors, with no layers."""
    source = minilm()
    table = next(tensor for tensor in source.graph.initializer if tensor.name == WORD_VECTORS)
    shape = ["texts", "tokens"]
    graph = helper.make_graph(
        [helper.make_node("Gather", ["table", "input_ids"], ["vectors"])],
        "words",
        [helper.make_tensor_value_info("input_ids", TensorProto.INT64, shape)],
        [helper.make_tensor_value_info("vectors", TensorProto.FLOAT, [*shape, WORD_DIMENSIONS])],
        [numpy_helper.from_array(numpy_helper.to_array(table)[:, :WORD_DIMENSIONS], "table")],
    )
    return helper.make_model(graph, ir_version=source.ir_version, opset_imports=source.opset_import)


def altered() -> onnx.ModelProto:
    """Returns a disguised copy: MiniLM with a little noise on every weight."""
    model, rng = minilm(), np.random.default_rng(0)
    for tensor in model.graph.initializer:
        if tensor.data_type == TensorProto.FLOAT:
            weights = numpy_helper.to_array(tensor)
            noisy = weights * rng.normal(1, NOISE, weights.shape)
            tensor.CopyFrom(numpy_helper.from_array(noisy.astype(np.float32), tensor.name))
    return model


def write(name: str, build: Callable[[], onnx.ModelProto]) -> None:
    target, partial = MODELS / name, MODELS / f"{name}.partial"
    if target.is_dir():
        return
    print(f"Setup: write {target}", file=sys.stderr)
    partial.mkdir(parents=True, exist_ok=True)
    onnx.save(build(), partial / "model.onnx")
    shutil.copyfile(hf_hub_download(MODEL, "tokenizer.json"), partial / "tokenizer.json")
    partial.rename(target)


if __name__ == "__main__":
    write("minilm", minilm)
    write("words", words)
    write("altered", altered)
