"""Each miner's turn is scored in a fork of the worker."""

import json
import os
import resource
import signal
import sys
import textwrap
from pathlib import Path
from pipes import DEEP_JSON, REPOSITORY, SDK, SEED

import pytest

from projects import Author
from tests.harness.checks import wait_for

on_linux = pytest.mark.skipif(sys.platform != "linux", reason="macOS lacks the facility")

# An answer is code. Its variable `said` becomes the reason.
SCORER = """
import asyncio, ctypes, os, resource, signal, socket, subprocess, sys, threading, time

def wait_for(name):
    while not os.path.exists(name):
        time.sleep(0.005)

def touch(name): open(name, "w").close()

@g.make_task
def draw(rng):
    exec(ON_DRAW)
    return 0, 0

@g.score
def score(answer: str, secret, ctx):
    names = {**globals(), "secret": secret, "ctx": ctx, "value": 1, "said": None}
    exec(answer, names)
    return names["value"], None if names["said"] is None else str(names["said"])

ON_DRAW = ""
"""
HANG = "time.sleep(600)"
CANCELLED = -32800


@pytest.fixture
def scorer(start, tmp_path, monkeypatch):
    """Starts a validator in the test's directory, and has it keep the task 0."""
    monkeypatch.chdir(tmp_path)

    def scorer(source="", concurrency=1, **hello):
        serve = f"g.serve(concurrency={concurrency})"
        worker = start(SCORER + textwrap.dedent(source), serve, role="validator", **hello)
        assert worker.keep(secret=[1, 2])["result"] is None
        return worker

    return scorer


def scores(items):
    return [item["scores"][0] for item in items]


def said(worker, *answers, **params):
    items = worker.turn(answers, **params)
    assert not any("error" in item for item in items), items
    return [item["reasons"][0] for item in items]


def exists(pid):
    try:
        os.kill(int(pid), 0)
    except ProcessLookupError:
        return False
    return True


def test_items_are_the_results_of_score(launch):
    worker = launch(REPOSITORY / "node/template/task/validator.py")
    assert {"score_miner", "cancel"} <= {*worker.hello(role="validator")["result"]["features"]}
    worker.keep(secret=10)
    outputs = [10, 30.5, None, "text"]

    call = worker.begin_turn(outputs)

    assert worker.reply(call)["result"] == {}
    assert worker.chunks[call][0] == []
    for index, (item, output) in enumerate(zip(worker.items(call), outputs, strict=True)):
        shared = worker.call("score", secret=10, responses=[{"uid": 4, "output": output}])
        assert item == {"answer": index, **shared["result"]}
    assert worker.turn([]) == []


@pytest.mark.parametrize(
    "source",
    [
        "@g.score(shared=True)\ndef score(answer): return 1",
        "@g.score\ndef score(answer): return 1\n@g.weigh\ndef weigh(miners): pass",
        "import os\ndel os.fork\n@g.score\ndef score(answer): return 1",
    ],
)
def test_a_shared_scorer_takes_no_turns(start, source):
    worker = start(f"@g.make_task\ndef draw(rng): return 0, 0\n{source}", role="validator")
    assert not {"score_miner", "cancel"} & {*worker.info["features"]}
    assert worker.keep()["error"]["code"] == -32601
    assert worker.reply(worker.begin_turn([1]))["error"]["code"] == -32601
    assert worker.score([1])["result"] == {"scores": [1]}


def test_a_timed_worker_reports_the_seconds_of_each_response(scorer):
    answers = ["time.sleep(0.2)", None, "1 / 0"]
    slow, missing, failed = scorer(timed=True).score(answers)["result"]["seconds"]
    assert slow >= 0.2 and 0 <= missing < slow and failed > 0
    assert "seconds" not in scorer().score(["pass"])["result"]


def test_a_turn_changes_neither_the_worker_nor_other_turns(scorer):
    worker = scorer("seen = []\n@g.setup\ndef load(): return []")
    answer = "seen.append(1); ctx.state.append(1); said = len(seen), len(ctx.state), secret.pop()"
    for _ in range(2):
        assert said(worker, answer, answer) == ["(1, 1, 2)", "(2, 2, 2)"]
    assert worker.score([answer], [5])["result"]["reasons"] == ["(1, 1, 5)"]


