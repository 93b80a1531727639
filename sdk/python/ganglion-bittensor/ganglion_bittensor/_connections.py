"""Gives a `Subtensor` a connection of its own in each process, thread and event loop.

The SDK's one connection fails if threads share it, after a fork, and in a second `asyncio.run`.
It also keeps a metagraph from being pickled.
"""

import asyncio
import os
import threading
import weakref
from collections import deque
from collections.abc import Callable
from typing import Any

from async_substrate_interface import AsyncSubstrateInterface, SubstrateInterface

from ._report import differs

_IDLE_MAX = 8


class _Connection:
    def __init__(self, client: Any) -> None:
        self.client, self._pid, self._loop = client, os.getpid(), None
        # The client's caches keep it alive, so it would stay open after its owner.
        if isinstance(client, SubstrateInterface):
            weakref.finalize(self, _close, client, self._pid)

    def is_usable(self) -> bool:
        is_async = isinstance(self.client, AsyncSubstrateInterface)
        loop: Any = asyncio._get_running_loop() if is_async else None
        self._loop = self._loop or loop
        return self._pid == os.getpid() and loop in (None, self._loop)


def _close(client: Any, pid: int) -> None:
    if pid == os.getpid():
        client.close()
    else:
        client.ws = None  # The socket is the parent's.


class _Lease:
    """Hands a thread's connection on when the thread ends: a new one takes about a second."""

    def __init__(self, connection: _Connection, idle: deque[_Connection]) -> None:
        self.connection, self._idle = connection, idle

    def __del__(self) -> None:
        self._idle.append(self.connection)


class _Pool:
    def __init__(self) -> None:
        self._local = threading.local()
        self._idle: deque[_Connection] = deque(maxlen=_IDLE_MAX)
        self._is_used = False

    def __reduce__(self) -> tuple[Any, ...]:
        differs("pickling or copying a Subtensor fails in the SDK")
        return _Pool, ()

    def get(self, connect: Callable[[], Any]) -> Any:
        if not hasattr(self._local, "lease"):
            if self._is_used:
                differs("threads share a Subtensor, which fails in the SDK if their calls overlap")
            try:
                self._local.lease = _Lease(self._idle.pop(), self._idle)
            except IndexError:
                self.set(connect())
        while not (last := self._local.lease.connection).is_usable():
            differs("reusing a Subtensor after a fork or in another event loop fails in the SDK")
            client = connect()
            if isinstance(client, AsyncSubstrateInterface):
                client.runtime_cache = last.client.runtime_cache  # The decoded metadata.
            self.set(client)
        return last.client

    def set(self, client: Any) -> None:
        self._is_used = True
        if hasattr(self._local, "lease"):
            self._local.lease.connection = _Connection(client)
        else:
            self._local.lease = _Lease(_Connection(client), self._idle)


def _pool(subtensor: Any) -> Any:
    return vars(subtensor).setdefault("_ganglion_pool", _Pool())


def install(cls: Any) -> None:
    cls.substrate = property(
        lambda self: _pool(self).get(self._get_substrate),
        lambda self, client: _pool(self).set(client),
    )
    # This cache keeps 128 objects connected, and the client has the same one.
    cls._get_block_hash = cls._get_block_hash.__wrapped__
