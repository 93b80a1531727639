"""Keeps the SDK on this machine: no address lookups, axons on loopback, and no remote chain."""

import functools
from typing import Any
from urllib.parse import urlsplit

import async_substrate_interface
import bittensor
from bittensor.utils import networking

from ._endpoint import is_loopback
from ._patch import Arguments, before, force
from ._sdk import CLASSES
from .errors import SetupError

ADDRESS = "127.0.0.1"


def refuse_remote_chains() -> None:
    for name in ("SubstrateInterface", "AsyncSubstrateInterface"):
        cls = getattr(async_substrate_interface, name)
        before(cls, "__init__", lambda given: _check(given["url"]))
    for cls in CLASSES:
        before(cls, "__init__", _check_fallbacks)


def confine_axons() -> None:
    networking.get_external_ip = lambda: ADDRESS
    force(bittensor.Axon, "__init__", ip=ADDRESS, external_ip=ADDRESS)
    original = bittensor.Axon.__init__

    @functools.wraps(original)
    def init(self: Any, *args: Any, **kwargs: Any) -> None:
        original(self, *args, **kwargs)
        self.fast_config.host = ADDRESS  # The SDK listens on all interfaces, whatever `ip` is.

    bittensor.Axon.__init__ = init


def _check_fallbacks(arguments: Arguments) -> None:
    for name in ("fallback_endpoints", "archive_endpoints"):
        for url in arguments[name] or []:
            _check(url)


def _check(url: str) -> None:
    host = urlsplit(url if "://" in url else f"ws://{url}").hostname or ""
    if not is_loopback(host):
        raise SetupError(
            f"refusing to connect to the chain at {host}, because --loopback is on: "
            "select a local chain with --subtensor.network ws://127.0.0.1:PORT"
        )
