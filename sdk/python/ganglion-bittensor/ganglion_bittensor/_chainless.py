"""Makes `Subtensor`, `AsyncSubtensor` and `Metagraph` ask the node instead of a chain.

The SDK's classes are changed in place, so every alias and subclass of them follows.
"""

import asyncio
import functools
import inspect
import time
from collections.abc import Callable
from typing import Any, NoReturn

import bittensor
from bittensor.core.metagraph import AsyncMetagraph, Metagraph

from ._calls import Reads, Session, Writes
from ._sdk import CLASSES, Arguments, Unavailable, replace, respond
from .errors import UnsupportedCall

NETWORK = "ganglion"
_POLL_SECONDS = 0.1


class _Substrate(Unavailable):
    """`Subtensor.substrate`, as far as `SubtensorApi` needs it to be created and closed."""

    def __init__(self, url: str, is_async: bool) -> None:
        super().__init__("Subtensor.substrate")
        self.url, self._is_async = url, is_async

    def close(self) -> Any:
        return asyncio.sleep(0) if self._is_async else None


def install(session: Session) -> None:
    """Replaces every public method: with the node's answer, or with an error that names it."""
    for cls in CLASSES:
        handlers = _special(session, is_async=cls is bittensor.AsyncSubtensor)
        for name, member in list(vars(cls).items()):
            if name in handlers:
                replace(cls, name, handlers[name])
            elif name.startswith("_") or name == "metagraph" or not callable(member):
                continue  # `metagraph` and the property `block` only call replaced methods.
            elif name in vars(Reads):
                replace(cls, name, functools.partial(_read, session, name))
            elif name in vars(Writes):
                replace(cls, name, functools.partial(_write, session, name))
            else:
                setattr(cls, name, _refusal(f"{cls.__name__}.{name}", member))
    for cls in (Metagraph, AsyncMetagraph):
        replace(cls, "sync", functools.partial(_sync, session))


def _special(session: Session, is_async: bool) -> dict[str, Callable[[Arguments], Any]]:
    def create(arguments: Arguments) -> None:
        self, url = arguments["self"], session.node.settings.api
        self.network, self.chain_endpoint = NETWORK, url
        self.log_verbose, self._config = arguments["log_verbose"], arguments["config"]
        self.substrate = _Substrate(url, is_async)

    def block() -> int:
        return session.state.now()[0]

    def wait(arguments: Arguments) -> bool:
        target = block() + 1 if arguments["block"] is None else arguments["block"]
        while block() < target:
            time.sleep(_POLL_SECONDS)
        return True

    # Not in a thread, so that it can be cancelled.
    async def wait_async(arguments: Arguments) -> bool:
        now = await asyncio.to_thread(block)
        target = now + 1 if arguments["block"] is None else arguments["block"]
        while now < target:
            await asyncio.sleep(_POLL_SECONDS)
            now = await asyncio.to_thread(block)
        return True

    return {
        "__init__": create,
        "wait_for_block": wait_async if is_async else wait,
        **dict.fromkeys(["initialize", "__enter__", "__aenter__"], lambda given: given["self"]),
        **dict.fromkeys(["close", "__exit__", "__aexit__"], lambda _: None),
    }


def _invoke(method: Callable[..., Any], arguments: Arguments) -> Any:
    wanted = inspect.signature(method).parameters
    return method(**{name: value for name, value in arguments.items() if name in wanted})


def _read(session: Session, name: str, arguments: Arguments) -> Any:
    reads = Reads(session, session.view(f"Subtensor.{name}", arguments))
    return _invoke(getattr(reads, name), arguments)


def _write(session: Session, name: str, arguments: Arguments) -> Any:
    def change() -> str:
        writes = Writes(session, session.view(f"Subtensor.{name}", arguments))
        return str(_invoke(getattr(writes, name), arguments))

    return respond(name, arguments, change)


def _refusal(call: str, original: Any) -> Any:
    @functools.wraps(original)
    def refuse(*_: object, **__: object) -> NoReturn:
        raise UnsupportedCall(call)

    return refuse


def _sync(session: Session, arguments: Arguments) -> None:
    metagraph = arguments["self"]
    session.pace()
    asked = {"netuid": metagraph.netuid, "mechid": getattr(metagraph, "mechid", 0)}
    view = session.view("Metagraph.sync", arguments | asked)
    view.fill(metagraph, metagraph.lite if arguments["lite"] is None else arguments["lite"])
    session.read = view.snapshot
    cls = bittensor.AsyncSubtensor if isinstance(metagraph, AsyncMetagraph) else bittensor.Subtensor
    metagraph.subtensor = arguments["subtensor"] or metagraph.subtensor or cls()
    # `Metagraph.save` names its directory after the network, and must not mix with finney's files.
    metagraph.network, metagraph.chain_endpoint = NETWORK, session.node.settings.api
