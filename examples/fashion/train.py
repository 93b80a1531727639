"""Trains the entries with numpy, and writes them to entries/ as ONNX models."""

import argparse
import os
from pathlib import Path
from typing import Any, Protocol

# With such small matrices, more threads only wait for each other on a busy machine.
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")

import numpy as np
import onnx
from numpy.lib.stride_tricks import sliding_window_view
from numpy.typing import NDArray
from onnx import helper, numpy_helper
from prepare import PROJECT, PUBLIC_PICTURES, SOURCE_HELP, Bytes, read_part

CLASSES = 10
BATCH = 64
RATE = 0.05
MOMENTUM = 0.9
KERNEL = 5

Array = NDArray[Any]
# An ONNX operator, its constant inputs, and its attributes.
Operation = tuple[str, list[Array], dict[str, Any]]

rng = np.random.default_rng(0)


class Layer(Protocol):
    def forward(self, batch: Array) -> Array: ...

    def learn(self, gradient: Array, rate: float) -> Array:
        """Takes one step for the last batch, and returns the gradient of that input."""

    def export(self) -> list[Operation]: ...


class Dense:
    def __init__(self, inputs: int, outputs: int, gain: float = 1) -> None:
        self.weights = rng.normal(0, gain / inputs**0.5, (inputs, outputs)).astype(np.float32)
        self.bias = np.zeros(outputs, np.float32)
        self.velocity = np.zeros_like(self.weights)

    def forward(self, batch: Array) -> Array:
        self.rows = batch.reshape(-1, len(self.weights))
        return np.asarray(self.rows @ self.weights + self.bias)

    def learn(self, gradient: Array, rate: float) -> Array:
        earlier: Array = gradient @ self.weights.T
        self.velocity = MOMENTUM * self.velocity + self.rows.T @ gradient
        self.weights -= rate * self.velocity
        self.bias -= rate * gradient.sum(axis=0)
        return earlier

    def export(self) -> list[Operation]:
        return [("Flatten", [], {}), ("Gemm", [self.weights, self.bias], {})]


class Relu:
    def forward(self, batch: Array) -> Array:
        self.active = batch > 0
        return batch * self.active

    def learn(self, gradient: Array, rate: float) -> Array:
        return gradient.reshape(self.active.shape) * self.active

    def export(self) -> list[Operation]:
        return [("Relu", [], {})]


class Convolution:
    """A dense layer on every second patch of a picture, 12 by 12 in all. It must come first."""

    def __init__(self, channels: int) -> None:
        self.dense = Dense(KERNEL**2, channels)

    def forward(self, batch: Array) -> Array:
        return self.dense.forward(sliding_window_view(batch, (1, KERNEL, KERNEL))[:, ::2, ::2])

    def learn(self, gradient: Array, rate: float) -> Array:
        return self.dense.learn(gradient, rate)

    def export(self) -> list[Operation]:
        kernels = self.dense.weights.T.reshape(-1, 1, KERNEL, KERNEL)
        return [
            ("Conv", [kernels, self.dense.bias], {"strides": [2, 2]}),
            ("Transpose", [], {"perm": [0, 2, 3, 1]}),
        ]


def logits(model: list[Layer], images: Bytes) -> Array:
    batch: Array = images.astype(np.float32) / 255
    for layer in model:
        batch = layer.forward(batch)
    return batch


def fit(model: list[Layer], images: Bytes, labels: Bytes, passes: int) -> None:
    """Minimises the cross-entropy, at a rate that falls to zero."""
    order = rng.permutation(passes * len(labels)) % len(labels)
    for start in range(0, len(order), BATCH):
        chosen = order[start : start + BATCH]
        output = logits(model, images[chosen])
        gradient = np.exp(output - output.max(axis=1, keepdims=True))
        gradient /= gradient.sum(axis=1, keepdims=True)
        gradient[np.arange(len(chosen)), labels[chosen]] -= 1
        for layer in reversed(model):
            gradient = layer.learn(gradient, RATE / BATCH * (1 - start / len(order)))


def save(model: list[Layer], path: Path) -> None:
    graph = helper.make_graph([], path.stem, [], [])
    last = "image"
    graph.input.append(helper.make_tensor_value_info(last, onnx.TensorProto.FLOAT, [1, 1, 28, 28]))
    for layer in model:
        for operator, constants, attributes in layer.export():
            output = f"{operator}{len(graph.node)}"
            names = [f"{output}.{index}" for index in range(len(constants))]
            graph.initializer.extend(map(numpy_helper.from_array, constants, names))
            graph.node.append(helper.make_node(operator, [last, *names], [output], **attributes))
            last = output
    graph.output.append(helper.make_tensor_value_info(last, onnx.TensorProto.FLOAT, [1, CLASSES]))

    # By default, onnx writes its newest format, which the pinned runtime may not read.
    operators = [helper.make_opsetid("", 17)]
    onnx.save(helper.make_model(graph, ir_version=8, opset_imports=operators), path)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("source", type=Path, help=SOURCE_HELP)
    images, labels = read_part(parser.parse_args().source, "train")
    network: list[Layer] = [Convolution(32), Relu(), Dense(12 * 12 * 32, 64), Relu()]
    entries: list[tuple[str, list[Layer], int]] = [
        ("useless", [Dense(28 * 28, CLASSES, gain=0)], 0),
        ("linear", [Dense(28 * 28, CLASSES)], 1),
        ("convolutional", [*network, Dense(64, CLASSES)], 8),
    ]

    (PROJECT / "entries").mkdir(exist_ok=True)
    for name, model, passes in entries:
        fit(model, images[PUBLIC_PICTURES:], labels[PUBLIC_PICTURES:], passes)
        save(model, PROJECT / f"entries/{name}.onnx")
        answers = logits(model, images[:PUBLIC_PICTURES]).argmax(axis=1)
        accuracy = np.mean(answers == labels[:PUBLIC_PICTURES])
        print(f"entries/{name}.onnx: {accuracy:.1%} correct on the stand-in", flush=True)


if __name__ == "__main__":
    main()