def test_a_turn_has_the_context_and_the_thread_of_the_setup(scorer):
    worker = scorer("local = threading.local()\n@g.setup\ndef load(): local.model = 9")
    answer = "said = ctx.epoch, ctx.miner_uid, ctx.miner_hotkey, ctx.latency_ms, local.model"
    assert said(worker, answer) == ["(1, 4, 'key4', 7, 9)"]


def test_only_the_tasks_of_the_last_epoch_are_kept(scorer):
    worker = scorer()
    worker.keep(1, "b")
    assert said(worker, "said = secret", "said = secret", tasks=[1, 0]) == ["b", "[1, 2]"]

    worker.keep(1, "c", epoch=2)
    assert said(worker, "said = secret", task=1, epoch=2) == ["c"]
    for params in [{"task": 1, "epoch": 1}, {"task": 0, "epoch": 2}, {"uid": "x"}]:
        call = worker.begin_turn(["pass"], **params)
        assert worker.reply(call)["error"]["code"] == -32602
        assert not worker.chunks[call]


def test_an_invalid_task_is_not_kept(start):
    source = "@g.make_task\ndef draw(rng): pass\n@g.score\ndef score(answer, secret: int): pass"
    error = start(source, role="validator").keep(secret="x")["error"]
    assert error["code"] == -32602 and "invalid secret" in error["message"]


def test_an_unreadable_answer_costs_only_its_own_score(scorer):
    items = scorer().turn([], lines=[DEEP_JSON, '"pass"'])
    assert scores(items) == [0, 1]
    assert "nested too deeply" in items[0]["reasons"][0]


@pytest.mark.parametrize("strict", [False, True])
def test_an_exception_or_a_fault_fails_one_answer(scorer, strict):
    worker = scorer(strict=strict)
    raised, fault, left, good = worker.turn(["{}['hidden']", "value = 1.5", "sys.exit()", "pass"])
    assert raised == {
        "answer": 0,
        "scores": [0],
        "reasons": ["the scorer raised KeyError on the answer"],
        "error": "KeyError: 'hidden'",
    }
    assert fault["reasons"] == ["the scorer raised ValueError on the answer"]
    assert "returned 1.5" in fault["error"]
    assert (left["error"], good) == ("SystemExit", {"answer": 3, "scores": [1]})
    assert worker.log().count("Traceback") == 1


@pytest.mark.parametrize(
    ("answer", "crash"),
    [
        ("ctypes.string_at(0)", "it was killed by SIGSEGV"),
        ("os._exit(0)", "it exited with code 0"),
        ("os.killpg(0, signal.SIGTERM)", "it was killed by SIGTERM"),
        pytest.param(
            f"ctypes.PyDLL(None).fork() or {HANG}; os._exit(3)",
            "it exited with code 3",
            marks=on_linux,
        ),
    ],
)
def test_a_crash_ends_only_its_turn(scorer, answer, crash):
    worker = scorer()
    call = worker.begin_turn(["pass", answer, "pass"])
    assert worker.reply(call)["result"] == {"crash": crash}
    assert scores(worker.items(call)) == [1]
    assert scores(worker.turn(["pass"])) == [1]


@pytest.mark.parametrize(
    "line",
    [
        "not JSON",
        '{"answer":1,"scores":[NaN]}',
        '{"answer":1,"scores":[1,1]}',
        '{"answer":0,"scores":[1]}',
        '{"answer":7,"scores":[1]}',
        '{"answer":1,"scores":[1],"notes":"\\ud800"}',
        pytest.param('{"answer":1,"scores":[1%s]}' % ("0" * 400), id="large"),
        pytest.param("[" * 20_000, id="deep"),
        pytest.param("x" * 200_000, id="long"),
    ],
)
def test_only_valid_results_reach_the_node(scorer, line):
    worker = scorer("""
    def pipe():
        import gc
        return next(it for it in gc.get_objects() if type(it).__name__ == "Sender")._pipe
    """)
    answer = f"import gc; gc.unfreeze(); os.write(pipe().fileno(), {line.encode()!r} + b'\\n')"
    call = worker.begin_turn(["pass", f"{answer}; {HANG}"])
    assert worker.reply(call)["result"] == {"crash": "it wrote an invalid result"}
    assert scores(worker.items(call)) == [1]


