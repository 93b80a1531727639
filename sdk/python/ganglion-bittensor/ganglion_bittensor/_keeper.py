"""Runs the endpoint for as long as the neuron or one of its descendants does.

The launcher runs this file as a script, with the endpoint's command as its arguments. Standard
input is a pipe that the neuron holds. The endpoint's is a pipe that this process holds, so no way
of killing either leaves it behind.
"""

import contextlib
import glob
import json
import os
import subprocess
import sys
import threading
import time

_POLL_SECONDS = 0.2
_RESTART_SECONDS = 1
_STOP_SECONDS = 10
_BYTES_MAX = 1 << 23


def _has(path: str, entry: bytes) -> bool:
    try:
        with open(path, "rb") as file:
            return entry in file.read(_BYTES_MAX).split(b"\0")
    except OSError:
        return False


def _wait_for_users(url: str) -> None:
    while os.read(0, 4096):
        pass
    # `subprocess` and daemons close the pipe, but keep the environment. One scan can miss a
    # process that is starting.
    entry, misses = f"GANGLION_SUBTENSOR_URL={url}".encode(), 0
    while misses < 2:
        user = next((path for path in glob.glob("/proc/[0-9]*/environ") if _has(path, entry)), None)
        misses = 0 if user else misses + 1
        time.sleep(_POLL_SECONDS)
        while user and _has(user, entry):
            time.sleep(_POLL_SECONDS)


def _start(address: str) -> "subprocess.Popen[bytes]":
    words = [*sys.argv[1:], f"--listen={address}"]
    return subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)


def _stop(endpoint: "subprocess.Popen[bytes]") -> None:
    with endpoint:
        assert endpoint.stdin
        endpoint.stdin.close()
        try:
            endpoint.wait(_STOP_SECONDS)
        except subprocess.TimeoutExpired:
            endpoint.kill()


def main() -> None:
    # A neuron that waits for all its children, or kills them, must not find this one.
    if os.fork():
        return
    endpoint = _start("127.0.0.1:0")
    assert endpoint.stdout
    try:
        url = json.loads(endpoint.stdout.readline(_BYTES_MAX))["url"]
        os.write(1, f"{url}\n".encode())
    except (ValueError, LookupError, TypeError, BrokenPipeError):
        return _stop(endpoint)  # The launcher reports the missing line.
    users = threading.Thread(target=_wait_for_users, args=(url,), daemon=True)
    users.start()
    while users.is_alive():
        if (code := endpoint.poll()) is not None:
            _stop(endpoint)
            with contextlib.suppress(OSError):
                os.write(2, b"ganglion-bittensor: restarting the endpoint: exit code %d\n" % code)
            with contextlib.suppress(OSError):  # An upgrade may be replacing the executable.
                endpoint = _start(url.removeprefix("ws://"))
        users.join(_RESTART_SECONDS)
    _stop(endpoint)


if __name__ == "__main__":
    main()
