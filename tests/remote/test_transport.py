"""Runs deploy/sandbox/ssh.sh against a real SSH server, as `worker_host` and a sandbox command."""

import os
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from tests.harness import REPOSITORY
from tests.harness.api import HOST
from tests.harness.checks import WATCHDOG_SECONDS, wait_for
from tests.remote.box import Box

SCRIPT = REPOSITORY / "deploy/sandbox/ssh.sh"
SHELL = "/bin/sh"
# Formats for printf.
GREETINGS = [
    r"Welcome\n",
    r"Welcome",
    r"\n\none\r\n  Welcome\\\n\n",
    r"\033[1;32mWelcome\n\033[0m",
    r'{"id":1,"result":"Welcome"}\n{"id":',
    r"Welcome\0\377\342",
    r"%100000s Welcome",
]


pytestmark = [pytest.mark.namespaces, pytest.mark.needs("bwrap", "ssh")]


class Transport:
    """The claims that hold for both uses of the script."""

    @pytest.fixture(autouse=True)
    def prepare(self, root: Path, stack: ExitStack) -> None:
        self.root = root
        self.box = Box(self.root, stack)
        self.host = f"me@{HOST}:{self.box.port}"
        key = (self.root / "box/etc/host_key.pub").read_text()
        self.files = self.write("100% ssh/known_hosts", f"* {key}").parent
        shutil.copy(self.box.login_key, self.files / "id_ed25519")
        self.write("sdk/sdk-files/1/a.py", "")
        entry = self.write("entry/it's a model", "weights")
        self.env = {
            "PATH": f"{self.root}/bin:{os.environ['PATH']}",
            "LANG": "C.UTF-8",
            "TMPDIR": str(self.files),
            "PYTHONPATH": str(self.write("sdk/ganglion_sdk.py", "print('sdk')").parent),
            "GANGLION_SUBMISSION": str(entry),
            "GANGLION_SUBMISSION_DIR": str(entry.parent),
        }

    def write(self, name: str, text: str) -> Path:
        file = self.root / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def command(self, *words: str) -> list[str]:
        raise NotImplementedError

    def call(self, *words: str, data: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        return subprocess.run(
            self.command(*words),
            env=self.env,
            input=data,
            capture_output=True,
            timeout=WATCHDOG_SECONDS,
            check=False,
        )

    @contextmanager
    def started(self, *words: str) -> Iterator[subprocess.Popen[bytes]]:
        pipe = subprocess.PIPE
        with subprocess.Popen(
            self.command(*words), env=self.env, stdin=pipe, stdout=pipe, stderr=pipe, bufsize=0
        ) as process:
            try:
                yield process
            finally:
                process.terminate()

    def test_no_greeting_reaches_the_output(self) -> None:
        data = bytes(range(256)) * 4096
        for greeting in GREETINGS:
            self.box.write(".bashrc", f"printf '{greeting}'")
            done = self.call("cat", data=data)
            assert done.stdout == data, greeting
            # Authors see a sandbox's errors, and a greeting may name the host.
            assert (b"Welcome" in done.stderr) == isinstance(self, TestWorker), greeting

    def test_an_error_is_the_last_line_after_a_long_greeting(self) -> None:
        self.box.write(".bashrc", "seq 20000")
        done = self.call("sh", "-c", "echo broken >&2; exit 7")
        assert (done.returncode, done.stderr.splitlines()[-1]) == (7, b"broken")

    def test_the_command_starts_in_the_home_directory(self) -> None:
        self.box.write(".bashrc", "cd /usr")
        assert self.call("pwd").stdout == b"/srv/me\n"

    def test_a_forced_command_needs_no_marker(self) -> None:
        self.box.write(".bashrc", "exec cat")
        self.env.update(PYTHONPATH="", GANGLION_SUBMISSION="", GANGLION_SUBMISSION_DIR="")
        for reply in [b'"result":{"tasks":["sum"]}', b'"error":{"code":1,"message":"no"}']:
            data = b'{"id":1,%b}\n{"id":2,"result":null}\n' % reply
            assert self.call("true", data=data).stdout == data

    def test_an_ipv6_address_connects(self) -> None:
        self.host = f"me@[::1]:{self.box.port}"
        assert self.call("true").returncode == 0

    def test_words_arrive_unchanged(self) -> None:
        words = ["it's", "''", "", "$HOME *", "a\\n\n"]
        assert self.call("printf", "%s|", *words).stdout.decode() == "|".join([*words, ""])

    def test_single_bytes_pass_at_once(self) -> None:
        with self.started("cat") as process:
            assert process.stdin
            assert process.stdout
            for byte in (b"a", b"b"):
                process.stdin.write(byte)
                assert process.stdout.read(1) == byte

    def test_sigterm_ends_a_hung_command_and_leaves_no_files(self) -> None:
        with self.started("python3", "-c", "import signal; signal.pause()"):
            wait_for("the command runs", lambda: self.box.processes("pause") or None)
        wait_for("the command ends", lambda: not self.box.processes("pause") or None)
        assert len(list(self.files.iterdir())) == 2

    def test_no_temporary_directory_is_needed(self) -> None:
        self.env["TMPDIR"] = str(self.root / "missing")
        assert self.call("true").returncode == 0

    def test_an_unknown_host_key_is_named_and_exits_with_255(self) -> None:
        (self.files / "known_hosts").write_text("")
        done = self.call("true")
        assert done.returncode == 255
        assert b"Host key verification failed" in done.stderr.splitlines()[-1]


class TestWorker(Transport):
    def command(self, *words: str) -> list[str]:
        arguments = [str(self.files), self.host, shlex.join(words)]
        return [SHELL, "-c", SCRIPT.read_text(), "worker_host", *arguments]

    def test_the_host_gets_the_sdk(self) -> None:
        assert self.call("python3", "-m", "ganglion_sdk").stdout == b"sdk\n"


class TestSandbox(Transport):
    def command(self, *words: str) -> list[str]:
        return [SHELL, str(SCRIPT), str(self.files), self.host, "env", *words]

    def entry(self) -> bytes:
        return self.call("sh", "-c", 'cat "$GANGLION_SUBMISSION"').stdout

    def break_tar(self) -> None:
        self.write("bin/tar", f'#!/bin/sh\n{shutil.which("tar")} "$@"; exit 2').chmod(0o755)

    def test_a_cached_submission_with_a_digest_is_not_read(self) -> None:
        self.env["GANGLION_SUBMISSION_DIGEST"] = "a" * 64
        assert self.entry() == b"weights"
        self.break_tar()
        assert self.entry() == b"weights"

    def test_without_a_valid_digest_the_content_decides(self) -> None:
        for number, digest in enumerate(["", "", "x" * 64, "x" * 64]):
            self.env["GANGLION_SUBMISSION_DIGEST"] = digest
            self.write("entry/it's a model", str(number))
            assert self.entry().decode() == str(number)

    def test_a_partly_read_submission_never_runs(self) -> None:
        self.break_tar()
        for digest in ("", "a" * 64, "a" * 64):
            self.env["GANGLION_SUBMISSION_DIGEST"] = digest
            assert self.call("true").returncode == 255

    def test_a_user_may_be_percent_encoded(self) -> None:
        self.host = self.host.replace("me@", "m%65@")
        assert self.call("true").returncode == 0
