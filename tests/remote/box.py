"""A rented machine, which is an SSH server with its own files, and a link that can be cut."""

import os
import select
import socket
import threading
from contextlib import ExitStack, suppress
from pathlib import Path

from tests.harness.api import HOST, free_port
from tests.harness.checks import until
from tests.harness.processes import Process, Word, run

NAME = "rented-box"
USER = 4242
# A connection that sends more than this is the upload of a submission.
UPLOAD_BYTES = 400_000
SERVER = """
ListenAddress {host}:{port}
ListenAddress [::1]:{port}
HostKey /etc/host_key
PidFile none
PasswordAuthentication no
Subsystem sftp internal-sftp
ClientAliveInterval 5
"""


class Link:
    """Relays TCP connections. A reset closes them, and a silenced one passes no more bytes."""

    def __init__(self, target: int, stack: ExitStack) -> None:
        self.target = target
        self.listener = stack.enter_context(socket.create_server((HOST, 0)))
        # Closing alone leaves `_accept` waiting, and it could take the next link's connections.
        stack.callback(self.listener.shutdown, socket.SHUT_RDWR)
        self.port: int = self.listener.getsockname()[1]
        self.is_down = False
        self.cuts_next_upload = False
        self.uploads = 0
        self._states: dict[socket.socket, str] = {}
        threading.Thread(target=self._accept, daemon=True).start()

    def reset(self) -> None:
        self._states.update(dict.fromkeys(list(self._states), "reset"))

    def silence(self) -> None:
        self._states.update(dict.fromkeys(list(self._states), "silent"))

    def _accept(self) -> None:
        with suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                self._states[client] = "silent" if self.is_down else "open"
                threading.Thread(target=self._relay, args=(client,), daemon=True).start()

    def _relay(self, client: socket.socket) -> None:
        sent = 0
        with suppress(OSError), client, socket.create_connection((HOST, self.target)) as server:
            while self._states[client] != "reset":
                for source in select.select([client, server], [], [], 0.05)[0]:
                    if not (data := source.recv(1 << 16)):
                        return
                    if self._states[client] == "open":
                        (server if source is client else client).sendall(data)

                    before, sent = sent, sent + len(data) * (source is client)
                    if before < UPLOAD_BYTES <= sent:
                        self.uploads += 1
                        if self.cuts_next_upload:
                            self.cuts_next_upload = False
                            return


class Box:
    """The server sees only /usr and its own directories, so it has neither keys nor the SDK."""

    def __init__(self, root: Path, stack: ExitStack) -> None:
        self.home, etc, port = root / "box/home", root / "box/etc", free_port()
        (self.home / ".ssh").mkdir(parents=True)
        etc.mkdir()
        (etc / "sshd_config").write_text(SERVER.format(host=HOST, port=port))
        accounts = ["root:*:0:0::/:", "sshd:*:99:99::/:", f"me:*:{USER}:{USER}::/srv/me:"]
        (etc / "passwd").write_text("".join(f"{account}/bin/bash\n" for account in accounts))
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", etc / "host_key")

        # The key with which the provider lets its customer in.
        self.login_key = root / "box/login"
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.login_key)
        self.write(".ssh/authorized_keys", self.login_key.with_suffix(".pub").read_text())

        words: list[Word] = ["bwrap", "--unshare-pid", "--die-with-parent"]
        for name in ("/usr", "/bin", "/lib", "/lib64"):
            words += ["--ro-bind-try", name, name]
        words += ["--ro-bind", etc, "/etc", "--dir", "/srv", "--bind", self.home, "/srv/me"]
        words += ["--proc", "/proc", "--dev", "/dev", "--dir", "/run/sshd"]
        words += ["/usr/sbin/sshd", "-De", "-f", "/etc/sshd_config"]
        server = stack.enter_context(Process(words, root / "sshd.log"))
        until("the SSH server listens", lambda: "listening" in server.log.read_text(), 30)

        self.port = port
        self.link = Link(port, stack)
        self.address = f"me@{NAME}:{self.link.port}"

    def write(self, name: str, text: str) -> None:
        (self.home / name).parent.mkdir(parents=True, exist_ok=True)
        (self.home / name).write_text(text)
        run("chown", "-R", f"{USER}:{USER}", self.home)

    def processes(self, word: str) -> int:
        """Counts the Python processes of the box's user that have this word in their command."""
        count = 0
        for process in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                command = (process / "cmdline").read_text()
                is_match = command.startswith("python3") and word in command
                count += is_match and os.stat(process).st_uid == USER
        return count
