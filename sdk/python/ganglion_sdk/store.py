"""A durable store for answers whose truth arrives in a later epoch."""

import json
import math
import os
import sqlite3
import threading
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import _fork, _json
from ._text import log, log_traceback
from .context import Context, RegisteredMiner
from .errors import StoreError

FILE_NAME = "answers.sqlite3"
# Counted for each answer beside its JSON, so that many tiny answers are bounded too.
_ROW_BYTES = 128
# Answers that are in memory at once, and that one transaction settles.
_PAGE = 64

_ANSWERS = """
CREATE TABLE IF NOT EXISTS answers (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    epoch INTEGER NOT NULL,
    uid INTEGER NOT NULL,
    hotkey TEXT NOT NULL,
    due INTEGER NOT NULL,
    settled INTEGER,
    score REAL,
    bytes INTEGER NOT NULL,
    task BLOB NOT NULL,
    answer BLOB NOT NULL,
    UNIQUE (uid, epoch, task)
);
"""
# `subnet` has the id of the subnet that `answers` belongs to, once a call has named one.
_SCHEMA = f"""
PRAGMA journal_mode = WAL;
PRAGMA synchronous = NORMAL;
CREATE TABLE IF NOT EXISTS subnet (id TEXT NOT NULL);
{_ANSWERS}
"""


@dataclass(frozen=True)
class StoredAnswer:
    """One miner's answer to one task. `task` and `answer` are plain JSON values."""

    epoch: int
    """The epoch in which it was given."""
    uid: int
    hotkey: str
    """The miner's hotkey in that epoch."""
    task: Any
    answer: Any
    """None once it is settled."""
    due: int
    """The first epoch in which it can be settled."""
    settled: int | None = None
    """The epoch in which it was settled; None while it is pending."""
    score: float | None = None


