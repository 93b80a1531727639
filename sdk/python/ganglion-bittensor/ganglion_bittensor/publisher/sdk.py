"""What the publisher needs from the official SDK, whose version 11 is a rewrite."""

import importlib
import re
from typing import Any, Protocol

from .vector import Subnet

#: Blocks for which a signed call stays valid, so that a delayed one cannot land much later.
CALL_PERIOD = 16


def version() -> tuple[int, ...]:
    """The major and minor version of the installed `bittensor`."""
    text = importlib.import_module("bittensor").__version__
    return tuple(int(number) for number in re.findall(r"\d+", text)[:2])


class Connection(Protocol):
    """Access to one subnet. Methods raise the SDK's own exceptions."""

    def close(self) -> None: ...

    def genesis(self) -> str: ...

    def subnet(self) -> Subnet | None:
        """The subnet at the newest block, if it exists."""

    def query(self, item: str, keys: list[int], block: int) -> Any:
        """Reads a storage item of `SubtensorModule`."""

    def send(self, signer: Any, subnet: Subnet, uids: list[int], values: list[int]) -> str | None:
        """Sets or commits exactly these weights, once. Returns the chain's refusal, if any."""