@pytest.mark.parametrize("how", ["cancel", "deadline", "end of input"])
def test_a_hanging_turn_is_killed_and_keeps_its_finished_answers(scorer, how):
    worker = scorer()
    limit = {"deadline_ms": 2000} if how == "deadline" else {}
    call = worker.begin_turn(["said = os.getpid()", HANG], **limit)
    (pid,) = worker.items(call, 1)[0]["reasons"]
    if how == "cancel":
        worker.cancel(call)
    elif how == "end of input":
        assert worker.finish() == 0
    assert worker.reply(call)["error"]["code"] == CANCELLED
    assert not exists(pid)


@pytest.mark.parametrize("concurrency", [1, 3])
def test_a_turn_waits_for_user_code_and_can_end_meanwhile(scorer, concurrency):
    worker = scorer("ON_DRAW = 'wait_for(\"go\"); drawn.append(1)'\ndrawn = []", concurrency)
    draw = worker.send("make_task", seed=SEED, round=0, n=1)
    cancelled, late = worker.begin_turn(["pass"]), worker.begin_turn(["pass"], deadline_ms=100)
    patient = worker.begin_turn(["value = len(drawn)"])
    worker.cancel(cancelled)
    for call in (cancelled, late):
        assert worker.reply(call)["error"]["code"] == CANCELLED

    Path("go").touch()
    assert "result" in worker.reply(draw) and "result" in worker.reply(patient)
    assert scores(worker.items(patient)) == [1]
    assert not worker.chunks[cancelled] and not worker.chunks[late]


def test_the_worker_serves_other_calls_and_turns_during_a_turn(scorer):
    worker = scorer("@g.health\ndef well(): return True")
    first = worker.begin_turn(["pass", "wait_for('go'); said = secret"])
    worker.items(first, 1)
    assert "result" in worker.tasks(1) and worker.call("health")["result"]["ok"]
    worker.keep(secret="new", epoch=2)
    assert said(worker, "touch('go'); said = secret", epoch=2) == ["new"]
    assert worker.reply(first)["result"] == {}
    assert worker.items(first)[1]["reasons"] == ["[1, 2]"]


@pytest.mark.parametrize(
    "function",
    [
        "def score(answer): enter(); barrier.wait(); return leave()",
        "async def score(answer):\n enter()\n await meet()\n return leave()",
    ],
)
def test_answers_overlap_up_to_the_concurrency(start, function):
    source = f"""
import asyncio, threading
barrier, inside, entered = threading.Barrier(4), [], []
def enter(): inside.append(1); entered.append(len(inside))
def leave(): inside.pop(); return max(entered) == 4
async def meet():
    group = -(-len(entered) // 4)
    while len(entered) < 4 * group: await asyncio.sleep(0.001)

@g.setup
async def load(): await asyncio.sleep(0)
@g.make_task
async def draw(rng): return 0, 0
@g.score
{function}
"""
    worker = start(source, "g.serve(concurrency=8)", role="validator")
    worker.keep()
    for _ in range(2):
        items = worker.turn([0] * 8, concurrency=4)
        assert sorted(item["answer"] for item in items) == [*range(8)]
        assert scores(items) == [1] * 8
        assert "result" in worker.tasks(1)


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ("def fail(): raise BlockingIOError(11, 'no')\nos.fork = fail", "cannot fork the scorer"),
        ("def fail(_): raise OSError('no')\nos.listdir = fail", "cannot isolate the turn"),
    ],
)
def test_a_failing_fork_scores_nothing(scorer, source, message):
    worker = scorer(source)
    call = worker.begin_turn(["touch('scored')"])
    error = worker.reply(call)["error"]
    assert error["code"] == -32603 and message in error["message"]
    assert not Path("scored").exists()


