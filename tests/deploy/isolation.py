"""Runs a command in new namespaces and control groups, with no route out. Needs root and tini.

A container engine or kubelet in there sees only its own control groups, /run, /var/lib and
/var/log, and gets read-only or private copies of the global kernel settings.

Usage: isolation.py COMMAND...
       isolation.py --obstacle    prints why this machine cannot do that, if so
"""

import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness.checks import require, wait_for
from tests.harness.processes import attempt, run
from tests.harness.script import interrupt_on_signals

HOST_NAME, ADDRESS = "ganglion-ci", "10.99.0.1"
# Has a mount of /proc without masked paths, which only root can reach.
SPARE = Path("/run/spare")
GROUPS = Path("/sys/fs/cgroup")
CONTROLLERS = {"cpu", "cpuacct", "cpuset", "memory", "devices", "freezer", "pids"}
UNSHARE = ["unshare", "--cgroup", "--net", "--ipc", "--uts", "--pid", "--mount-proc"]
UNSHARE += ["--kill-child"]
# The values that a kubelet insists on.
KERNEL_SETTINGS = {
    "vm/overcommit_memory": 1,
    "vm/panic_on_oom": 0,
    "kernel/panic": 10,
    "kernel/panic_on_oops": 1,
    "kernel/keys/root_maxkeys": 1_000_000,
    "kernel/keys/root_maxbytes": 25_000_000,
}


def hierarchies() -> dict[str, str]:
    """Returns this process's group in each hierarchy of version 1, by its controllers."""
    rows = (line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines())
    return {controllers: path.lstrip("/") for _, controllers, path in rows if controllers}


def remove_group(group: Path) -> None:
    def is_removed() -> bool:
        for directory, _, _ in os.walk(group, topdown=False):
            os.rmdir(directory)
        return True

    wait_for(f"the processes in {group} to exit", is_removed, 60, retry=(OSError,))


@contextmanager
def control_groups() -> Iterator[None]:
    """Moves this process into new groups below its own, so that their limits still apply."""
    pid = str(os.getpid())
    with ExitStack() as stack:
        for controllers, path in hierarchies().items():
            parent = GROUPS / controllers.removeprefix("name=") / path
            group = parent / f"ganglion-{pid}"
            group.mkdir()
            stack.callback(remove_group, group)
            if controllers == "cpuset":
                for name in ("cpuset.cpus", "cpuset.mems"):
                    (group / name).write_text((parent / name).read_text())
            (group / "cgroup.procs").write_text(pid)
            stack.callback((parent / "cgroup.procs").write_text, pid)
        yield


def obstacle() -> str:
    if missing := CONTROLLERS - set(",".join(hierarchies()).split(",")):
        return f"it needs control groups of version 1 for {', '.join(sorted(missing))}"
    try:
        with control_groups():
            return attempt(*UNSHARE, "true").stderr.strip()
    except OSError as error:
        return f"it needs root and writable control groups ({error})"


def mount(kind: str, path: Path, options: str = "rw") -> None:
    path.mkdir(exist_ok=True)
    run("mount", "-t", kind, "-o", options, kind, path)


def cover(path: Path, text: str) -> None:
    """Hides a file behind a private one."""
    if path.exists():
        copy = Path("/run") / path.name
        copy.write_text(text)
        run("mount", "--bind", copy, path)


def prepare_namespaces(state: Path) -> None:
    require(os.getpid() == 1, "refusing to change mounts outside a new namespace")
    mount("tmpfs", Path("/run"), "mode=755")
    run("umount", "--lazy", "/sys")
    mount("sysfs", Path("/sys"), "ro")
    mount("tmpfs", GROUPS)
    for controllers in hierarchies():
        options = controllers.replace("name=", "none,name=")
        mount("cgroup", GROUPS / controllers.removeprefix("name="), options)
    for name in ("lib", "log"):
        (state / name).mkdir()
        run("mount", "--bind", state / name, f"/var/{name}")
    for name in ("kernel", "vm", "fs"):
        run("mount", "--bind", "-o", "ro", f"/proc/sys/{name}", f"/proc/sys/{name}")
    for name, value in KERNEL_SETTINGS.items():
        cover(Path("/proc/sys") / name, f"{value}\n")
    cover(Path("/dev/kmsg"), "")
    cover(Path("/etc/resolv.conf"), f"nameserver {ADDRESS}\n")
    SPARE.mkdir(mode=0o700)
    mount("proc", SPARE / "proc")
    run("mount", "--make-rshared", "/")
    run("hostname", HOST_NAME)
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "host0", "up", "type", "bridge")
    run("ip", "address", "add", f"{ADDRESS}/24", "dev", "host0")
    # This belongs to the network namespace. If Docker has to set it, it blocks other bridges.
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")


def isolate(command: list[str]) -> int:
    interrupt_on_signals()
    env = {name: text for name, text in os.environ.items() if not name.lower().endswith("_proxy")}
    env |= {"DOCKER_HOST": "unix:///run/docker.sock", "DOCKER_CONTEXT": ""}
    with tempfile.TemporaryDirectory(prefix="ganglion-isolated-") as state, control_groups():
        inside = [sys.executable, __file__, "--inside", state]
        return subprocess.call([*UNSHARE, *inside, *command], env=env)


if __name__ == "__main__":
    match sys.argv[1:]:
        case [] | ["-h" | "--help"]:
            sys.exit(__doc__)
        case ["--obstacle"]:
            print(obstacle())
        case ["--inside", directory, *words]:
            prepare_namespaces(Path(directory))
            os.execvp("tini", ["tini", "--", *words])
        case words:
            sys.exit(isolate(words))
