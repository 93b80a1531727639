"""Gives a `Subtensor` a connection of its own in each process, thread and event loop.

The SDK's one connection fails if threads share it, after a fork, and in a second `asyncio.run`.
It also keeps a metagraph from being pickled.
"""

import asyncio
import os
import threading
import weakref
from typing import Any

from async_substrate_interface import AsyncSubstrateInterface, SubstrateInterface


class _Connection:
    def __init__(self, client: Any) -> None:
        self.client, self._pid, self._loop = client, os.getpid(), None
        # The client's caches keep it alive, so it would stay open after its thread or its owner.
        if isinstance(client, SubstrateInterface):
            weakref.finalize(self, _close, client, self._pid)

    def is_usable(self) -> bool:
        is_async = isinstance(self.client, AsyncSubstrateInterface)
        loop: Any = asyncio._get_running_loop() if is_async else None
        self._loop = self._loop or loop
        return self._pid == os.getpid() and loop in (None, self._loop)


def _close(client: Any, pid: int) -> None:
    if pid == os.getpid():
        client.ws.close()
    else:
        client.ws = None  # The socket is the parent's.


class _PerThread(threading.local):
    connection: _Connection | None = None

    def __reduce__(self) -> tuple[Any, ...]:
        return _PerThread, ()


def _local(subtensor: Any) -> Any:
    return vars(subtensor).setdefault("_ganglion_connections", _PerThread())


def _get(subtensor: Any) -> Any:
    local = _local(subtensor)
    while local.connection is None or not local.connection.is_usable():
        local.connection = _Connection(subtensor._get_substrate())
    return local.connection.client


def _set(subtensor: Any, client: Any) -> None:
    _local(subtensor).connection = _Connection(client)


def install(cls: Any) -> None:
    cls.substrate = property(_get, _set)
    # This cache keeps 128 objects connected, and the client has the same one.
    cls._get_block_hash = cls._get_block_hash.__wrapped__
