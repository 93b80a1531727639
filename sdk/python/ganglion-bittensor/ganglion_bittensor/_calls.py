"""The methods of `Subtensor` that a node can answer. Parameters have the SDK's names."""

import threading
import time
from typing import Any

from bittensor.core import chain_data, settings

from . import _records, _weights
from ._node import Node
from ._sdk import build
from ._state import Participant, Snapshot, State
from ._view import U16_MAX, View
from .errors import Rejected, UnsupportedCall

# The stock miner syncs in a loop that only a chain's latency slows down.
SYNC_SECONDS = 0.5

_STORAGE = {
    "ActivityCutoff": "activity_cutoff",
    "CommitRevealWeightsEnabled": "commit_reveal_weights_enabled",
    "ImmunityPeriod": "immunity_period",
    "Kappa": "kappa",
    "MaxAllowedUids": "max_uids",
    "MaxAllowedValidators": "max_validators",
    "MaxWeightsLimit": "max_weight_limit",
    "MinAllowedWeights": "min_allowed_weights",
    "RevealPeriodEpochs": "commit_reveal_period",
    "Tempo": "tempo",
    "WeightsSetRateLimit": "weights_rate_limit",
    "WeightsVersionKey": "weights_version",
}


class Session:
    """What all Subtensor objects of a process share."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.state = State(node)
        self.records = _records.Writer(self.state)
        self.read: Snapshot | None = None
        """The state from which the neuron last got a list of uids."""
        self.weights_set_at: int | None = None
        self._lock = threading.Lock()
        self._netuid: int | None = None
        self._synced_at = -SYNC_SECONDS

    def view(self, call: str, arguments: dict[str, Any]) -> View:
        """Returns the state that a call asks for."""
        if arguments.get("block_hash") is not None:
            raise UnsupportedCall(f"{call}(block_hash=...)", "pass `block` instead")
        if arguments.get("mechid"):
            raise UnsupportedCall(f"{call}(mechid={arguments['mechid']})", "there is only 0")
        netuid = arguments.get("netuid")
        if netuid is not None:
            self._claim(call, int(netuid))
        block, snapshot = self.state.at(arguments.get("block"))
        name = self.state.status["name"]
        return View(self.node, self._netuid or 0, block, snapshot, name, self._last_update)

    def pace(self) -> None:
        """Delays a sync of the metagraph until `SYNC_SECONDS` after the previous one."""
        with self._lock:
            now = time.monotonic()
            start = self._synced_at = max(now, self._synced_at + SYNC_SECONDS)
        time.sleep(start - now)

    def _claim(self, call: str, netuid: int) -> None:
        # Ganglion's subnets have no number, so the first one that the neuron uses is the node's.
        with self._lock:
            if netuid == 0:
                raise UnsupportedCall(f"{call}(netuid=0)", "there is no root network")
            self._netuid = self._netuid or netuid
        if netuid != self._netuid:
            reason = f"the node has one subnet, which this neuron first called {self._netuid}"
            raise UnsupportedCall(f"{call}(netuid={netuid})", reason)

    def _last_update(self, one: Participant) -> int:
        # The node repeats the last vector in every epoch. If that counted, a validator that waits
        # for more than an epoch's blocks since its last update would never set weights again.
        if one.key != self.node.settings.key:
            return int(one.row["last_update"]) * self.state.tempo
        if self.weights_set_at is None:
            self.weights_set_at = int(one.row["last_update"]) * self.state.tempo
        return self.weights_set_at


class Reads:
    """Each public method answers the call of that name, in the state that the call asks for."""

    def __init__(self, session: Session, view: View) -> None:
        self._session, self._view, self._snapshot = session, view, view.snapshot

    def get_current_block(self) -> int:
        return self._view.block

    def blocks_since_last_step(self) -> int:
        return self._view.block - self._view.last_step

    def get_next_epoch_start_block(self) -> int:
        return self._view.last_step + self._view.tempo

    def blocks_until_next_epoch(self) -> int:
        return self.get_next_epoch_start_block() - self._view.block

    def blocks_since_last_update(self, uid: int) -> int:
        if not 0 <= uid < self._snapshot.n:
            raise IndexError(f"uid {uid} is not in the metagraph of {self._snapshot.n} uids")
        return self._view.block - self._view.last_update(int(uid))

    def neurons(self) -> list[Any]:
        self._session.read = self._snapshot
        return self._view.neurons(lite=False)

    def neurons_lite(self) -> list[Any]:
        self._session.read = self._snapshot
        return self._view.neurons(lite=True)

    def get_metagraph_info(self) -> Any:
        return self._view.info(self.neurons_lite())

    def neuron_for_uid(self, uid: int | None) -> Any:
        if uid is None or int(uid) not in self._snapshot.by_uid:
            return chain_data.NeuronInfo.get_null_neuron()
        return self._view.neuron(int(uid), lite=False)

    def get_neuron_for_pubkey_and_subnet(self, hotkey_ss58: str) -> Any:
        return self.neuron_for_uid(self.get_uid_for_hotkey_on_subnet(hotkey_ss58))

    def get_uid_for_hotkey_on_subnet(self, hotkey_ss58: str) -> int | None:
        one = self._snapshot.by_hotkey.get(hotkey_ss58)
        return one.uid if one else None

    def is_hotkey_registered(self, hotkey_ss58: str) -> bool:
        return hotkey_ss58 in self._snapshot.by_hotkey

    is_hotkey_registered_any = is_hotkey_registered_on_subnet = is_hotkey_registered
    does_hotkey_exist = is_hotkey_registered

    def get_hotkey_owner(self, hotkey_ss58: str) -> str | None:
        one = self._snapshot.by_hotkey.get(hotkey_ss58)
        return one.row["coldkey"] if one else None

    def get_stake_for_hotkey(self, hotkey_ss58: str) -> Any:
        one = self._snapshot.by_hotkey.get(hotkey_ss58)
        return self._view.balance(one.row["stake_rao"] if one else 0)

    get_hotkey_stake = get_stake_for_hotkey

    def get_subnet_validator_permits(self) -> list[bool]:
        return [neuron.validator_permit for neuron in self._view.neurons(lite=True)]

    def weights(self) -> list[tuple[int, list[tuple[int, int]]]]:
        return sorted(self._view.weights.items())

    def subnetwork_n(self) -> int:
        return self._snapshot.n

    def subnet_exists(self) -> bool:
        return True

    is_subnet_active = subnet_exists

    def get_mechanism_count(self) -> int:
        return 1

    def get_subnet_hyperparameters(self) -> Any:
        return build(chain_data.SubnetHyperparameters, self._view.parameters)

    def get_hyperparameter(self, param_name: str) -> Any:
        if param_name == "LastUpdate":
            return [self._view.last_update(uid) for uid in range(self._snapshot.n)]
        if param_name == "SubnetworkN":
            return self._snapshot.n
        if param_name not in _STORAGE:
            raise UnsupportedCall(f"Subtensor.get_hyperparameter({param_name!r})")
        return self._view.parameters[_STORAGE[param_name]]

    def tempo(self) -> int:
        return self._view.tempo

    def min_allowed_weights(self) -> Any:
        return self._view.parameters["min_allowed_weights"]

    def max_weight_limit(self) -> Any:
        return self._view.parameters["max_weight_limit"] / U16_MAX

    def weights_rate_limit(self) -> Any:
        return self._view.parameters["weights_rate_limit"]

    def immunity_period(self) -> Any:
        return self._view.parameters["immunity_period"]

    def commit_reveal_enabled(self) -> Any:
        return self._view.parameters["commit_reveal_weights_enabled"]

    def get_subnet_reveal_period_epochs(self) -> Any:
        return self._view.parameters["commit_reveal_period"]

    def get_commitment(self, uid: int) -> str:
        one = self._snapshot.by_uid.get(int(uid))
        record = one.records.get(_records.COMMITMENT) if one else None
        return record.value if record else ""

    def get_all_commitments(self) -> dict[str, str]:
        return self._view.commitments()

    def get_commitment_metadata(self, hotkey_ss58: str) -> str | dict[str, Any]:
        one = self._snapshot.by_hotkey.get(hotkey_ss58)
        record = one.records.get(_records.COMMITMENT) if one else None
        if record is None:
            return ""
        data = record.value.encode()
        field = {f"Raw{len(data)}" if len(data) <= 128 else "BigRaw": f"0x{data.hex()}"}
        return {"deposit": 0, "block": record.epoch * self._view.tempo, "info": {"fields": [field]}}


class Writes:
    """Each public method makes the change of that name, and returns a message or raises."""

    def __init__(self, session: Session, view: View) -> None:
        self._session, self._view = session, view

    def set_weights(self, wallet: Any, uids: Any, weights: Any) -> str:
        session, node = self._session, self._session.node
        own = self._view.snapshot.own(session.state.status["hotkey"], wallet)
        read = session.read or self._view.snapshot
        vector = _weights.entries(uids, weights, read.n)
        body = {"uids": list(vector), "values": list(vector.values()), "epoch": read.epoch}
        message = _weights.post(node, body, read, own.uid)
        session.weights_set_at = self._view.block
        return message

    def serve_axon(
        self, axon: Any, certificate: Any, wait_for_inclusion: bool, wait_for_finalization: bool
    ) -> str:
        if certificate is not None:
            raise UnsupportedCall("Subtensor.serve_axon(certificate=...)")
        loopback = self._session.node.settings.loopback
        try:
            port = int(axon.external_port)
            at = _records.endpoint(axon.external_ip, port, settings.version_as_int, loopback)
        except ValueError as error:
            raise Rejected(
                f"invalid axon address: {error}. Set --axon.external_ip and --axon.external_port, "
                "or start all neurons with --loopback"
            ) from None
        wait = wait_for_inclusion or wait_for_finalization
        return self._session.records.write(axon.wallet, _records.AXON, at.encode(), wait)

    def set_commitment(
        self,
        wallet: Any,
        data: str,
        wait_for_inclusion: bool = True,
        wait_for_finalization: bool = True,
    ) -> str:
        wait = wait_for_inclusion or wait_for_finalization
        return self._session.records.write(wallet, _records.COMMITMENT, data, wait)

    commit = set_commitment