class AnswerStore:
    """Keeps answers from `@score` until `@weigh` can judge them, across restarts and crashes.

    An answer is one row, which is either pending or has its score, so no crash can lose it or count
    it twice. A power failure can undo only what was added since the last `settle`.

    Answers belong to one subnet, because a relaunched subnet counts its epochs from 1 again. The
    first `add` or `settle` for another subnet sets them aside, and continues with that subnet's.

    Args:
        dir: The worker's directory, `Context.dir`. With None, the answers are kept in memory.
        window: For how many epochs a settled score counts.
        max_delay: For how many epochs after `due` an answer waits for its truth.
        max_miner_bytes: The limit on one miner's answers and their tasks, as JSON.
    """

    def __init__(
        self,
        dir: str | os.PathLike[str] | None,
        *,
        window: int = 100,
        max_delay: int = 1000,
        max_miner_bytes: int = 16 << 20,
    ) -> None:
        if window < 1 or max_delay < 0 or max_miner_bytes < 1:
            raise ValueError("window and max_miner_bytes must be above 0, and max_delay at least 0")
        # SQLite would store a numpy integer as bytes, which compare above every number.
        self._window, self._max_delay = int(window), int(max_delay)
        self._max_miner_bytes = max_miner_bytes
        self._lock = threading.Lock()
        path = ":memory:" if dir is None else Path(dir, FILE_NAME)
        try:
            self._db = sqlite3.connect(path, check_same_thread=False)
            self._db.executescript(_SCHEMA)
            self._bytes = self._count_bytes()
        except sqlite3.Error as error:
            raise StoreError(
                f"cannot open {path}: {error}. Check the directory; if the file is damaged, "
                "move it away to start without its answers"
            ) from None

    def add(self, ctx: Context, task: Any, answer: Any, *, due: int) -> None:
        """Stores the answer that `@score` was called with, to be settled from epoch `due` on.

        `task` is whatever is needed to judge it later, and must differ between the tasks of a
        round: a miner's second answer to the same task in the same epoch is ignored.

        Raises StoreError if the miner has reached `max_miner_bytes`.
        """
        if ctx.epoch is None or ctx.miner_uid is None or ctx.miner_hotkey is None:
            raise StoreError("add() needs the Context of a @score call, from a node with `weigh`")
        key, encoded = (ctx.miner_uid, ctx.epoch, _json.encode(task)), _json.encode(answer)
        size = _ROW_BYTES + len(key[2]) + len(encoded)
        with self._lock:
            self._select_subnet(ctx.subnet, ctx.epoch)
            known = "SELECT 1 FROM answers WHERE uid = ? AND epoch = ? AND task = ?"
            if self._db.execute(known, key).fetchone():
                return
            if self._bytes[ctx.miner_uid] + size > self._max_miner_bytes:
                raise StoreError(
                    f"the answers of uid {ctx.miner_uid} exceed max_miner_bytes, "
                    f"{self._max_miner_bytes}; raise it, or store less"
                )
            with self._db:
                self._db.execute(
                    "INSERT INTO answers (uid, epoch, task, hotkey, due, bytes, answer) "
                    "VALUES (?, ?, ?, ?, ?, ?, ?)",
                    (*key, ctx.miner_hotkey, math.ceil(due), size, encoded),
                )
            self._bytes[ctx.miner_uid] += size

    def settle(
        self,
        ctx: Context,
        miners: Iterable[RegisteredMiner],
        judge: Callable[[StoredAnswer], float | None],
    ) -> dict[str, float]:
        """Judges the answers that are due, in `@weigh`, and returns each miner's total by hotkey.

        A total is the sum of the scores that were settled in the last `window` epochs, so a missing
        answer counts 0. If `judge` returns None or raises, that answer stays pending. After a crash
        it may see an answer again, so it should have no side effects.

        Answers belong to a registration: they follow a hotkey rotation, and are deleted when the
        miner leaves, even if its hotkey or uid is registered again.
        """
        if ctx.epoch is None:
            raise StoreError("settle() needs the Context of a @weigh call")
        by_uid = {miner.uid: miner for miner in miners}
        with self._lock:
            self._select_subnet(ctx.subnet, ctx.epoch)
        self._prune(ctx.epoch, by_uid)
        failed = 0
        for page in self._pages("settled IS NULL AND due <= ?", ctx.epoch):
            scores = []
            for row, answer in page:
                try:
                    with _fork.user_code():
                        score = judge(answer)
                    if score is not None:
                        scores.append((ctx.epoch, _finite(score), row))
                except Exception as error:  # One miner's answer must not hold up the others.
                    failed += 1
                    if failed == 1:
                        log_traceback(error)
            with self._lock, self._db:
                self._db.executemany(
                    "UPDATE answers SET settled = ?, score = ?, bytes = bytes - length(answer), "
                    "answer = 'null' WHERE id = ? AND settled IS NULL",
                    scores,
                )
        if failed:
            log(f"{failed} answers could not be judged, and stay pending")
        with self._lock:
            self._db.execute("PRAGMA wal_checkpoint(TRUNCATE)")  # Syncs the round to the disk.
            self._bytes = self._count_bytes()
            totals = dict(self._db.execute("SELECT uid, total(score) FROM answers GROUP BY uid"))
        return {miner.hotkey: totals.get(uid, 0.0) for uid, miner in by_uid.items()}

    def __iter__(self) -> Iterator[StoredAnswer]:
        """Yields the pending answers and the settled ones that still count, oldest first."""
        return (answer for page in self._pages("TRUE") for _, answer in page)

    def close(self) -> None:
        """Closes the file. Nothing is lost without this."""
        with self._lock:
            self._db.close()

    def _select_subnet(self, subnet: str, epoch: int) -> None:
        """Makes `answers` the table of this subnet, in one transaction. Needs the lock."""
        query = "SELECT id FROM subnet"
        if not subnet or self._db.execute(query).fetchone() == (subnet,):
            return
        with self._db:
            self._db.execute("BEGIN IMMEDIATE")
            former = self._db.execute(query).fetchone()
            if former is None:
                self._set_aside_parent(epoch)
            else:
                self._db.execute(f"ALTER TABLE answers RENAME TO {_table_of(former[0])}")
                if self._db.execute(f"PRAGMA table_info({_table_of(subnet)})").fetchall():
                    self._db.execute(f"ALTER TABLE {_table_of(subnet)} RENAME TO answers")
                self._db.execute(_ANSWERS)
                log(f"the subnet has changed: the answers of {former[0]} no longer count")
            self._db.execute("DELETE FROM subnet")
            self._db.execute("INSERT INTO subnet VALUES (?)", (subnet,))
        self._bytes = self._count_bytes()

    def _set_aside_parent(self, epoch: int) -> None:
        """Handles a file that names no subnet, as SDK 0.2.0 wrote it.

        An answer from a future epoch was stored before a relaunch, and so were all older rows.
        """
        query = "SELECT max(id) FROM answers WHERE epoch > ? OR settled > ?"
        (last,) = self._db.execute(query, (epoch, epoch)).fetchone()
        if last is not None:
            rows = f"FROM answers WHERE id <= {last}"
            self._db.execute(f"CREATE TABLE parent_answers AS SELECT * {rows}")
            count = self._db.execute(f"DELETE {rows}").rowcount
            log(f"{count} answers from before a relaunch no longer count")

    def _prune(self, epoch: int, miners: dict[int, RegisteredMiner]) -> None:
        with self._lock, self._db:
            # A miner's first round is in the epoch after `registered_at`.
            ends = [
                (uid, miners[uid].registered_at if uid in miners else epoch) for uid in self._bytes
            ]
            self._db.executemany("DELETE FROM answers WHERE uid = ? AND epoch <= ?", ends)
            self._db.execute("DELETE FROM answers WHERE settled <= ?", (epoch - self._window,))
            expired = self._db.execute(
                "DELETE FROM answers WHERE settled IS NULL AND due < ?", (epoch - self._max_delay,)
            ).rowcount
        if expired:
            log(f"dropped {expired} answers that were not settled within max_delay")

    def _count_bytes(self) -> Counter[int]:
        return Counter(dict(self._db.execute("SELECT uid, sum(bytes) FROM answers GROUP BY uid")))

    def _pages(self, condition: str, *values: int) -> Iterator[list[tuple[int, StoredAnswer]]]:
        query = (
            "SELECT id, epoch, uid, hotkey, task, answer, due, settled, score FROM answers "
            f"WHERE id > ? AND {condition} ORDER BY id LIMIT {_PAGE}"
        )
        last = 0
        while True:
            with self._lock:
                rows = self._db.execute(query, (last, *values)).fetchall()
            if not rows:
                return
            last = rows[-1][0]
            yield [
                (row, StoredAnswer(epoch, uid, hotkey, _load(task), _load(answer), *rest))
                for row, epoch, uid, hotkey, task, answer, *rest in rows
            ]


def _table_of(subnet: str) -> str:
    """The quoted name under which a subnet's answers are set aside."""
    return '"answers_' + subnet.replace('"', '""') + '"'


def _load(encoded: bytes) -> Any:
    try:
        return json.loads(encoded)
    except RecursionError:  # The limit depends on the call stack, so `add` cannot rule this out.
        return None


def _finite(score: float) -> float:
    if not math.isfinite(score):
        raise ValueError(f"the judge returned {score}; a score is a finite number")
    return float(score)
