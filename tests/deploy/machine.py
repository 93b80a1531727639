"""A Debian 13 machine under systemd-nspawn, without a network, or in the test's own."""

import json
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tests.harness import REPOSITORY
from tests.harness.checks import CheckError, CommandError, until
from tests.harness.processes import attempt, path_in, run

SUDOERS = "Defaults !fqdn\n%sudo ALL=(ALL) NOPASSWD: ALL\n"


class Machine:
    process: subprocess.Popen[bytes]

    def __init__(self, root: Path, shares_network: bool = False) -> None:
        self.root, self.shares_network = root, shares_network

    def boot(self) -> None:
        flags = "--boot --register=no --keep-unit --resolv-conf=off -q"
        if not self.shares_network:
            flags += " --private-network"
        words = ["systemd-nspawn", "-D", str(self.root), "--link-journal=no", "--console=read-only"]
        calls = "landlock_create_ruleset landlock_add_rule landlock_restrict_self"
        words += [f"--system-call-filter={calls}", *flags.split()]
        self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        until(
            "systemd runs",
            lambda: self.init() and self.holds("systemctl is-active multi-user.target"),
            90,
        )

    def init(self) -> str:
        return attempt("pgrep", "-P", str(self.process.pid), "-x", "systemd").stdout.strip()

    def halt(self) -> None:
        self.process.terminate()
        self.process.wait(120)

    def sh(self, script: str, user: str = "root") -> str:
        words = ["nsenter", "-t", self.init(), "-a", "env", "-i", "/sbin/runuser", "-l", user, "-c"]
        return run(*words, f"set -e\n{script}").strip()

    def holds(self, script: str, user: str = "root") -> bool:
        try:
            self.sh(script, user)
        except CommandError:
            return False
        return True

    def ask(self, command: str, user: str = "root") -> Any:
        """Returns a command's JSON, or an empty object if it fails."""
        try:
            return json.loads(self.sh(f"ganglion {command} --json", user))
        except CommandError:
            return {}

    def add_users(self, *users: str) -> None:
        self.sh("\n".join(f"useradd -m -s /bin/bash -G sudo {user}" for user in users))

    def unpack(self, release: Path, directory: str) -> None:
        """Unpacks a tarball, or puts an executable into a tarball's layout."""
        tree = self.root / directory.lstrip("/")
        for part in ("bin", "share"):
            (tree / part).mkdir(parents=True)
        if release.name.endswith(".tar.gz"):
            run("tar", "-xf", release, "--strip-components", "1", "-C", tree)
        else:
            run("strip", "-o", tree / "bin/ganglion", release)
            shutil.copytree(REPOSITORY / "deploy/systemd", tree / "deploy/systemd")

    def join(self, user: str, line: str, flags: str) -> None:
        """Joins by invitation, and leaves the node stopped."""
        self.sh(
            f"ganglion join {line} --yes --allow-code all {flags} >log 2>&1 & echo $! >pid", user
        )
        until(
            f"{user} has joined",
            lambda: self.holds("grep ^Joined log || ! kill -0 $(cat pid)", user),
            300,
        )
        if self.holds("ganglion service install", user):
            raise CheckError(f"{user}: the service of a running node was installed")
        self.sh("kill $(cat pid); tail --pid $(cat pid) -f /dev/null", user)


def shipped(binary: Path) -> Path:
    """Returns the release's tarball in $GANGLION_TARBALL, or else the executable."""
    return Path(os.environ.get("GANGLION_TARBALL") or binary).resolve()


@contextmanager
def booted(shares_network: bool = False) -> Iterator[Machine]:
    """Boots a copy of $DEBIAN_ROOT, and prints the nodes' logs after a failed check."""
    with tempfile.TemporaryDirectory(prefix="ganglion-service-") as work:
        machine = Machine(Path(work) / "machine", shares_network)
        run("cp", "-a", path_in("DEBIAN_ROOT"), machine.root)
        (machine.root / "etc/sudoers.d/test").write_text(SUDOERS)
        try:
            machine.boot()
            yield machine
        except CheckError:
            print(
                machine.sh(
                    "journalctl -n 30 -u 'ganglion*' || true; cd /home && tail */log || true"
                )
            )
            raise
        finally:
            machine.halt()


def has_work(report: dict[str, Any]) -> bool:
    """Whether the node answered, or gave a score, in one of `ganglion rounds`."""
    if report["miner"]:
        return bool(report["miner"]["answered"])
    return any(one["score"] for one in (report["validator"] or {}).get("miners", []))
