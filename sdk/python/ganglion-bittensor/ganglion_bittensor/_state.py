"""The subnet's certified state, in Bittensor's terms: addresses, uids without gaps, and blocks."""

import threading
from dataclasses import dataclass
from typing import Any

from ._node import Node
from .errors import Rejected, UnsupportedCall

# Epochs that a neuron can still ask for with `block=`.
SNAPSHOTS_MAX = 16


@dataclass(frozen=True)
class Record:
    value: str
    epoch: int


@dataclass(frozen=True)
class Participant:
    uid: int
    key: str
    """The node's ed25519 address."""
    hotkey: str
    """The linked wallet's address, or else `key`."""
    row: dict[str, Any]
    """Its row of `GET /v1/metagraph`."""
    records: dict[str, Record]


class Snapshot:
    """The participants after one certified epoch."""

    def __init__(self, metagraph: dict[str, Any], records: list[dict[str, Any]]) -> None:
        self.epoch: int = metagraph["epoch"]
        links = {link["uid"]: link["hotkey"] for link in metagraph.get("links", [])}
        self.by_uid = {
            row["uid"]: Participant(
                row["uid"], row["hotkey"], links.get(row["uid"], row["hotkey"]), row, {}
            )
            for row in metagraph["rows"]
        }
        self.by_hotkey = {one.hotkey: one for one in self.by_uid.values()}
        self.by_key = {one.key: one for one in self.by_uid.values()}
        self.n: int = max(self.by_uid, default=-1) + 1
        # By key, because the records may be from a later epoch in which the uid changed hands.
        for record in records:
            owner = self.by_key.get(record["hotkey"])
            if owner is not None and record["value"] is not None:
                owner.records[record["name"]] = Record(record["value"], record["epoch"])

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
            hint = "select that key's node with --node; for records, --hotkey is enough"
        elif one is None:
            problem = f"is not linked, and the key {key} holds no uid"
            hint = f"run `ganglion register` unless the subnet follows a chain, then {link}"
        else:
            problem, hint = f"is not linked to the key {key} of uid {one.uid}", f"run {link}"
        raise Rejected(f"the wallet's hotkey {address} {problem}: {hint}")


class State:
    """Follows the node. An epoch has `tempo` blocks, which pass evenly while it is open.

    The count stops at an epoch's last block until the next epoch is certified, so the state at
    block `b` is always that of epoch `b // tempo`.
    """

    def __init__(self, node: Node) -> None:
        self.node = node
        self.tempo = node.settings.tempo
        self.status: dict[str, Any] = {}
        self._lock = threading.Lock()
        self._snapshots: dict[int, Snapshot] = {}
        self._block = 0

    def now(self) -> tuple[int, Snapshot]:
        """Returns the current block, which never decreases, and the state at it."""
        status = self.node.get("/v1/status")
        snapshot = self._snapshots.get(status["epoch"]) or self._fetch()
        block = snapshot.epoch * self.tempo
        if snapshot.epoch == status["epoch"]:
            passed = max(0, status["epoch_ms"] - status["deadline_in_ms"])
            block += min(self.tempo - 1, self.tempo * passed // status["epoch_ms"])
        with self._lock:
            self.status = status
            self._block = max(self._block, block)
            self._snapshots[snapshot.epoch] = snapshot
            if len(self._snapshots) > SNAPSHOTS_MAX:
                del self._snapshots[min(self._snapshots)]
            return self._block, self._snapshots[self._block // self.tempo]

    def at(self, block: int | None) -> tuple[int, Snapshot]:
        """Returns `block`, or the current one for None, and the state at it."""
        current, snapshot = self.now()
        if block is None:
            return current, snapshot
        block = int(block)
        if block > current:
            raise ValueError(f"block {block} is in the future: the current block is {current}")
        known = self._snapshots.get(block // self.tempo)
        if known is None:
            raise UnsupportedCall(
                f"the state at block {block}",
                f"only the last {SNAPSHOTS_MAX} epochs that this process has seen are kept",
            )
        return block, known

    def _fetch(self) -> Snapshot:
        metagraph = self.node.get("/v1/metagraph")
        records: list[dict[str, Any]] = []
        start = 0
        while True:
            page = self.node.get("/v1/records", **{"from": start})
            records += page["records"]
            if page["next"] is None or page["next"] <= start:
                return Snapshot(metagraph, records)
            start = page["next"]
