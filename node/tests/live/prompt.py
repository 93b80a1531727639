"""Interrupts a password prompt on a pseudo-terminal; prints the exit status and echo flag."""

import fcntl
import os
import subprocess
import sys
import termios
import time


def echoes(terminal: int) -> bool:
    return bool(termios.tcgetattr(terminal)[3] & termios.ECHO)


def interrupt(how: str) -> None:
    keyboard, terminal = os.openpty()
    process = subprocess.Popen(
        [sys.argv[1], "keys", "new", "--name", "k"],
        stdin=terminal,
        stdout=terminal,
        stderr=terminal,
        start_new_session=True,
        preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0),
    )
    try:
        deadline = time.monotonic() + 60
        while echoes(terminal):
            if time.monotonic() > deadline:
                sys.exit("the prompt did not appear")
            time.sleep(0.01)
        if how == "Ctrl-C":
            os.write(keyboard, b"secr\x03")
        else:
            process.terminate()
        print(f"{how}: status {process.wait(60)}, echo {echoes(terminal)}")
    finally:
        process.kill()


interrupt("Ctrl-C")
interrupt("SIGTERM")
