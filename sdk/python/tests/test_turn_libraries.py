"""Models that the worker has loaded and used, with pools of threads, work in its forks."""

import importlib.util
import sys

import pytest

MODELS = {
    "numpy": """
import numpy as np
weights = np.random.default_rng(0).random((256, 256))
def run(x): return float((np.full((64, 256), x) @ weights).mean()) / 256
def draw(): return np.random.random()
np.random.seed(0)
""",
    "onnxruntime": """
import numpy as np, onnxruntime
from onnx import TensorProto, helper, numpy_helper
weights = numpy_helper.from_array(np.random.default_rng(0).random((256, 256), "f"), "w")
x, y = ([helper.make_tensor_value_info(name, TensorProto.FLOAT, [64, 256])] for name in "xy")
graph = helper.make_graph([helper.make_node("MatMul", ["x", "w"], ["y"])], "g", x, y, [weights])
model = helper.make_model(graph, ir_version=8, opset_imports=[helper.make_opsetid("", 17)])
options = onnxruntime.SessionOptions()
options.intra_op_num_threads = 4
session = onnxruntime.InferenceSession(model.SerializeToString(), options)
def run(x): return float(session.run(None, {"x": np.full((64, 256), x, "f")})[0].mean()) / 256
def draw(): return np.random.random()
""",
    "torch": """
import torch
torch.set_num_threads(4)
torch.manual_seed(0)
weights = torch.rand(256, 256)
def run(x): return float((torch.full((64, 256), x) @ weights).mean()) / 256
def draw(): return float(torch.rand(1, dtype=torch.float64))
""",
}
SCORER = """
@g.make_task
def task(rng): return 0, run(1.0)
@g.score
def score(answer: float): return run(answer), str(draw())
"""


@pytest.mark.parametrize("library", MODELS)
def test_a_fork_scores_like_the_worker_and_draws_its_own_numbers(start, library):
    for name in ["onnx", library] if library == "onnxruntime" else [library]:
        if not importlib.util.find_spec(name):
            pytest.skip(f"needs {name}")
    worker = start(MODELS[library] + SCORER, role="validator")
    worker.keep()
    answers = [index / 4 for index in range(4)]
    expected = worker.score(answers)["result"]["scores"]

    draws = []
    for concurrency in (1, 1, 4):
        worker.tasks(1)
        items = worker.turn(answers, concurrency=concurrency, deadline_ms=60_000)
        items.sort(key=lambda item: item["answer"])
        assert [item["scores"][0] for item in items] == pytest.approx(expected, abs=1e-6)
        draws += [item["reasons"][0] for item in items]
    assert len(set(draws)) == len(draws)


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
def test_numpy_starts_no_threads_in_a_turn(start):
    source = SCORER.replace("draw()", "len(__import__('os').listdir('/proc/self/task'))")
    worker = start(MODELS["numpy"] + source, role="validator")
    worker.tasks(1)
    worker.keep()
    assert worker.turn([1])[0]["reasons"] == ["1"]
