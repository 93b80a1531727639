"""Forks the process of a turn, and ends it together with all that it has started.

A process can leave its group, and outlive its parent. On Linux, a turn's process adopts such
orphans while it lives, and the worker adopts them when it ends. They carry a mark that tells them
from the children of `@setup` or `@make_task`, which may start at any time.
"""

import contextlib
import functools
import os
import resource
import signal
import sys
import threading
import time
from collections.abc import Callable

_PR_SET_PDEATHSIG = 1
_PR_SET_CHILD_SUBREAPER = 36
# The mark is a lower value of this limit, which is inherited and which Linux does not enforce.
_MARK = resource.RLIMIT_RSS
# Time for a living worker to end a late turn itself.
_GRACE_SECONDS = 1.0
_SIGNAL_NAMES = {number.value: number.name for number in signal.Signals}

_lock = threading.Lock()
# The processes of the turns that are running.
_running: set[int] = set()


def fork(work: Callable[[], None], deadline: float) -> int:
    """Runs `work` in a child, and returns its pid for `end`. This thread must outlive the child."""
    worker = os.getpid()
    with _lock:
        _adopt_orphans(True)
        try:
            if not (pid := os.fork()):
                try:
                    _become_child(worker, deadline)
                    work()
                finally:
                    os._exit(1)
            _running.add(pid)
        finally:
            _adopt_orphans(bool(_running))
    return pid


def kill(pid: int) -> None:
    """Kills a child that has not been passed to `end`, and its process group."""
    # The child may not have made its group yet, or may have left it.
    for send in (os.kill, os.killpg):
        with contextlib.suppress(ProcessLookupError, PermissionError):
            send(pid, signal.SIGKILL)


def end(pid: int) -> str:
    """Waits for a killed child, and removes what it left. Returns a clause on how it ended."""
    code = _reap(pid)
    with _lock:
        _running.discard(pid)
        # The children of each orphan are the next orphans.
        while orphans := _orphans():
            for orphan in orphans:
                kill(orphan)
            for orphan in orphans:
                _reap(orphan)
        # Nobody would reap the orphans of other user code.
        _adopt_orphans(bool(_running))

    if code is None:
        return "it ended early"
    if code >= 0:
        return f"it exited with code {code}"
    return f"it was killed by {_SIGNAL_NAMES.get(-code, f'signal {-code}')}"


def _reap(pid: int) -> int | None:
    try:
        return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    except ChildProcessError:  # User code ignores SIGCHLD, or waits for any child.
        return None


if sys.platform == "linux":

    @functools.cache
    def _load_prctl() -> Callable[..., int]:
        import ctypes  # Some builds of Python lack it, and can still score without forks.

        prctl = ctypes.CDLL(None).prctl
        prctl.argtypes = [ctypes.c_int, *[ctypes.c_ulong] * 4]
        return prctl

    def _prctl(option: int, value: int) -> None:
        if _load_prctl()(option, value, 0, 0, 0):
            raise OSError(f"the system refuses prctl({option})")

    def _adopt_orphans(adopts: bool) -> None:
        _prctl(_PR_SET_CHILD_SUBREAPER, adopts)

    def _become_child(worker: int, deadline: float) -> None:
        os.setpgid(0, 0)
        _adopt_orphans(True)
        unmarked = resource.getrlimit(_MARK)[1]
        mark = (sys.maxsize if unmarked == resource.RLIM_INFINITY else unmarked) // 2
        resource.setrlimit(_MARK, (mark, mark))
        # Unlike a timer or a thread, this survives `signal.alarm` and a call that holds the GIL.
        _prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
        if os.getppid() != worker:
            os._exit(1)

    def _has_child(kind: int, pid: int) -> bool:
        try:
            os.waitid(kind, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT)
        except ChildProcessError:
            return False
        return True

    def _is_marked(pid: int) -> bool:
        try:
            return resource.prlimit(pid, _MARK)[1] != resource.getrlimit(_MARK)[1]
        except (ProcessLookupError, PermissionError):
            return False

    def _orphans() -> list[int]:
        if not _has_child(os.P_ALL, 0):
            return []
        # Not every kernel has /proc/PID/task/TID/children.
        pids = {int(name) for name in os.listdir("/proc") if name.isdigit()} - _running
        return [pid for pid in pids if _has_child(os.P_PID, pid) and _is_marked(pid)]

else:

    def _adopt_orphans(adopts: bool) -> None:
        pass

    def _become_child(worker: int, deadline: float) -> None:
        def expire() -> None:
            time.sleep(max(0, deadline - time.monotonic()) + _GRACE_SECONDS)
            os.killpg(0, signal.SIGKILL)

        os.setpgid(0, 0)
        threading.Thread(target=expire, name="ganglion-deadline", daemon=True).start()

    def _orphans() -> list[int]:
        return []
