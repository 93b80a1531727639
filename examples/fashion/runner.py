"""Loads an entry in the sandbox: an ONNX file, or a directory with model.onnx."""

from collections.abc import Callable
from pathlib import Path

import numpy as np
import onnxruntime
from numpy.typing import NDArray

import ganglion_sdk


@ganglion_sdk.runner
def load(path: Path) -> Callable[[NDArray[np.uint8]], int]:
    options = onnxruntime.SessionOptions()
    # By default it starts one thread per core of the machine, which the sandbox may not allow.
    options.intra_op_num_threads = 1
    model = path / "model.onnx" if path.is_dir() else path
    session = onnxruntime.InferenceSession(model, options, providers=["CPUExecutionProvider"])
    name = session.get_inputs()[0].name

    def classify(image: NDArray[np.uint8]) -> int:
        batch = image.reshape(1, 1, 28, 28).astype(np.float32) / 255
        return int(np.argmax(session.run(None, {name: batch})[0]))

    return classify


if __name__ == "__main__":
    ganglion_sdk.serve(packed_arrays=True)
