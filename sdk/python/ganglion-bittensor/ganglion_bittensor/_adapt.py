"""Adapts the Bittensor SDK of this process, once it has been imported."""

import re
from importlib import metadata

from ._node import Node
from ._settings import Settings
from .errors import SetupError

TESTED = ((9, 9), (10, 5))


def sdk_version() -> tuple[int, int]:
    """Returns the SDK's version without importing it. Raises SetupError if it is unsupported."""
    hint = "install bittensor 9.9 to 10.5 in the launcher's environment"
    try:
        text = metadata.version("bittensor")
    except metadata.PackageNotFoundError:
        raise SetupError(f"the Bittensor SDK is not installed: {hint}") from None
    parts = re.match(r"(\d+)\.(\d+)", text)
    version = (int(parts[1]), int(parts[2])) if parts else (0, 0)
    if not (9, 9) <= version < (11, 0):
        raise SetupError(f"bittensor {text} is not supported: {hint}")
    return version


def adapt(encoded: str) -> None:
    """Applies the encoded settings."""
    sdk_version()
    from . import _beside, _calls, _chainless, _loopback

    settings = Settings.decode(encoded)
    # First, so that without a chain the constructors that it guards are replaced whole.
    if settings.loopback:
        _loopback.install()
    if settings.netuid is None:
        _chainless.install(_calls.Session(Node(settings)))
    else:
        _beside.Redirect(Node(settings)).install()
