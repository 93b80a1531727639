"""Adapts the chain's clients in this process, each once it has been imported."""

import re
from importlib import metadata
from types import ModuleType

from . import _clients, _report
from ._node import Node
from ._settings import Settings
from .errors import SetupError

TESTED = ((9, 9), (10, 5), (11, 3))
# Older versions are only redirected.
FIRST_ADAPTED = (9, 9)


def sdk_version(beside_chain: bool = False) -> tuple[int, int]:
    """Returns the SDK's version without importing it. Raises SetupError if it is unsupported."""
    end, last = ((11, 0), "10.5") if beside_chain else ((12, 0), "11")
    first = FIRST_ADAPTED if beside_chain else (9, 0)
    hint = f"install bittensor {first[0]}.{first[1]} to {last} in the launcher's environment"
    try:
        text = metadata.version("bittensor")
    except metadata.PackageNotFoundError:
        raise SetupError(f"the Bittensor SDK is not installed: {hint}") from None
    parts = re.match(r"(\d+)\.(\d+)", text)
    version = (int(parts[1]), int(parts[2])) if parts else (0, 0)
    if not first <= version < end:
        mode = " with --beside-chain" if beside_chain else ""
        raise SetupError(f"bittensor {text} is not supported{mode}: {hint}")
    return version


def adapt(module: ModuleType, encoded: str) -> None:
    """Applies the encoded settings to a package that `_ganglion_hook` watches."""
    settings = Settings.decode(encoded)
    url = settings.endpoint
    _report.path = settings.warnings_file
    if module.__name__ != "bittensor" or sdk_version(beside_chain=url is None) >= (11, 0):
        if url is not None:
            _clients.REDIRECTS[module.__name__](module, url, settings.strict)
        return
    from . import _beside, _chainless, _loopback

    if settings.loopback:
        _loopback.confine_axons()
    if url is not None:
        _chainless.redirect(url)
        if not settings.strict and sdk_version() >= FIRST_ADAPTED:
            _chainless.install(url)
        if not settings.strict and settings.warnings_file:
            _chainless.watch_results()
        return
    if settings.loopback:
        _loopback.refuse_remote_chains()
    _beside.Redirect(Node(settings)).install()
