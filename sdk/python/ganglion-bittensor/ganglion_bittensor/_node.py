"""Access to a node: its HTTP API, and the `ganglion` executable."""

import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from typing import Any

from ganglion_sdk import ApiError, Client

from ._settings import Settings
from ._text import log, printable
from .errors import NodeError, Rejected, SetupError

# Stock neurons end their main loop at the first exception, so a node's restart must not cause one.
PATIENCE_SECONDS = 60.0
_RETRY_SECONDS = 0.5
_TRANSIENT = (None, 429, 502, 503)


class Node:
    """A node's API. Requests are repeated for `patience` seconds while it is down or busy."""

    def __init__(self, settings: Settings, patience: float = PATIENCE_SECONDS) -> None:
        self.settings = settings
        self._patience = patience
        self._client = Client(settings.api, token_file=settings.token_file)

    def get(self, path: str, **query: str | int) -> Any:
        """Returns the response of a GET route."""
        try:
            return self._patiently(lambda: self._client.get(path, **query))
        except ApiError as error:
            raise NodeError(_sentences(error)) from None

    def find(self, path: str) -> Any:
        """Returns the response of a GET route, or None if the node has no such thing."""
        try:
            return self._patiently(lambda: self._client.get(path))
        except ApiError as error:
            if error.status == 404:
                return None
            raise NodeError(_sentences(error)) from None

    def post(self, path: str, body: object) -> Any:
        """Sends `body` with the token. The route must be idempotent."""
        if self.settings.token_file is None:
            raise Rejected(f"POST {path} needs the node's API token: pass --api-token-file")
        try:
            return self._patiently(lambda: self._client.post(path, body))
        except ApiError as error:
            raise Rejected(_sentences(error)) from None
        except NodeError:
            raise
        except (OSError, ValueError) as error:
            raise Rejected(f"cannot read the node's API token: {printable(error)}") from None

    def _patiently(self, request: Callable[[], Any]) -> Any:
        end = None
        while True:
            try:
                return request()
            except ApiError as error:
                if error.status not in _TRANSIENT:
                    raise
                if end is None:
                    end = time.monotonic() + self._patience
                    if self._patience:
                        log(f"{error.message}; trying again for {self._patience:g} s")
                if time.monotonic() >= end:
                    hint = error.hint or "Start it with `ganglion run`, or select one with --api."
                    raise NodeError(f"{error.message}. {hint}") from None
            time.sleep(_RETRY_SECONDS)


def _sentences(error: ApiError) -> str:
    return f"{error.message}. {error.hint}" if error.hint else error.message


def find_binary() -> str | None:
    """Returns the path of $GANGLION_BINARY, or of `ganglion` beside Python or on PATH."""
    named = os.environ.get("GANGLION_BINARY")
    path = os.pathsep.join([os.path.dirname(sys.executable), os.environ.get("PATH", os.defpath)])
    found = shutil.which(named or "ganglion", path=path)
    if named and found is None:
        raise SetupError(f"GANGLION_BINARY is not an executable: {named}")
    return found and os.path.abspath(found)


def command(binary: str | None, home: str | None, words: Sequence[str], seconds: float = 60) -> Any:
    """Runs `ganglion --json WORDS` and returns its output. Raises Rejected with its error."""
    name = f"`ganglion {' '.join(words[:2])}`"
    if binary is None:
        raise Rejected(
            f"cannot run {name}: install the ganglion-node wheel, or set GANGLION_BINARY"
        )
    arguments = [binary, "--json", *([f"--home={home}"] if home else []), *words]
    try:
        # A session of its own has no terminal, so an encrypted key fails instead of prompting.
        done = subprocess.run(
            arguments,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=seconds,
            start_new_session=True,
        )
    except subprocess.TimeoutExpired:
        raise NodeError(
            f"{name} did not finish in {seconds:.0f} s; check `ganglion status`"
        ) from None
    except OSError as error:
        raise Rejected(f"cannot run {binary}: {error.strerror}") from None
    if done.returncode != 0:
        raise Rejected(f"{name} failed: {_reason(done.stderr) or f'exit code {done.returncode}'}")
    try:
        return json.loads(done.stdout)
    except ValueError:
        raise Rejected(f"{name} printed no JSON: is {binary} Ganglion's executable?") from None


def _reason(stderr: bytes) -> str:
    last = stderr.decode(errors="replace").strip().rpartition("\n")[2]
    try:
        error = json.loads(last)["errors"][0]
        return printable(f"{error['message']}. {error.get('cure') or ''}".strip())
    except (ValueError, LookupError, TypeError):
        return printable(last)
