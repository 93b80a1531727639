"""A runner loads one submission, and then answers tasks as a miner."""

import textwrap
from collections.abc import Callable
from pathlib import Path
from pipes import WorkerProcess

import pytest

RUNNER = """
import runpy
from collections.abc import Callable
from pathlib import Path

@g.runner
def load(path: Path) -> Callable[[bytes], int]:
    return runpy.run_path(str(path))["solve"]
"""
Script = Callable[..., Path]
Launch = Callable[..., WorkerProcess]
Run = Callable[[str], WorkerProcess]


@pytest.fixture
def run(tmp_path: Path, script: Script, launch: Launch) -> Run:
    """Starts the runner with a submitted program."""

    def run(program: str) -> WorkerProcess:
        path = tmp_path / "submission"
        path.write_text(textwrap.dedent(program))
        return launch(script(RUNNER), GANGLION_SUBMISSION=str(path))

    return run


def test_only_the_runners_hints_convert_and_check(run: Run) -> None:
    worker = run("def solve(ctx: 'Undefined') -> 'Undefined': return ctx[0] if ctx else 'none'")
    assert worker.hello()["result"]["tasks"] == ["demo"]
    assert worker.output("QQ==") == 65
    assert worker.forward(7)["error"]["code"] == -32602
    assert "output" in worker.forward("")["error"]["message"]
    assert worker.output("Qg==") == 66


def test_a_directory_is_loaded_once_after_setup(
    tmp_path: Path, script: Script, launch: Launch
) -> None:
    source = """
    @g.setup
    def offset(params): return params["offset"]

    @g.runner
    def load(path, ctx):
        factor = int((path / "factor").read_text())
        return lambda x: factor * x + ctx.state
    """
    (tmp_path / "factor").write_text("3")
    worker = launch(script(source), GANGLION_SUBMISSION=str(tmp_path))
    assert "result" in worker.hello(params={"offset": 1})
    (tmp_path / "factor").unlink()
    assert [worker.output(1), worker.output(2)] == [4, 7]


@pytest.mark.parametrize(
    ("program", "reason"),
    [
        ("raise ValueError('bad\\nweights')", "ValueError: bad"),
        ("def solve(:", "SyntaxError"),
        ("raise SystemExit(3)", "SystemExit"),
        ("", "KeyError: 'solve'"),
        ("solve = 1", "@runner load() must return a function, not int"),
    ],
)
def test_a_failure_to_load_refuses_hello_in_one_line(run: Run, program: str, reason: str) -> None:
    worker = run(program)
    message = worker.hello()["error"]["message"]
    assert reason in message
    assert "\n" not in message
    assert worker.forward("")["error"]["code"] == -32600


@pytest.mark.parametrize("variables", [{}, {"GANGLION_SUBMISSION": ""}])
def test_the_self_test_loads_nothing(
    script: Script, launch: Launch, variables: dict[str, str]
) -> None:
    worker = launch(script("@g.runner\ndef load(path): raise ValueError"), **variables)
    assert "result" in worker.hello()
    assert worker.call("health")["result"] == {"ok": True}
    assert "without a submission" in worker.forward(1)["error"]["message"]


def test_a_submissions_output_goes_to_the_log(run: Run) -> None:
    program = """
    import os
    print("loading", end="")

    def solve(data):
        os.write(1, b"solving")
        return len(data)
    """
    worker = run(program)
    assert "result" in worker.hello()
    assert worker.output("QQ==") == 1
    assert worker.finish() == 0
    assert "loading" in worker.log()
    assert "solving" in worker.log()


def test_a_runner_cannot_share_a_script_with_a_miner(script: Script, launch: Launch) -> None:
    worker = launch(script(RUNNER + "@g.miner\ndef answer(x): return x"))
    assert worker.finish() == 1
    assert "a @runner needs its own script" in worker.log()


ORDINARY = """
from __future__ import annotations
import dataclasses, multiprocessing, pathlib

@dataclasses.dataclass
class Box:
    value: int

def scale(box):
    import sibling
    return Box(box.value * sibling.FACTOR + int(pathlib.Path("offset").read_text()))

def solve(method):
    with multiprocessing.get_context(method).Pool(1) as pool:
        return pool.apply(scale, [Box(2)]).value

if __name__ == "__main__":
    raise SystemExit("the author's own test")
"""


@pytest.mark.parametrize("main", ["main.py", "__main__.py"])
def test_an_imported_submission_is_ordinary_python(
    tmp_path: Path, launch: Launch, main: str
) -> None:
    entry, runner = tmp_path / "entry", tmp_path / "runner.py"
    entry.mkdir()
    (entry / "__main__.py").write_text("import main")
    for name, text in {main: ORDINARY, "sibling.py": "FACTOR = 3", "offset": "1"}.items():
        (entry / name).write_text(text)
    runner.write_text(
        "import ganglion_sdk as g\n@g.runner\n"
        "def load(path): return g.import_submission(path).solve\n"
        "if __name__ == '__main__': g.serve()\n"
    )
    worker = launch(runner, GANGLION_SUBMISSION=str(entry), TMPDIR=str(tmp_path))
    assert "result" in worker.hello()
    assert [worker.output(method) for method in ("fork", "spawn")] == [7, 7]
