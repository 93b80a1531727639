"""The launcher's settings, which reach the neuron and its children in an environment variable."""

import json
from dataclasses import asdict, dataclass
from pathlib import Path

# `_ganglion_hook.py` has both names too, and `_keeper.py` the second.
VARIABLE = "GANGLION_BITTENSOR"
URL_VARIABLE = "GANGLION_SUBTENSOR_URL"
TEMPO = 360


@dataclass(frozen=True)
class Settings:
    """Where the node is and how the SDK is adapted. Contains no secret."""

    api: str = ""
    token_file: str | None = None
    endpoint: str | None = None
    """The URL of `ganglion subtensor`; None beside the chain."""
    wallet: str | None = None
    """The address that was linked to the neuron's Ganglion key at the start."""
    netuid: int | None = None
    """Beside the chain, the subnet whose registry the node follows; otherwise None."""
    loopback: bool = False
    site: str = str(Path(__file__).with_name("_site"))
    """The directory that loads the import hook from PYTHONPATH."""
    strict: bool = False
    """Whether the clients are only redirected."""
    warnings_file: str | None = None
    """In a testnet, the file from which it reads warnings."""

    def encode(self) -> str:
        return json.dumps(asdict(self))

    @classmethod
    def decode(cls, text: str) -> "Settings":
        return cls(**json.loads(text))
