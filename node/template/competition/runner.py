# The runner of __NAME__: loads one submission, which then answers the validator's tasks.
# It runs in a sandbox without a network. Submissions can read this file, but not validator.py.

from collections.abc import Callable
from pathlib import Path

import ganglion_sdk


# A submission is a Python file, or a folder with a main.py and the weights that it loads.
# To accept only weights, load them here from `path`, which is then the submitted folder:
#
#     model = onnxruntime.InferenceSession(path / "model.onnx")
#     return lambda series: float(model.run(None, {"series": [series]})[0].item())
#
# The type hints validate each task and answer. After an exception here, the submission scores 0.
@ganglion_sdk.runner
def load(path: Path) -> Callable[[list[float]], float]:
    forecast: Callable[[list[float]], float] = ganglion_sdk.import_submission(path).forecast
    return forecast


if __name__ == "__main__":
    ganglion_sdk.serve(packed_arrays=True)  # numpy arrays travel as bytes, not as digits
