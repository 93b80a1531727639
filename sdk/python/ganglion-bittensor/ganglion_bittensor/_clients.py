"""Points the libraries that open connections to a chain at the endpoint, whatever URL they get."""

import contextlib
import os
from collections.abc import Iterator
from importlib import import_module
from typing import Any
from urllib.parse import urlsplit
from urllib.request import getproxies

from ._failures import connecting, of_response, translated
from ._patch import Arguments, before, force, within
from ._report import watch_client

# The SDKs name directories and cache entries after the network.
NETWORK = "ganglion"
OLDER_CODE = "Code with axons, or for an older SDK, needs `pip install 'bittensor<11'`"
LOOKUPS = ("query", "query_map", "create_storage_key", "runtime_call")


def _async_substrate_interface(package: Any, url: str, strict: bool) -> None:
    """The client of SDKs 9 and 10, and of btcli 9. It keys its disk cache by `url`."""

    # Without this, the client takes a failed read of storage for the item's default.
    def check(arguments: Arguments) -> None:
        if error := of_response(arguments["response"], package.errors.SubstrateRequestException):
            raise error

    for cls in (package.SubstrateInterface, package.AsyncSubstrateInterface):
        # Subclasses assign these when they move to a fallback or an archive.
        cls.url = cls.chain_endpoint = property(lambda _: url, lambda *_: None)
        watch_client(cls, strict)
        if strict:
            continue
        before(cls, "_process_response", check)
        for name in (*LOOKUPS, "compose_call", "_make_rpc_request"):
            within(cls, name, translated)
    socket = package.async_substrate.Websocket
    force(socket, "__init__", ws_url=url, ssl_context=None)
    for cls in (package.SubstrateInterface, socket):
        before(cls, "__init__", lambda _: _bypass_proxy(url))
        if not strict:
            within(cls, "connect", lambda: connecting(url))


def _substrateinterface(package: Any, url: str, strict: bool) -> None:
    cls = package.SubstrateInterface
    others = dict.fromkeys(["websocket", "chainspec", "relay_chainspecs", "relay_chain_ids"])
    force(cls, "__init__", url=url, use_remote_preset=False, **others)
    before(cls, "__init__", lambda _: _bypass_proxy(url))
    watch_client(cls, strict)
    if strict:
        return
    within(cls, "__init__", lambda: connecting(url))
    for name in (*LOOKUPS, "compose_call", "rpc_request"):
        within(cls, name, translated)


def _sdk_11(package: Any, url: str, strict: bool) -> None:
    """Version 11 has its own client. It keys cached metadata by the genesis hash."""
    session = import_module("bittensor._transport.rpc").RpcSession
    force(session, "__init__", url=url, fallback_urls=None)
    before(session, "__init__", lambda _: _bypass_proxy(url))
    for name in ("bittensor.client", "bittensor._subtensor"):
        vars(import_module(name))["resolve_endpoint"] = lambda _: (NETWORK, url)
    # Its btcli caches these under the network that the user named.
    config = import_module("bittensor.config")
    for name in vars(config).keys() & {
        "load_subnet_names",
        "save_subnet_names",
        "subnet_names_fresh",
    }:
        force(config, name, network=NETWORK)
    watch_client(import_module("bittensor._transport.interface").SubstrateConnection, strict)
    if not strict and "__getattr__" in vars(package):
        within(package, "__getattr__", _hint_at_version_10)


@contextlib.contextmanager
def _hint_at_version_10() -> Iterator[None]:
    try:
        yield
    except AttributeError as error:
        raise AttributeError(f"{error}. {OLDER_CODE}") from None


def _bypass_proxy(url: str) -> None:
    # WebSocket libraries use a configured proxy even for loopback.
    proxies, host = getproxies(), urlsplit(url).hostname or ""
    direct = [one for one in proxies.pop("no", "").split(",") if one]
    if proxies and host not in direct and direct != ["*"]:
        os.environ["no_proxy"] = ",".join([*direct, host])


REDIRECTS = {
    "async_substrate_interface": _async_substrate_interface,
    "substrateinterface": _substrateinterface,
    "bittensor": _sdk_11,
}
