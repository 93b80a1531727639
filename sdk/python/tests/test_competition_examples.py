"""The competition template and examples, without a node."""

import base64
import statistics
from collections.abc import Callable
from pathlib import Path
from pipes import REPOSITORY, WorkerProcess

import numpy as np

TEMPLATE = REPOSITORY / "node/template"
ROUTING = REPOSITORY / "examples/routing"
Launch = Callable[..., WorkerProcess]


def weights(launch: Launch, task: str, scorer: Path, runner: Path, *files: Path) -> list[float]:
    """Returns each submission's squared mean score on the same tasks."""
    validator = launch(scorer)
    validator.hello(role="validator", task=task)
    runners = [launch(runner, GANGLION_SUBMISSION=str(file)) for file in files]
    for worker in runners:
        worker.hello(task=task)
    results = [
        validator.score([worker.output(drawn["input"]) for worker in runners], **drawn)["result"]
        for drawn in validator.tasks(64)["result"]["tasks"]
    ]
    return [statistics.mean(r["scores"][i] for r in results) ** 2 for i in range(len(files))]


def test_the_templates_better_submission_wins_clearly(launch: Launch) -> None:
    files = [TEMPLATE / f"competition/{name}.py" for name in ("runner", "baseline", "better")]
    baseline, better = weights(launch, "demo", TEMPLATE / "task/validator.py", *files)
    assert better > 1.5 * baseline > 0


def test_routing_rewards_a_better_search_but_not_an_altered_copy(launch: Launch) -> None:
    files = [ROUTING / f"submissions/{name}.py" for name in ("sweep", "two_opt", "altered")]
    workers = ROUTING / "validator.py", ROUTING / "runner.py"
    sweep, two_opt, altered = weights(launch, "routing", *workers, *files)
    assert two_opt > 1.5 * sweep > 0
    assert 0 < abs(altered / two_opt - 1) < 0.05


def test_routing_scores_only_tours_that_visit_each_city_once(launch: Launch) -> None:
    validator = launch(ROUTING / "validator.py")
    validator.hello(role="validator", task="routing")
    square = [[0, 0], [0, 10], [10, 10], [10, 0]]
    invalid = [[], [0, 1, 2], [0, 1, 1, 2], [0, 1, 2, -1], [0, 1, 2, 4], [0, 1, 2, 3, 0], "0123"]
    reply = validator.score([[0, 1, 2, 3], [0, 2, 1, 3], *invalid], secret=30, input=square)
    assert reply["result"]["scores"] == [30 / 40, 30 / 48] + [0] * len(invalid)


def test_fashion_draws_pictures_of_its_test_set_with_their_labels(
    launch: Launch, tmp_path: Path
) -> None:
    labels = np.arange(3, dtype=np.uint8)
    np.save(tmp_path / "labels.npy", labels)
    np.save(tmp_path / "images.npy", labels.repeat(28 * 28).reshape(-1, 28, 28))
    validator = launch(REPOSITORY / "examples/fashion/validator.py")
    validator.hello(role="validator", task="fashion", data=str(tmp_path))

    tasks = validator.tasks(32)["result"]["tasks"]
    assert {task["secret"] for task in tasks} == {0, 1, 2}
    for task in tasks:
        label = task["secret"]
        assert base64.b64decode(task["input"]["$array"]) == bytes([label]) * 28 * 28
        reply = validator.score([label, label + 1, [label], str(label)], **task)
        assert reply["result"]["scores"] == [1, 0, 0, 0]


def test_retrieval_scores_the_reciprocal_rank_within_ten_results(
    launch: Launch, tmp_path: Path
) -> None:
    (tmp_path / "queries.tsv").write_text("query\ttitle\nkayak: a narrow boat\tcraft\n")
    validator = launch(REPOSITORY / "examples/retrieval/validator.py")
    validator.hello(role="validator", task="retrieval", data=str(tmp_path))

    (task,) = validator.tasks(1)["result"]["tasks"]
    assert task["input"] == "kayak: a narrow boat"
    ranked = [["herb"] * wrong + ["craft"] for wrong in (0, 1, 9, 10)]
    reply = validator.score([*ranked, ["craft"] * 10, [], "craft"], **task)
    assert reply["result"]["scores"] == [1, 0.5, 0.1, 0, 1, 0, 0]
