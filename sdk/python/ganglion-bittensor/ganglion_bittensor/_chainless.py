"""Without a chain: `Subtensor` and `AsyncSubtensor` of SDKs 9 and 10 use the endpoint."""

import functools
import inspect
from typing import Any, NoReturn

from bittensor.core import chain_data, metagraph, types

from . import _connections, _reads, _report, _writes
from ._clients import NETWORK
from ._failures import translated
from ._patch import around, force, within
from ._sdk import CLASSES
from .errors import UnsupportedCall

_SHIMS = _reads.SHIMS | _writes.SHIMS
_RESULTS = (
    "DynamicInfo",
    "ExtrinsicResponse",
    "MetagraphInfo",
    "MetagraphInfoEmissions",
    "MetagraphInfoParams",
    "MetagraphMixin",
    "NeuronInfo",
    "NeuronInfoLite",
    "SubnetHyperparameters",
    "SubnetState",
)


def redirect(url: str) -> None:
    for cls in CLASSES:
        cls.setup_config = staticmethod(lambda *_, **__: (url, NETWORK))


def watch_results() -> None:
    """Reports the fields that differ from subtensor's when the neuron reads them."""
    known = vars(chain_data) | vars(metagraph) | vars(types)
    for name in known.keys() & _RESULTS:
        _report.watch_fields(known[name])
    for cls in (*CLASSES, metagraph.Metagraph, metagraph.AsyncMetagraph):
        for name, member in list(vars(cls).items()):
            is_raw = name.startswith("query_") or name == "get_hyperparameter"
            if inspect.isfunction(member) and not name.startswith("_") and not is_raw:
                within(cls, name, _report.in_sdk)


def install(url: str) -> None:
    for cls in CLASSES:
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
        _report.warn(UnsupportedCall(call))
        raise UnsupportedCall(call)

    return refuse
