"""The subnet's participants, by uid, Ganglion key and linked wallet."""

from dataclasses import dataclass
from typing import Any

from .errors import Rejected


@dataclass(frozen=True)
class Participant:
    uid: int
    key: str
    """The node's ed25519 address."""
    hotkey: str
    """The linked wallet's address, or else `key`."""


class Snapshot:
    """The participants after one certified epoch."""

    def __init__(self, metagraph: dict[str, Any]) -> None:
        links = {link["uid"]: link["hotkey"] for link in metagraph.get("links", [])}
        self.by_uid = {
            row["uid"]: Participant(row["uid"], row["hotkey"], links.get(row["uid"], row["hotkey"]))
            for row in metagraph["rows"]
        }
        self.by_hotkey = {one.hotkey: one for one in self.by_uid.values()}
        self.by_key = {one.key: one for one in self.by_uid.values()}

    def own(self, key: str, wallet: Any) -> Participant:
        """Returns the participant with this node key. Raises Rejected unless `wallet` is its."""
        address = wallet.hotkey.ss58_address
        one = self.by_key.get(key)
        if one is not None and one.hotkey == address:
            return one
        link = f"`ganglion link --wallet {wallet.name} --wallet-hotkey {wallet.hotkey_str}`"
        if address in self.by_hotkey:
            other = self.by_hotkey[address]
            problem = f"is linked to the key {other.key} of uid {other.uid}, not to {key}"
            hint = "select that key's node with --node"
        elif one is None:
            problem = f"is not linked, and the key {key} holds no uid"
            hint = f"run `ganglion register` unless the subnet follows a chain, then {link}"
        else:
            problem, hint = f"is not linked to the key {key} of uid {one.uid}", f"run {link}"
        raise Rejected(f"the wallet's hotkey {address} {problem}: {hint}")