@on_linux
def test_a_turn_has_a_memory_limit(scorer):
    worker = scorer()
    memory = os.sysconf("SC_PHYS_PAGES") * resource.getpagesize()
    large, small = worker.turn([f"bytes({memory * 2 // 3})", "bytes(50 << 20)"])
    assert (large["error"], small["scores"]) == ("MemoryError", [1])
    assert said(worker, "said = int(open('/proc/self/oom_score_adj').read())") == ["1000"]


def test_a_turn_inherits_no_connection(scorer):
    worker = scorer("""
    near, far = socket.socketpair()
    source, sink = os.pipe()
    os.write(sink, b"x")
    log = os.dup(2)
    """)
    sent, read, _ = worker.turn(
        ["near.send(b'x')", "said = os.read(source, 1)", "os.write(log, b'logged')"]
    )
    assert "OSError" in sent["error"] and read["reasons"] == ["b''"]
    assert "logged" in worker.log()
    in_worker = "near.send(b'y'); said = far.recv(9), os.read(source, 1)"
    assert worker.score([in_worker])["result"]["reasons"] == ["(b'y', b'x')"]


@pytest.mark.parametrize("is_deleted", [False, pytest.param(True, marks=on_linux)])
def test_a_turn_moves_no_offset_of_the_worker(scorer, is_deleted):
    Path("data").write_text("abcdef")
    worker = scorer("data = open('data', 'rb', 0); data.read(2); journal = open('out', 'ab', 0)")
    if is_deleted:
        Path("data").unlink()
    for _ in range(2):
        assert said(worker, "journal.write(b'x'); said = data.read(2)") == ["b'cd'"]
    assert Path("out").read_text() == "xx"


def test_a_turn_repeats_no_output_and_no_exit_function_of_the_worker(scorer):
    worker = scorer("""
    import atexit
    atexit.register(print, "<exit>")
    notes = open("notes", "w")
    notes.write("once")
    atexit.register(notes.close)
    print("<loaded>", end="")
    """)
    for _ in range(2):
        worker.turn(["print('<scored>', end='')"])
    assert worker.finish() == 0
    assert [worker.log().count(f"<{word}>") for word in ("loaded", "scored", "exit")] == [1, 2, 1]
    assert Path("notes").read_text() == "once"


STARTERS = """
def child(**options): return subprocess.Popen(["sleep", "600"], **options).pid

def daemon():
    command = ["sh", "-c", "sleep 600 >/dev/null & echo $!"]
    return int(subprocess.check_output(command, start_new_session=True))

def family():
    command = ["sh", "-c", "sleep 600 & echo $!; wait"]
    shell = subprocess.Popen(command, stdout=subprocess.PIPE, start_new_session=True)
    return int(shell.stdout.readline())
"""
STARTS = [
    "said = child()",
    "said = child(start_new_session=True)",
    "said = daemon()",
    "said = family()",
]


@on_linux
@pytest.mark.parametrize("last", ["pass", "os.abort()", HANG])
def test_a_turn_leaves_no_process_behind(scorer, last):
    worker = scorer(STARTERS)
    call = worker.begin_turn([*STARTS, last])
    pids = [item["reasons"][0] for item in worker.items(call, len(STARTS))[: len(STARTS)]]
    if last == HANG:
        assert all(map(exists, pids))
        worker.cancel(call)
    worker.reply(call)
    assert not any(map(exists, pids))


@on_linux
def test_the_end_of_a_turn_spares_all_other_processes(scorer):
    worker = scorer(
        STARTERS + 'server = child()\nON_DRAW = \'open("pid", "w").write(str(child()))\''
    )
    other = worker.begin_turn([*STARTS, HANG])
    pids = [item["reasons"][0] for item in worker.items(other, len(STARTS))]
    ending = worker.begin_turn(["said = server", "daemon(); wait_for('go'); os.abort()"])
    own = worker.items(ending, 1)[0]["reasons"]
    worker.tasks(1)
    own.append(Path("pid").read_text())

    Path("go").touch()
    assert "crash" in worker.reply(ending)["result"]
    assert all(map(exists, pids + own))
    worker.cancel(other)
    worker.reply(other)
    assert all(map(exists, own)) and not any(map(exists, pids))
    for pid in own:
        os.kill(int(pid), signal.SIGKILL)


