"""Each misbehaving submission must cost only its author, who must be told why."""

from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.sandbox.machine import LOSES_ONE_TASK, MACHINE, PASSES, ROUNDS, USERS, Case, Machine

Problems = dict[Case, Future[str | None]]

pytestmark = pytest.mark.needs("bwrap", "/usr/bin/python3")


def cases() -> Iterator[Case]:
    whole_project = ("--runner-path", ".")
    yield Case("loops", "timeout", "time limit of 5s", seconds=5)
    yield Case("behaves", PASSES)
    yield Case("behaves", PASSES, runner="python3 home/../runner.py")
    yield Case("counts_its_cores", PASSES, cores=1)
    yield Case("reads", PASSES, target="notes", flags=whole_project)
    # Without isolation these succeed, which shows that the sandbox is what stops them.
    for name, target, told, flags in (
        ("reads", "key", "No such file", whole_project),
        ("reads", "scorer", "No such file", ()),
        ("reads", "scorer", "Permission denied", whole_project),
        ("writes", "notes", "Read-only", whole_project),
        ("connects", "port", "refused", ()),
        ("connects", "abstract", "refused", ()),
        ("inherits", "open_key", "Bad file descriptor", ()),
        ("finds_the_node", "", "no trace", ()),
    ):
        yield Case(name, LOSES_ONE_TASK, told, target, flags=flags)
        yield Case(name, PASSES, "", target, flags=("--sandbox-command", "env"))
    yield Case("writes", LOSES_ONE_TASK, "Read-only")
    yield Case("serves_itself", PASSES)
    yield Case("stays_within_its_socket_buffers", PASSES)
    yield Case("opens_connections", "memory", "128 MiB")
    yield Case("opens_a_udp_socket", LOSES_ONE_TASK, "Permission denied")
    yield Case("behaves", PASSES, at_load=True, loads=1)
    for name in ("cannot_arrange_to_continue", "keeps_forking", "prints_each_round"):
        yield Case(name, PASSES, loads=1)
    yield Case("leaves_files_each_round", PASSES, loads=ROUNDS)
    yield Case("creates_a_namespace", LOSES_ONE_TASK, "no namespace")
    yield Case("leaves_a_daemon", PASSES, target="daemon")
    yield Case("forks", "processes", "12 processes")
    yield Case("starts_threads", "processes", "12 processes")
    yield Case("allocates", "memory", "128 MiB")
    yield Case("allocates", "memory", "128 MiB", at_load=True)
    yield Case("allocates_in_children", "memory", "128 MiB")
    yield Case("allocates_in_a_memfd", LOSES_ONE_TASK, "not implemented")
    yield Case("allocates_shared_pages", LOSES_ONE_TASK, "not permitted")
    yield Case("fills_its_disk", "scratch", "4.0 MiB")
    yield Case("creates_files", "scratch", "4.0 MiB")
    yield Case("prints", "output", "printed more than 16 MiB")
    yield Case("answers_too_much", LOSES_ONE_TASK, "the limit is 65536")
    yield Case("crashes", "crashed", "code 3 while answering; its last line: [2Jgiving up")
    yield Case("imitates_a_broken_machine", "load_failed", "bwrap", at_load=True)
    yield Case("behaves", MACHINE, "a_missing_library", runner="python3 broken.py")
    yield Case("behaves", MACHINE, "missing", runner="no-such-program")


@pytest.fixture(scope="module", params=USERS)
def problems(request: pytest.FixtureRequest, binary: Path) -> Iterator[Problems]:
    """Evaluates the selected cases, several at once, as with several validators on one machine."""
    calls = [item.callspec.params for item in request.session.items if hasattr(item, "callspec")]
    selected = [call["case"] for call in calls if call.get("problems") == request.param]
    with ExitStack() as stack:
        machine, pool = Machine(binary, stack), ThreadPoolExecutor(3)
        stack.callback(pool.shutdown, cancel_futures=True)
        yield {case: pool.submit(machine.problem, case, USERS[request.param]) for case in selected}


@pytest.mark.parametrize("case", list(cases()), ids=str)
def test_submission(problems: Problems, case: Case) -> None:
    problem = problems[case].result()
    assert problem is None, problem


@pytest.mark.parametrize(
    ("runner", "expected"), [("runner.py", "good: "), ("broken.py", "a_missing_library")]
)
def test_doctor(runner: str, expected: str, binary: Path, stack: ExitStack) -> None:
    assert expected in Machine(binary, stack).doctor(runner)
