"""Reads a systemd unit, and starts its command with the restrictions that need no running systemd.

These are the system call filter, the address families, `ProcSubset`, the file limit and an
unprivileged user. Filters are loaded through libseccomp, which systemd also uses.
"""

import ctypes
import errno
import os
import resource
import shlex
import socket
import subprocess
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from tests.harness.processes import Process

UID = 61234
ALLOW = 0x7FFF0000
ERRNO = 0x00050000
EQUAL = 4
FAMILIES_MAX = 64


class Comparison(ctypes.Structure):
    """libseccomp's `scmp_arg_cmp`."""

    _fields_ = (
        ("argument", ctypes.c_uint),
        ("operator", ctypes.c_int),
        ("value", ctypes.c_uint64),
        ("mask", ctypes.c_uint64),
    )


@cache
def system_calls(name: str) -> frozenset[str]:
    """The members of a set such as `@system-service`, or the one call of that name."""
    if not name.startswith("@"):
        return frozenset([name])
    listing = subprocess.check_output(["systemd-analyze", "syscall-filter", name], text=True)
    members = [line.strip() for line in listing.splitlines()[1:]]
    return frozenset().union(*(system_calls(one) for one in members if one and one[0] != "#"))


def load_filter(default: int, rules: list[tuple[str, int, int | None]]) -> None:
    """Each rule is a system call, its action, and optionally the value of its first argument."""
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(library.seccomp_init(default))
    for name, action, first in rules:
        number = library.seccomp_syscall_resolve_name(name.encode())
        # Negative numbers are calls that this architecture or this libseccomp lacks.
        if number >= 0:
            comparison = ctypes.byref(Comparison(0, EQUAL, first or 0, 0))
            count = int(first is not None)
            if library.seccomp_rule_add_array(context, action, number, count, comparison):
                raise OSError(f"cannot add a filter rule for {name}")
    if library.seccomp_load(context):
        raise OSError("cannot load the system call filter")


class Unit:
    """The settings of a unit file and its drop-ins, with paths and specifiers replaced."""

    def __init__(self, files: list[Path], replacements: dict[str, str]) -> None:
        text = "\n".join(file.read_text() for file in files)
        for old, new in replacements.items():
            text = text.replace(old, new)
        self.lines = [line.partition("=") for line in text.splitlines()]

    def values(self, key: str) -> Iterator[list[str]]:
        return (shlex.split(value) for name, _, value in self.lines if name == key)

    def words(self, key: str) -> list[str]:
        return [word for value in self.values(key) for word in value]

    def environment(self) -> dict[str, str]:
        return dict(word.split("=", 1) for word in self.words("Environment"))

    def allowed_calls(self) -> set[str]:
        allowed = set(system_calls("@default"))
        for names in self.values("SystemCallFilter"):
            calls = set().union(*(system_calls(name.lstrip("~")) for name in names))
            allowed = allowed - calls if names[0].startswith("~") else allowed | calls
        return allowed

    def start(self, log: Path) -> Process:
        """The caller must be root, in mount, network and PID namespaces of its own."""
        subset = ",subset=pid" if self.words("ProcSubset") == ["pid"] else ""
        families = {getattr(socket, name) for name in self.words("RestrictAddressFamilies")}
        refused = [family for family in range(FAMILIES_MAX) if family not in families]
        calls = self.allowed_calls()
        files = int(self.words("LimitNOFILE")[0])
        subprocess.run(
            ["mount", "-t", "proc", "-o", f"hidepid=2{subset}", "proc", "/proc"], check=True
        )

        def confine() -> None:
            limit = min(files, resource.getrlimit(resource.RLIMIT_NOFILE)[1])
            resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
            os.setgroups([])
            os.setgid(UID)
            os.setuid(UID)
            load_filter(ALLOW, [("socket", ERRNO | errno.EAFNOSUPPORT, one) for one in refused])
            load_filter(ERRNO | errno.EPERM, [(name, ALLOW, None) for name in calls])

        env = {"PATH": os.defpath, **self.environment()}
        return Process(self.words("ExecStart"), log, env=env, cwd="/", preexec_fn=confine)
