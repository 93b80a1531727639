"""The launcher's settings, which reach the neuron and its children in an environment variable."""

import json
from dataclasses import asdict, dataclass

# `_site/sitecustomize.py` has this name too.
VARIABLE = "GANGLION_BITTENSOR"
TEMPO = 360


@dataclass(frozen=True)
class Settings:
    """Where the node is and how the SDK is adapted. Contains no secret."""

    api: str
    token_file: str | None = None
    home: str | None = None
    binary: str | None = None
    signer: str | None = None
    """The name or path of the key that signs records; None for the node's."""
    key: str = ""
    """The address of that key."""
    wallet: str | None = None
    """The address that was linked to that key at the start."""
    netuid: int | None = None
    """Beside the chain, the subnet whose registry the node follows; otherwise None."""
    loopback: bool = False
    tempo: int = TEMPO

    def encode(self) -> str:
        return json.dumps(asdict(self))

    @classmethod
    def decode(cls, text: str) -> "Settings":
        return cls(**json.loads(text))
