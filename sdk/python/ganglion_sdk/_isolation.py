"""Cuts a turn's process off from what a fork would share with the worker and other turns."""

import contextlib
import fcntl
import functools
import gc
import os
import resource
import stat
import sys
import weakref
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from ._files import read_small
from ._function import forget_event_loop

# A fork copies no pool of threads. GNU's OpenMP would wait for its pool for ever, and OpenBLAS
# would start one for each turn.
_OPENMP = ("libgomp", "libomp", "libiomp")
_OPENBLAS = ("libopenblas", "libscipy_openblas")
# The arguments of a `ProcessPoolExecutor`, which keeps each under its name with an underscore.
_POOL_OPTIONS = ("max_workers", "mp_context", "initializer", "initargs", "max_tasks_per_child")
# For each version of cgroups, by its name in /proc/self/cgroup: the root, and a limit's file.
_CGROUPS = {
    "": ("/sys/fs/cgroup", "memory.max"),
    "memory": ("/sys/fs/cgroup/memory", "memory.limit_in_bytes"),
}


class Isolation:
    """Made in the worker before a fork, so that the slow lookups are cached there."""

    def __init__(self) -> None:
        self._thread_setters = _thread_setters(len(sys.modules))
        self._pools = _pools(len(sys.modules))
        self._spare_bytes = _memory_bytes() // 2

    def enter(self, results: int) -> None:
        """Isolates this process, which keeps the pipe `results`."""
        gc.freeze()  # A collection would copy every page that has an object of the worker.
        _separate_descriptors(results)
        forget_event_loop()
        self._limit_memory()
        for pool in self._pools:
            _renew(pool)

        os.environ["OMP_NUM_THREADS"] = "1"  # For libraries that the scorer loads only now.
        self.limit_threads()
        # Otherwise every turn would draw the same numbers. Python reseeds `random` itself.
        if numpy_random := sys.modules.get("numpy.random"):
            numpy_random.seed()
        if torch := sys.modules.get("torch"):
            torch.default_generator.seed()
            torch.set_num_threads(1)

    def limit_threads(self) -> None:
        """Makes libraries compute in the calling thread. OpenMP has a setting for each thread."""
        for set_threads in self._thread_setters:
            set_threads(1)

    def _limit_memory(self) -> None:
        # A miner that can crash the scorer must not fill the disk with copies of the model.
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        if sys.platform != "linux":
            return
        with open("/proc/self/statm", "rb", buffering=0) as statm:
            present = int(statm.read().split()[5]) * resource.getpagesize()
        limit = present + self._spare_bytes
        inherited = resource.getrlimit(resource.RLIMIT_DATA)[0]
        if inherited != resource.RLIM_INFINITY:
            limit = min(limit, inherited)
        resource.setrlimit(resource.RLIMIT_DATA, (limit, limit))
        # A confined package that runs as root may not write there.
        with contextlib.suppress(OSError), open("/proc/self/oom_score_adj", "wb", 0) as score:
            score.write(b"1000")


@functools.lru_cache(maxsize=1)
def _thread_setters(_modules: int) -> list[Callable[[int], object]]:
    """Returns those of the loaded libraries. The argument renews the cache after an import."""
    if sys.platform != "linux":
        return []  # Only GNU's OpenMP hangs in a fork, and macOS has LLVM's.
    import ctypes  # Some builds of Python lack it, and can still score without forks.

    with open("/proc/self/maps", "rb") as maps:
        paths = {os.fsdecode(line).rstrip("\n").split(maxsplit=5)[-1] for line in maps}
    setters: list[Callable[[int], object]] = []
    for path in {path.removesuffix(" (deleted)") for path in paths}:
        name = os.path.basename(path)
        # A library with a similar name lacks the symbol.
        with contextlib.suppress(OSError, AttributeError, ValueError):
            if name.startswith(_OPENMP):
                setters.append(ctypes.CDLL(path, os.RTLD_NOLOAD).omp_set_num_threads)
            elif name.startswith(_OPENBLAS):
                # `openblas_set_num_threads` would start the pool first, whose threads then spin.
                count = ctypes.c_int.in_dll(ctypes.CDLL(path, os.RTLD_NOLOAD), "blas_cpu_number")
                setters.append(functools.partial(setattr, count, "value"))
    return setters


@functools.lru_cache(maxsize=1)
def _pools(_modules: int) -> weakref.WeakSet[ProcessPoolExecutor]:
    """Returns the worker's executors. The argument renews the cache after an import."""
    return weakref.WeakSet(one for one in gc.get_objects() if type(one) is ProcessPoolExecutor)


def _renew(pool: ProcessPoolExecutor) -> None:
    """Gives an executor new queues and no workers, because a fork has none of the old ones."""
    old = vars(pool)
    options = {name: old[f"_{name}"] for name in _POOL_OPTIONS if f"_{name}" in old}
    old.update(vars(ProcessPoolExecutor(**options)))


@functools.cache
def _memory_bytes() -> int:
    """Returns the machine's memory, or the lowest limit of this process's cgroups."""
    limits = [os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")]
    for line in _text(Path("/proc/self/cgroup")).splitlines():
        _, controller, path = line.split(":", 2)
        if controller in _CGROUPS:
            root, name = _CGROUPS[controller]
            group = Path(path.lstrip("/"))
            texts = [_text(root / level / name).strip() for level in (group, *group.parents)]
            limits += [int(text) for text in texts if text.isdigit()]
    return min(limits)


def _text(path: Path) -> str:
    try:
        return read_small(path)
    except OSError:
        return ""


def _separate_descriptors(results: int) -> None:
    """Gives each file an offset of its own, and puts /dev/null in place of each connection."""
    numbers = os.listdir("/proc/self/fd" if sys.platform == "linux" else "/dev/fd")
    null = os.open(os.devnull, os.O_RDWR)  # It takes the number that the listing had.
    log = os.fstat(2)
    for number in {*map(int, numbers)} - {results, null}:
        try:
            found = os.fstat(number)
        except OSError:  # The listing's own, if `null` took a lower number.
            continue
        if os.path.samestat(found, log):
            continue
        if stat.S_ISREG(found.st_mode):
            _reopen(number, found)
        elif not stat.S_ISDIR(found.st_mode) and not stat.S_ISCHR(found.st_mode):
            # The number stays taken, because the object that owns it may still use or close it.
            os.dup2(null, number, os.get_inheritable(number))
    os.close(null)


def _reopen(number: int, found: os.stat_result) -> None:
    if sys.platform == "linux":
        path = f"/proc/self/fd/{number}"
    elif found.st_nlink:
        path = os.fsdecode(fcntl.fcntl(number, fcntl.F_GETPATH, bytes(1024)).rstrip(b"\0"))
    else:
        return  # macOS cannot open a deleted file again.
    own = os.open(path, fcntl.fcntl(number, fcntl.F_GETFL) & (os.O_ACCMODE | os.O_APPEND))
    with contextlib.suppress(OSError):  # Some files of the kernel have no offset.
        os.lseek(own, os.lseek(number, 0, os.SEEK_CUR), os.SEEK_SET)
    os.dup2(own, number, os.get_inheritable(number))
    os.close(own)
