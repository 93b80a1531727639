"""The store of pending answers."""

import signal
import sqlite3
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from itertools import count
from pipes import environment

import pytest

from ganglion_sdk import AnswerStore, Context, RegisteredMiner, StoreError
from tests.harness.checks import WATCHDOG_SECONDS

A, B = RegisteredMiner(1, "a"), RegisteredMiner(2, "b")

# Stores 5 answers and settles them, which takes two transactions. It reports each stored answer,
# and kills itself before the SQL statement with the given number.
CRASHING = """
import itertools, os, signal, sys
import ganglion_sdk.store
from ganglion_sdk import AnswerStore, Context, RegisteredMiner

ganglion_sdk.store._PAGE = 3
store, statements = AnswerStore(sys.argv[1]), itertools.count()
def trace(_):
    if next(statements) == int(sys.argv[2]):
        os.kill(os.getpid(), signal.SIGKILL)
for task in range(5):
    if task == 4:
        store._db.set_trace_callback(trace)
    store.add(Context(epoch=1, miner_uid=1, miner_hotkey="a"), task, 1, due=2)
    print(task, flush=True)
store.settle(Context(epoch=2), [RegisteredMiner(1, "a")], lambda stored: stored.answer)
"""


@pytest.fixture
def open_store(tmp_path):
    stores = []

    def open_store(**options):
        stores.append(AnswerStore(tmp_path, **options))
        return stores[-1]

    yield open_store
    for store in stores:
        store.close()


def add(store, miner, epoch, answer, task="t", delay=2, subnet=""):
    ctx = Context(subnet=subnet, epoch=epoch, miner_uid=miner.uid, miner_hotkey=miner.hotkey)
    store.add(ctx, task, answer, due=epoch + delay)


def settle(store, epoch, miners=(A, B), judge=lambda stored: stored.answer, subnet=""):
    return store.settle(Context(subnet=subnet, epoch=epoch), miners, judge)


def test_an_answer_counts_from_its_due_epoch_for_the_window_across_restarts(open_store):
    add(open_store(), A, 1, 0.5)
    add(open_store(), A, 2, 0.25)
    totals = [settle(open_store(window=2), epoch) for epoch in range(2, 7)]
    assert totals == [{"a": total, "b": 0} for total in (0, 0.5, 0.75, 0.25, 0)]
    assert list(open_store()) == []


def test_repeated_calls_count_an_answer_once(open_store):
    store = open_store()
    for answer in (1, 5):
        add(store, A, 1, answer, delay=0)
        add(store, A, 1, answer, delay=0)
        assert settle(store, 1) == settle(store, 1) == {"a": 1, "b": 0}


