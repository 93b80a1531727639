"""Reads a subnet and sets weights through the official SDK, and explains its failures."""

import contextlib
from collections.abc import Iterator
from dataclasses import replace
from urllib.parse import urlsplit

from . import sdk
from .problems import Misconfigured, Problem, explain
from .sdk10 import Sdk10
from .sdk11 import Sdk11
from .vector import Subnet, Vector
from .wallet import Signer

_COMMIT_LIMIT = "MaxTimelockedCommitsPerHotkey"


class Chain:
    """A connection that is opened on first use, and again after any failure."""

    def __init__(self, url: str, netuid: int, block_time: float) -> None:
        self.sdk_version = sdk.version()
        self._url = url
        self._netuid = netuid
        self._block_time = block_time
        self._open: sdk.Connection | None = None
        parts = urlsplit(url)
        #: The URL without its user, path and query, where providers put API keys.
        self.name = f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}"
        private = (url, parts.path.strip("/"), parts.query, parts.password, parts.username)
        self._private = [text for text in private if text and len(text) > 3 and text != self.name]

    def close(self) -> None:
        connection, self._open = self._open, None
        if connection is not None:
            with contextlib.suppress(Exception):
                connection.close()

    def read(self, genesis: str) -> Subnet:
        """The subnet at the newest block. Refuses a chain with another genesis hash."""
        with self._connection() as connection:
            found = connection.genesis().removeprefix("0x").lower()
            if found != genesis:
                raise Misconfigured(
                    "wrong-chain",
                    f"{self.name} has the genesis hash 0x{found[:64]}, but the subnet follows "
                    f"the chain 0x{genesis}. Check --rpc",
                )
            subnet = connection.subnet()
            if subnet is None:
                raise Problem(
                    "no-subnet",
                    f"{self.name} has no subnet {self._netuid}. Check that this chain node is "
                    "synchronised, and that the subnet is still registered",
                )
            if (
                subnet.commit_reveal
                and (limit := self._commit_limit(connection, subnet)) is not None
            ):
                return replace(subnet, commit_limit=limit)
            return subnet

    def weights(self, uid: int, block: int) -> dict[int, int]:
        """The weights that the chain stores for the validator `uid`."""
        with self._connection() as connection:
            row = connection.query("Weights", [self._netuid, uid], block)
            return {int(to): int(value) for to, value in row or ()}

    def send(self, signer: Signer, subnet: Subnet, vector: Vector) -> None:
        """Sets or commits the vector, once, and waits for its inclusion in a block."""
        uids = [entry.uid for entry in vector.entries]
        values = [entry.value for entry in vector.entries]
        with self._connection() as connection:
            if (refusal := connection.send(signer, subnet, uids, values)) is not None:
                raise self._explain(refusal)

    def _commit_limit(self, connection: sdk.Connection, subnet: Subnet) -> int | None:
        """None on a runtime before spec 493, whose limit is fixed."""
        try:
            return int(connection.query(_COMMIT_LIMIT, [self._netuid], subnet.block))
        except Exception as error:
            # The SDKs have no common exception for a missing item, but all of them name it.
            if _COMMIT_LIMIT in str(error):
                return None
            raise

    @contextlib.contextmanager
    def _connection(self) -> Iterator[sdk.Connection]:
        try:
            if self._open is None:
                connect = Sdk11 if self.sdk_version >= (11,) else Sdk10
                self._open = connect(self._url, self._netuid, self._block_time)
            yield self._open
        except Problem:
            self.close()
            raise
        except Exception as error:
            self.close()
            raise self._explain(f"{type(error).__name__}: {error}") from None

    def _explain(self, failure: str) -> Problem:
        for text in self._private:
            failure = failure.replace(text, "...")
        return explain(failure, self.name)
