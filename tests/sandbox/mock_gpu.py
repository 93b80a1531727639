"""Mock NVIDIA cards and their driver, which only a private mount namespace sees."""

import ctypes
import fcntl
import os
import socket
import struct
from pathlib import Path

from tests.harness.processes import run

BASIC_DEVICES = ("null", "zero", "full", "random", "urandom")
# Each is the null device, which opens only if the sandbox passes it through as a device.
DRIVER_DEVICES = ("nvidiactl", "nvidia-uvm", "nvidia-uvm-tools", "nvidia-modeset")
CLONE_NEWNS, CLONE_NEWUSER, CLONE_NEWNET = 0x20000, 0x10000000, 0x40000000
MS_BIND, MS_REC, MS_PRIVATE, MNT_DETACH = 0x1000, 0x4000, 0x40000, 2
SIOCSIFFLAGS, IFF_UP = 0x8914, 1
LIBC = ctypes.CDLL(None, use_errno=True)


def call(name: str, *arguments: object) -> None:
    if LIBC[name](*arguments) != 0:
        raise OSError(ctypes.get_errno(), f"{name}{arguments}: {os.strerror(ctypes.get_errno())}")


def mount(source: str | Path, target: str, flags: int) -> None:
    call("mount", os.fsencode(source), os.fsencode(target), None, ctypes.c_ulong(flags), None)


class MockGpu:
    """A `/dev` and a driver below `root`. A card is a file with its faults; see libcuda.c."""

    def __init__(self, root: Path) -> None:
        self.devices, driver = root / "dev", root / "driver"
        for directory in (self.devices / "shm", driver):
            directory.mkdir(parents=True)
        for name in BASIC_DEVICES + DRIVER_DEVICES:
            (self.devices / name).touch()
        (self.devices / "fd").symlink_to("/proc/self/fd")
        source = Path(__file__).with_name("libcuda.c")
        run("cc", "-shared", "-fPIC", "-o", driver / "libcuda.so.1.0", source)
        (driver / "libcuda.so.1").symlink_to("libcuda.so.1.0")
        (driver / "unrelated.txt").write_text("not part of the driver")
        self.environment = {"LD_LIBRARY_PATH": str(driver)}

    def card(self, minor: int) -> Path:
        return self.devices / f"nvidia{minor}"

    def set_cards(self, *texts: str) -> None:
        """Leaves one card for each text. A card that stays keeps its inode, and so its locks."""
        for minor, text in enumerate(texts):
            self.card(minor).write_text(text)
            self.card(minor).chmod(0o666)
        for minor in range(len(texts), 2):
            self.card(minor).unlink(missing_ok=True)

    def enter(self) -> None:
        """Replaces `/dev` for this process and its children. It must have only one thread."""
        user, group = os.geteuid(), os.getegid()
        call("unshare", CLONE_NEWNS | (CLONE_NEWUSER if user else 0))
        if user:
            Path("/proc/self/setgroups").write_text("deny")
            Path("/proc/self/uid_map").write_text(f"{user} {user} 1")
            Path("/proc/self/gid_map").write_text(f"{group} {group} 1")
        mount("none", "/", MS_REC | MS_PRIVATE)
        for name in BASIC_DEVICES + DRIVER_DEVICES:
            real = name if name in BASIC_DEVICES else "null"
            mount(f"/dev/{real}", str(self.devices / name), MS_BIND)
        mount(self.devices, "/dev", MS_BIND | MS_REC)

    def leave(self) -> None:
        """Undoes the mounts of `enter`, which would keep the files from being removed."""
        for path in (
            Path("/dev"),
            *(self.devices / name for name in BASIC_DEVICES + DRIVER_DEVICES),
        ):
            call("umount2", os.fsencode(path), MNT_DETACH)


def enter_private_network() -> None:
    """Keeps the mock cards' turns apart from those of other nodes on this machine."""
    call("unshare", CLONE_NEWNET)
    with socket.socket() as control:
        fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
