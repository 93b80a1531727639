"""Keeps the SDK on this machine: no address lookups, axons on loopback, and no remote chain."""

import functools
import ipaddress
from collections.abc import Callable
from typing import Any
from urllib.parse import urlsplit

import async_substrate_interface
import bittensor
from bittensor.utils import networking

from ._sdk import CLASSES, Arguments, binder
from .errors import SetupError

ADDRESS = "127.0.0.1"


def install() -> None:
    networking.get_external_ip = lambda: ADDRESS
    _confine_axons()
    for name in ("SubstrateInterface", "AsyncSubstrateInterface"):
        _before_init(getattr(async_substrate_interface, name), lambda given: _check(given["url"]))
    for cls in CLASSES:
        _before_init(cls, _check_fallbacks)


def _confine_axons() -> None:
    _before_init(bittensor.Axon, lambda given: given.update(ip=ADDRESS, external_ip=ADDRESS))
    original = bittensor.Axon.__init__

    @functools.wraps(original)
    def init(self: Any, *args: Any, **kwargs: Any) -> None:
        original(self, *args, **kwargs)
        self.fast_config.host = ADDRESS  # The SDK listens on all interfaces, whatever `ip` is.

    bittensor.Axon.__init__ = init


def _before_init(cls: Any, adjust: Callable[[Arguments], None]) -> None:
    original = cls.__init__
    bind = binder(original)

    @functools.wraps(original)
    def init(*args: Any, **kwargs: Any) -> None:
        arguments = bind(*args, **kwargs)
        adjust(arguments)
        original(**arguments)

    cls.__init__ = init


def _check_fallbacks(arguments: Arguments) -> None:
    for name in ("fallback_endpoints", "archive_endpoints"):
        for url in arguments[name] or []:
            _check(url)


def _check(url: str) -> None:
    host = urlsplit(url if "://" in url else f"ws://{url}").hostname or ""
    try:
        is_local = ipaddress.ip_address(host).is_loopback
    except ValueError:
        is_local = host == "localhost"
    if not is_local:
        raise SetupError(
            f"refusing to connect to the chain at {host}, because --loopback is on: "
            "select a local chain with --subtensor.network ws://127.0.0.1:PORT"
        )
