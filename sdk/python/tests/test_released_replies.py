"""Without `packed_arrays` and a test set, workers reply as in release 0.5.0, byte for byte.

Only the features for turns are new.
"""

import json
import subprocess
import sys
from pathlib import Path
from pipes import REPOSITORY, SDK, SEED, environment
from typing import Any

import pytest

from tests.harness.processes import attempt, run

PAIR = {"$array": "yAE=", "dtype": "uint8", "shape": [2]}
VALUES = [PAIR, [PAIR], {"a": PAIR}, {"$array": 1}, [200, 1], {"a": [1]}, "yAF=", 'é"\n' * 3000]
HINTS = ["Any", "np.ndarray", "list[int] | bytes | dict[str, list]", "Model"]
COMMON = """
from typing import Any, Callable, Generator
import numpy as np, pydantic
class Model(pydantic.BaseModel):
    a: list[int]
EXTRA = [np.arange(2000, dtype="f4"), {np.int8(1): bytes(5000)}, Model(a=[1])]
"""
WORKERS = {
    "scorer": """
    @g.make_task
    def task(rng): return EXTRA, f"{rng.random()}\\n" * 500
    @g.score
    def score(answer: HINT, secret, input): return 1, repr([secret, input, answer])
    """,
    "runner": """
    @g.runner
    def load(path) -> Callable[[HINT], Any]: return lambda x: [x, repr(x), EXTRA]
    """,
    "environment": """
    @g.environment
    def play(rng) -> Generator[Any, HINT, Any]: return 1, repr((yield [rng.random(), EXTRA]))
    """,
}


@pytest.fixture(scope="module")
def released(tmp_path_factory: pytest.TempPathFactory) -> Path:
    root = tmp_path_factory.mktemp("released")
    archive = ("git", "archive", "-o", str(root / "sdk.tar"), "df9ba83b:sdk/python")
    if attempt(*archive, cwd=REPOSITORY).returncode:
        pytest.skip("needs the git history")
    run("tar", "xf", "sdk.tar", cwd=root)
    return root


@pytest.mark.parametrize("hint", HINTS)
@pytest.mark.parametrize("kind", WORKERS)
def test_replies_are_those_of_the_release(
    script: Any, released: Path, kind: str, hint: str
) -> None:
    role = "miner" if kind == "runner" else "validator"
    calls: list[tuple[str, dict[str, Any]]] = [
        ("hello", {"protocol": 1, "role": role, "task": "demo"}),
        ("make_task", {"seed": SEED, "round": 3, "n": 2}),
    ]
    for value in VALUES:
        calls += [
            ("score", {"input": PAIR, "secret": PAIR, "responses": [{"uid": 1, "output": value}]}),
            ("forward", {"input": value}),
            ("start_episode", {"secret": {"seed": SEED}}),
            ("step", {"action": value}),
        ]
    lines = [json.dumps({"id": n, "method": m, "params": p}) for n, (m, p) in enumerate(calls)]
    path = script(WORKERS[kind].replace("HINT", hint), before=COMMON)
    then, now = (
        subprocess.check_output(
            [sys.executable, path],
            input="\n".join(lines).encode(),
            env=environment(PYTHONPATH=str(sdk), GANGLION_SUBMISSION=str(path)),
        )
        for sdk in (released, SDK)
    )
    assert now.count(b'"result"') >= 2
    assert now.replace(b',"score_miner","cancel"]', b"]", 1) == then