@on_linux
def test_a_confined_worker_takes_turns(binary, script, launch, tmp_path):
    with Author(binary, tmp_path / "author") as author:
        author.require_landlock()
    path = script(f"{SCORER}{STARTERS}data = open('data', 'rb', 0)")
    (tmp_path / "data").write_text("abcd")
    read = ["/usr", "/lib", "/lib64", "/bin", "/etc", sys.prefix, sys.base_prefix, SDK, tmp_path]
    rules = {"read": read, "write": [], "inherited": ["*"], "env": {}, "dir": tmp_path}
    command = [binary, "--confined", json.dumps(rules, default=str), sys.executable, path]
    worker = launch(
        script(f"import os; os.execv({str(binary)!r}, {[*map(str, command)]})"), announce=False
    )
    worker.hello(role="validator")
    worker.keep()

    for _ in range(2):
        data, pid = said(worker, "said = data.read(2)", "said = daemon()")
        assert data == "b'ab'" and not exists(pid)
    assert "PermissionError" in worker.turn(["touch('new')"])[0]["error"]


def test_a_turn_ends_if_the_worker_dies(scorer):
    os.mkfifo("alive")
    alive = os.open("alive", os.O_RDONLY | os.O_NONBLOCK)
    worker = scorer()
    hold = "os.open('alive', os.O_WRONLY)"
    worker.items(worker.begin_turn([hold, HANG], deadline_ms=3000), 1)
    worker.process.kill()

    def is_closed():
        try:
            return os.read(alive, 1) == b""
        except BlockingIOError:
            return False

    wait_for("the end of the turn", is_closed, pause=0.01)
    os.close(alive)


@pytest.mark.parametrize("concurrency", [1, 3])
def test_a_fork_inside_a_turn_scores_nothing(scorer, concurrency):
    fork = "if pid := os.fork(): said = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])\nelse: "
    answers = [fork + ending for ending in ("sys.exit(7)", "1 / 0", "pass")]
    items = scorer().turn(answers, concurrency=concurrency)
    assert {item["answer"]: item["reasons"][0] for item in items} == {0: "7", 1: "1", 2: "0"}


@pytest.mark.parametrize("method", ["fork", "spawn", "forkserver"])
def test_multiprocessing_works_inside_a_turn(start, method):
    source = f"""
    import multiprocessing
    @g.make_task
    def draw(rng): return 0, 0
    @g.score
    def score(answer):
        with multiprocessing.get_context("{method}").Pool(1) as pool:
            return pool.apply(abs, [answer])
    """
    worker = start(source, "if __name__ == '__main__': g.serve()", role="validator")
    worker.keep()
    assert scores(worker.turn([-1, -0.5])) == [1, 0.5]


def test_each_turn_gets_new_workers_for_an_executor_that_was_in_use(scorer):
    worker = scorer("""
    import concurrent.futures
    POOL = concurrent.futures.ProcessPoolExecutor(1, initializer=touch, initargs=["started"])
    POOL.submit(abs, 0).result()
    os.remove("started")
    """)
    assert scores(worker.turn(["POOL.submit(time.sleep, 600)"])) == [1]
    use = "value = POOL.submit(abs, -0.5).result(timeout=60); os.stat('started')"
    assert scores(worker.turn([use, use])) == [0.5, 0.5]
    assert worker.finish() == 0  # A kill would leave the process of its own pool behind.


@on_linux
def test_turns_leave_no_descriptor_in_the_worker(scorer):
    worker = scorer()
    counts = set()
    for answer in ["pass", "os.abort()"] * 5:
        worker.reply(worker.begin_turn([answer]))
        counts.add(len(os.listdir(f"/proc/{worker.process.pid}/fd")))
    assert len(counts) == 1
