"""Stops a running call when the node cancels it."""

import contextlib
import threading
from collections.abc import Callable, Iterator

from .errors import Cancelled


class Cancellation:
    """The cancellation state of one call. Any thread may cancel."""

    def __init__(self) -> None:
        self.event = threading.Event()
        self._lock = threading.Lock()
        self._interrupt: Callable[[], object] | None = None

    def cancel(self) -> None:
        """Sets the event, and interrupts the call's async code."""
        with self._lock:
            if not self.event.is_set():
                self.event.set()
                if self._interrupt is not None:
                    self._interrupt()

    def check(self) -> None:
        """Raises Cancelled if the call is cancelled."""
        if self.event.is_set():
            raise Cancelled

    @contextlib.contextmanager
    def interrupting_task(self) -> Iterator[None]:
        """Within the block, cancelling the call cancels the current asyncio task."""
        import asyncio

        loop, task = asyncio.get_running_loop(), asyncio.current_task()

        def interrupt() -> None:
            if task is not None:
                task.cancel()

        with self._lock:
            self._interrupt = lambda: loop.call_soon_threadsafe(interrupt)
            if self.event.is_set():
                self._interrupt()
        try:
            yield
        except asyncio.CancelledError:
            self.check()
            raise
        finally:
            task = None  # Disarms an interrupt that is already scheduled.
            with self._lock:
                self._interrupt = None
