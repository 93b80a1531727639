"""Without a chain: `Subtensor` and `AsyncSubtensor` of SDKs 9 and 10 use the endpoint."""

import functools
import inspect
from typing import Any, NoReturn

from . import _connections, _reads, _writes
from ._clients import NETWORK
from ._failures import translated
from ._patch import around, force, within
from ._sdk import CLASSES
from .errors import UnsupportedCall

_SHIMS = _reads.SHIMS | _writes.SHIMS


def install(url: str) -> None:
    for cls in CLASSES:
        cls.setup_config = staticmethod(lambda *_, **__: (url, NETWORK))
        others = dict.fromkeys(["fallback_endpoints", "archive_endpoints"])
        force(cls, "_get_substrate", retry_forever=False, _mock=False, **others)
        _connections.install(cls)
        for name, member in list(vars(cls).items()):
            if name.startswith("_") or not inspect.isfunction(member):
                continue
            call = f"{cls.__name__}.{name}"
            if name in _SHIMS:
                around(cls, name, _SHIMS[name])
            elif name != "sign_and_send_extrinsic" and _takes_wallet(member):
                setattr(cls, name, _refusal(call, member))
            within(cls, name, functools.partial(translated, call))
    _reads.pace_metagraphs(url)
    _reads.accept_loose_parameters()
    _reads.decode_long_commitments()


def _takes_wallet(method: Any) -> bool:
    return "wallet" in inspect.signature(method).parameters


def _refusal(call: str, original: Any) -> Any:
    """The SDK would ask for a password or solve a proof of work, and then hide the refusal."""

    @functools.wraps(original)
    def refuse(*_: object, **__: object) -> NoReturn:
        raise UnsupportedCall(call)

    return refuse
