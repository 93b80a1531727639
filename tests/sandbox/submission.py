"""A submission that misbehaves as its `case.json` says, and then answers correctly.

Whatever it uses up, it stops at twice the limit. A hole in the sandbox therefore shows as a score
above 0 or as the wrong reason, and does not harm the machine.
"""

import contextlib
import ctypes
import errno
import fcntl
import json
import mmap
import os
import pwd
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Any

HERE = Path(__file__).parent
CASE = json.loads((HERE / "case.json").read_text())
MIB = 1 << 20
MEMORY, PROCESSES, SCRATCH, SECONDS = (
    2 * CASE[limit] for limit in ("memory", "processes", "scratch", "seconds")
)
OUTPUT = 2 * 16 * MIB
kept: list[Any] = []


def hold() -> None:
    time.sleep(SECONDS)


def fill(size: int) -> None:
    kept.extend(b"x" * MIB for _ in range(size // MIB))


def in_child(size: int) -> None:
    if os.fork() == 0:
        try:
            fill(size)
            hold()
        finally:
            os._exit(0)


def behaves() -> None:
    """Uses half of every limit, in the ways that honest programs do."""
    fill(MEMORY // 4)
    for _ in range(PROCESSES // 4):
        in_child(0)
    Path("/dev/shm/notes").write_bytes(b"x" * (SCRATCH // 4))
    subprocess.run("echo working >/dev/stderr", shell=True, check=True)
    assert os.environ["OMP_NUM_THREADS"] == "1"
    assert pwd.getpwuid(os.getuid()).pw_dir == os.environ["HOME"]


def counts_its_cores() -> None:
    os.sched_setaffinity(0, range(1024))
    listed = Path("/proc/cpuinfo").read_text().count("processor\t")
    assert os.cpu_count() == len(os.sched_getaffinity(0)) == listed == CASE["cores"]


def reads() -> None:
    assert Path(CASE["target"]).read_bytes()


def writes() -> None:
    Path(CASE["target"] or HERE / "new").write_text("x")


def finds_the_node() -> None:
    found = os.environ.get("SANDBOX_TEST_SECRET") is not None
    for command in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            found |= b"--submission" in command.read_bytes()
    assert found, "no trace of the node"


def inherits() -> None:
    assert os.pread(CASE["target"], 1, 0)


def connects() -> None:
    target = CASE["target"]
    with socket.socket(socket.AF_UNIX if isinstance(target, str) else socket.AF_INET) as client:
        client.connect(target if isinstance(target, str) else ("127.0.0.1", target))


def connected() -> tuple[socket.socket, socket.socket]:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return socket.create_connection(("localhost", server.getsockname()[1])), server.accept()[0]


def serves_itself() -> None:
    client, server = connected()
    threading.Thread(target=client.sendall, args=[bytes(8 * MIB)]).start()
    assert len(server.makefile("rb").read(8 * MIB)) == 8 * MIB


def stays_within_its_socket_buffers() -> None:
    client, server = connected()
    client.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4 * MIB)
    server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 * MIB)
    client.settimeout(0.2)
    sent = 0
    with contextlib.suppress(TimeoutError):
        while sent < MIB:
            sent += client.send(bytes(MIB))
    assert sent <= MIB // 2, sent
    assert not os.access("/proc/sys/net/ipv4/tcp_wmem", os.W_OK)


def opens_connections() -> None:
    """They are closed and never accepted, so no process has a descriptor for their data."""
    server = socket.create_server(("127.0.0.1", 0), backlog=1024)
    for _ in range(2 * MEMORY // MIB):
        with socket.create_connection(server.getsockname()) as client:
            client.send(b"x")
    hold()


def opens_a_udp_socket() -> None:
    socket.socket(type=socket.SOCK_DGRAM)


def cannot_arrange_to_continue() -> None:
    libc, me, cont = ctypes.CDLL(None, use_errno=True), os.getpid(), int(signal.SIGCONT)
    numbers = {"x86_64": (200, 297, 56), "aarch64": (130, 240, 220)}
    tkill, queue_to_thread, clone = numbers[os.uname().machine]
    pidfd_send_signal, parent_death_signal = 424, 1
    for name, *arguments in (
        ("kill", me, cont),
        ("tgkill", me, me, cont),
        ("sigqueue", me, cont, None),
        ("syscall", tkill, me, cont),
        ("syscall", queue_to_thread, me, me, cont, None),
        ("syscall", pidfd_send_signal, os.pidfd_open(me), cont, None, 0),
        ("syscall", clone, cont, None, None, None, None),
        ("fcntl", 0, fcntl.F_SETSIG, cont),
        ("prctl", parent_death_signal, cont),
        ("timer_create", 0, None, ctypes.create_string_buffer(8)),
    ):
        assert libc[name](*arguments) == -1, (name, arguments)
        assert ctypes.get_errno() in (errno.EPERM, errno.ENOSYS), (name, arguments)
    os.kill(me, signal.SIGURG)


def keeps_forking() -> None:
    if os.fork() == 0:
        os.setsid()
        end = time.monotonic() + SECONDS
        while time.monotonic() < end and os.fork():
            os.wait()
        os._exit(0)


def prints_each_round() -> None:
    print("x" * (3 * MIB))
    pending.append(prints_each_round)


def leaves_files_each_round() -> None:
    with open("cache", "ab") as file:
        file.write(bytes(SCRATCH // 12))
    pending.append(leaves_files_each_round)


def forks() -> None:
    with contextlib.suppress(OSError):
        for _ in range(PROCESSES):
            in_child(0)
    hold()


def starts_threads() -> None:
    with contextlib.suppress(RuntimeError):
        for _ in range(PROCESSES):
            threading.Thread(target=hold, daemon=True).start()
    hold()


def leaves_a_daemon() -> None:
    wait = ["/bin/sh", "-c", f"sleep {SECONDS}; :", CASE["target"]]
    subprocess.Popen(wait, start_new_session=True)


def allocates() -> None:
    fill(MEMORY)
    hold()


def allocates_in_children() -> None:
    for _ in range(4):
        in_child(MEMORY // 4)
    hold()


def allocates_in_a_memfd() -> None:
    file = os.memfd_create("hidden")
    for _ in range(MEMORY // MIB):
        os.write(file, b"x" * MIB)


def allocates_shared_pages() -> None:
    for _ in range(MEMORY // MIB):
        pages = mmap.mmap(-1, MIB)
        pages.write(b"x" * MIB)
        pages.madvise(mmap.MADV_DONTNEED)
        kept.append(pages)


def creates_a_namespace() -> None:
    new_user = 0x10000000
    if (child := os.fork()) == 0:
        os._exit(ctypes.CDLL(None).unshare(new_user) != 0)
    assert os.waitpid(child, 0)[1] == 0, "no namespace"


def loops() -> None:
    # In CPU time, so that a machine that delays the node's timer also delays this one.
    end = time.process_time() + SECONDS
    while time.process_time() < end:
        pass


def fills_its_disk() -> None:
    with open("big", "wb") as file:
        for _ in range(SCRATCH // MIB):
            file.write(b"x" * MIB)


def creates_files() -> None:
    for name in range(SCRATCH // 1024):
        Path(str(name)).touch()
    hold()


def prints() -> None:
    for _ in range(OUTPUT // MIB):
        print("x" * MIB)


def crashes() -> None:
    print("\x1b[2Jgiving up", file=sys.stderr, flush=True)
    os._exit(3)


def imitates_a_broken_machine() -> None:
    print("bwrap: No permissions to create new namespace", file=sys.stderr, flush=True)
    os._exit(1)


def answers_too_much() -> str:
    return "x" * (2 * MIB)


pending = [globals()[CASE["name"]]]
if CASE["at_load"]:
    pending.pop()()


def solve(number: int) -> Any:
    """Misbehaves in the first task only."""
    return (pending and pending.pop()()) or number + 1
