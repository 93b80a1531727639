"""The project template and the miner that uses no SDK."""

import runpy
import statistics
from pipes import DEEP_JSON, REPOSITORY

TEMPLATE = REPOSITORY / "node/template/task"


def test_the_plain_example_miner_survives_bad_input(launch):
    worker = launch(REPOSITORY / "examples/python/miner.py")
    worker.hello(task="digits")
    for bad in (None, "text", {}, {"pixels": [1]}, {"pixels": ["a"] * 64}):
        assert worker.forward(bad)["error"]["code"] == -32602
    for raw in (DEEP_JSON, "9" * 10_000):
        assert worker.forward("RAW", raw=raw)["error"]["code"] == -32602
    assert worker.output({"pixels": [0, 0, 0, 16, 16, 0, 0, 0] * 8}) == {"label": 1}


def test_the_template_miners_differ_in_strength(launch):
    validator = launch(TEMPLATE / "validator.py")
    validator.hello(role="validator", params={"noise": 10})
    miners = [launch(TEMPLATE / "miner.py", WINDOW=window) for window in ("32", "6", "2")]
    for miner in miners:
        miner.hello()
    scores = [
        validator.score([miner.output(task["input"]) for miner in miners], **task)["result"]
        for task in validator.tasks(64)["result"]["tasks"]
    ]
    strong, medium, weak = (statistics.mean(s["scores"][i] for s in scores) for i in range(3))
    assert strong - 0.1 > medium > weak + 0.1


def test_importing_the_template_does_not_serve():
    assert runpy.run_path(str(TEMPLATE / "miner.py"))["forecast"](list(range(32))) == 32
    assert runpy.run_path(str(TEMPLATE / "validator.py"))["score"](5.0, 5).value == 1


def test_the_template_stays_short():
    for name, limit in (("miner.py", 10), ("validator.py", 25)):
        lines = [line.strip() for line in (TEMPLATE / name).read_text().splitlines()]
        assert len([line for line in lines if line and not line.startswith("#")]) <= limit
