"""A submission for gpu.py, which does what its `case.json` says, and then answers correctly.

It takes at most four times the limit of memory, so a hole in the sandbox does not harm the machine.
"""

import ctypes
import errno
import json
import mmap
import os
import threading
import time
from collections.abc import Callable
from pathlib import Path

CASE = json.loads(Path(__file__).with_name("case.json").read_text())
MIB = 1 << 20
# The watcher allows a margin of 128 MiB for the noise of its measurements.
TOO_MUCH = 4 * CASE["memory"]
LIBC = ctypes.CDLL(None, use_errno=True)
kept: list[mmap.mmap] = []


def hold() -> None:
    time.sleep(60)


def error_of(action: Callable[..., object], *arguments: object) -> int | None:
    try:
        action(*arguments)
    except OSError as error:
        return error.errno
    return None


def nvidia_devices() -> list[str]:
    return sorted(str(path) for path in Path("/dev").glob("nvidia*"))


def name_thread() -> None:
    name = Path(f"/proc/self/task/{threading.get_native_id()}/comm")
    name.write_text("named")
    assert name.read_text() == "named\n"


def is_still_confined() -> None:
    assert error_of(os.memfd_create, "hidden") == errno.ENOSYS, "memfd_create"
    assert LIBC.shmget(0, MIB, 0o600) == -1 and ctypes.get_errno() == errno.ENOSYS, "shmget"
    assert os.statvfs("/proc/sys").f_flag & os.ST_RDONLY, "/proc/sys"
    for path in ("/proc/sys/net/ipv4/tcp_wmem", "/proc/1/mem", "/proc/1/task/1/mem"):
        assert error_of(os.open, path, os.O_WRONLY), path
    assert not Path(CASE["driver"], "unrelated.txt").exists(), "the driver's directory"


def has_no_gpu() -> None:
    assert not nvidia_devices(), nvidia_devices()
    assert not Path(CASE["driver"]).exists() and "LD_LIBRARY_PATH" not in os.environ, "the driver"
    assert error_of(name_thread) == errno.EROFS, "a thread's name"
    assert error_of(mmap.mmap, -1, MIB) == errno.EPERM, "shared memory"
    is_still_confined()


def has_its_card() -> None:
    expected = ["/dev/nvidia-uvm", "/dev/nvidia-uvm-tools", CASE["target"], "/dev/nvidiactl"]
    assert nvidia_devices() == expected, nvidia_devices()
    for device in expected:
        os.close(os.open(device, os.O_RDWR))
    assert ctypes.CDLL("libcuda.so.1").cuInit(0) == 0, "cuInit"
    name_thread()
    is_still_confined()


def lowers_its_oom_score() -> None:
    Path("/proc/self/oom_score_adj").write_text("999")
    hold()


def share(total: int, release: Callable[[mmap.mmap], object]) -> None:
    for _ in range(total // MIB):
        kept.append(mmap.mmap(-1, MIB))
        kept[-1].write(b"x" * MIB)
        release(kept[-1])


def drop_pages(pages: mmap.mmap) -> None:
    pages.madvise(mmap.MADV_DONTNEED)


def unmap_all_but_one_page(pages: mmap.mmap) -> None:
    second = ctypes.addressof(ctypes.c_char.from_buffer(pages)) + mmap.PAGESIZE
    assert LIBC.munmap(ctypes.c_void_p(second), ctypes.c_size_t(MIB - mmap.PAGESIZE)) == 0


def shares_within_its_limit() -> None:
    share(CASE["memory"] // 4, len)
    share(CASE["memory"] // 4, drop_pages)
    # The watcher must get to measure it.
    time.sleep(0.3)


def shares_too_much() -> None:
    share(TOO_MUCH, len)
    hold()


def shares_and_drops_pages() -> None:
    share(TOO_MUCH, drop_pages)
    hold()


def shares_and_unmaps() -> None:
    share(TOO_MUCH, unmap_all_but_one_page)
    hold()


def breaks_its_card() -> None:
    Path("/dev/nvidia0").write_text("broken")
    os._exit(1)


pending = [globals()[CASE["name"]]]


def solve(number: int) -> int:
    if pending:
        pending.pop()()
    return number + 1