def test_concurrent_calls_store_each_answer_once(open_store):
    store = open_store()
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda number: add(store, A, 1, 1, task=number // 2), range(400)))
    assert settle(store, 3)["a"] == 200


@pytest.mark.parametrize(
    ("successor", "total"),
    [
        (RegisteredMiner(1, "rotated"), 2),
        (RegisteredMiner(1, "a", registered_at=2), 0),
        (RegisteredMiner(1, "other", registered_at=2), 0),
        (RegisteredMiner(5, "a", registered_at=2), 0),
    ],
)
def test_only_the_same_registration_keeps_its_answers(open_store, successor, total):
    store = open_store()
    add(store, A, 1, 1, delay=0)
    settle(store, 1)
    add(store, A, 2, 1)
    add(store, successor, 3, 10, delay=1)
    assert settle(store, 4, [successor]) == {successor.hotkey: total + 10}
    assert settle(store, 5, []) == {}
    assert list(store) == []


@pytest.mark.parametrize("answer", [None, "text", float("nan")])
def test_an_answer_that_cannot_be_judged_waits_until_max_delay_and_blocks_no_other(
    open_store, answer
):
    store = open_store(max_delay=2)
    add(store, A, 1, 1)
    add(store, B, 1, 1)
    for epoch, pending in [(3, ["a"]), (5, ["a"]), (6, [])]:
        totals = settle(store, epoch, judge=lambda stored: answer if stored.uid == 1 else 1)
        assert totals == {"a": 0, "b": 1}
        assert [stored.hotkey for stored in store if stored.settled is None] == pending


def test_a_miner_fills_only_its_own_quota_and_settling_frees_it(open_store):
    add(open_store(), A, 1, "x" * 600)
    store = open_store(max_miner_bytes=1000)
    with pytest.raises(StoreError, match="uid 1 exceed max_miner_bytes"):
        add(store, A, 2, "x" * 600)
    add(store, B, 2, "x" * 600)
    settle(store, 3, judge=lambda stored: 1)
    add(store, A, 4, "x" * 600)
    assert [stored.hotkey for stored in store] == ["a", "b", "a"]


def test_without_a_directory_nothing_is_written(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with closing(AnswerStore(None)) as store:
        add(store, A, 1, 1)
        assert settle(store, 3)["a"] == 1
    assert list(tmp_path.iterdir()) == []


def test_a_damaged_file_and_a_wrong_context_are_named(tmp_path):
    (tmp_path / "answers.sqlite3").write_text("not a database" * 100)
    with pytest.raises(StoreError, match=r"answers\.sqlite3: file is not a database"):
        AnswerStore(tmp_path)
    with closing(AnswerStore(None)) as store, pytest.raises(StoreError, match="of a @score call"):
        store.add(Context(epoch=1), "t", 1, due=2)


def test_a_kill_before_any_statement_loses_no_answer_and_counts_none_twice(tmp_path):
    settled_at_the_kill = set()
    for statement in count():
        (directory := tmp_path / str(statement)).mkdir()
        done = subprocess.run(
            [sys.executable, "-c", CRASHING, directory, str(statement)],
            env=environment(),
            capture_output=True,
            timeout=WATCHDOG_SECONDS,
        )
        assert done.returncode in (0, -signal.SIGKILL), done.stderr
        with closing(AnswerStore(directory)) as store:
            settled_at_the_kill.add(sum(stored.settled is not None for stored in store))
            assert settle(store, 3, [A]) == {"a": len(done.stdout.split())}, statement
        if done.returncode == 0:
            break
    assert settled_at_the_kill == {0, 3, 5}


@pytest.mark.parametrize("first_epoch", [1, 50, 51])
def test_a_successor_starts_without_the_answers_of_its_parent(open_store, first_epoch):
    store = open_store(max_miner_bytes=300)
    add(store, A, 48, 1, subnet="parent")
    add(store, A, 50, 2, subnet="parent")
    add(store, B, 50, 4, subnet="parent")
    assert settle(store, 50, subnet="parent") == {"a": 1, "b": 0}
    # The parent's answers neither use up the miner's bytes nor make this one a repetition.
    add(open_store(max_miner_bytes=300), A, first_epoch, 8, subnet="successor")
    assert settle(open_store(), 53, subnet="successor") == {"a": 8, "b": 0}
    assert [stored.score for stored in open_store()] == [8]
    assert settle(store, 1, subnet='a "third" one') == {"a": 0, "b": 0}
    assert settle(store, 52, subnet="parent") == {"a": 3, "b": 4}


def test_a_failed_change_of_subnet_changes_nothing(open_store):
    store = open_store()
    add(store, A, 48, 1, subnet="parent")
    last_step = (sqlite3.SQLITE_INSERT, "subnet")
    store._db.set_authorizer(lambda *step: sqlite3.SQLITE_DENY * (step[:2] == last_step))
    with pytest.raises(sqlite3.DatabaseError):
        settle(store, 1, subnet="successor")
    assert settle(open_store(), 50, subnet="parent") == {"a": 1, "b": 0}


def test_a_file_without_a_subnet_keeps_only_the_answers_since_a_relaunch(open_store):
    store = open_store()
    for epoch, answer in ((2, 1), (50, 2), (3, 4)):
        add(store, A, epoch, answer)
    assert settle(store, 5, subnet="successor") == {"a": 4, "b": 0}
    assert settle(store, 52, subnet="successor") == {"a": 4, "b": 0}
