"""Starts `ganglion subtensor` for a neuron, or checks the address of a running one."""

import fcntl
import ipaddress
import os
import select
import socket
import subprocess
import sys
from pathlib import Path
from urllib.parse import urlsplit

from ._settings import URL_VARIABLE, VARIABLE
from .errors import NodeError, SetupError

_START_SECONDS = 90
_CONNECT_SECONDS = 10
# Shell scripts use the descriptors below this one by number.
_FIRST_DESCRIPTOR = 10


def start(binary: str | None, options: list[str]) -> str:
    """Returns the URL of a new endpoint, which ends after this process and its descendants."""
    if binary is None:
        raise SetupError(
            "cannot run `ganglion subtensor`: install the ganglion-node wheel, "
            "or set GANGLION_BINARY"
        )
    words = [binary, "subtensor", "--json", "--until-stdin-closes", *options]
    # A session of its own gets no Ctrl-C, and has no terminal on which to ask for a password.
    with subprocess.Popen(
        [sys.executable, "-I", "-S", str(Path(__file__).with_name("_keeper.py")), *words],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        env={k: v for k, v in os.environ.items() if k not in (URL_VARIABLE, VARIABLE)},
        start_new_session=True,
        text=True,
    ) as keeper:
        assert keeper.stdin and keeper.stdout
        if not select.select([keeper.stdout], [], [], _START_SECONDS)[0]:
            raise NodeError(f"`ganglion subtensor` did not start in {_START_SECONDS} s")
        url: str = keeper.stdout.readline(1024).strip()
        if not url:
            raise SetupError(
                f"`ganglion subtensor` did not start: see its error above, and check that {binary} "
                "has the launcher's version"
            )
        fcntl.fcntl(keeper.stdin, fcntl.F_DUPFD, _FIRST_DESCRIPTOR)  # This copy survives `exec`.
    return url


def checked(text: str) -> str:
    """Returns the URL of a running endpoint."""
    try:
        parts = urlsplit(text if "://" in text else f"ws://{text}")
        host, port = parts.hostname or "", parts.port
        if parts.scheme != "ws" or "@" in text or not (port and is_loopback(host)):
            raise ValueError
    except ValueError:
        raise SetupError(
            "invalid endpoint: expected a loopback URL like ws://127.0.0.1:9944"
        ) from None
    url = f"ws://{parts.netloc}"
    try:
        socket.create_connection((host, port), _CONNECT_SECONDS).close()
    except OSError:
        raise NodeError(
            f"cannot reach the endpoint at {url}: start it with `ganglion subtensor`, "
            f"or leave out --endpoint and {URL_VARIABLE}"
        ) from None
    return url


def is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"
