"""Presents the state at one block in the SDK's own types."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from bittensor import AxonInfo, Balance
from bittensor.core import chain_data

from ._node import Node
from ._records import COMMITMENT, Endpoint, endpoint_of
from ._sdk import Unavailable, build
from ._state import Participant, Snapshot

U16_MAX = 65535
U64_MAX = (1 << 64) - 1
# The SDK's address of a null neuron. It is no valid key, so nobody can sign as a vacant uid.
VACANT = "0" * 48

# The SDK's names of the parameters that have the same unit in both systems.
_SAME = {
    "kappa": "kappa",
    "min_allowed_weights": "min_allowed_weights",
    "max_weight_limit": "max_weights_limit",
    "min_difficulty": "min_difficulty",
    "max_difficulty": "max_difficulty",
    "min_burn": "min_burn",
    "max_burn": "max_burn",
    "bonds_moving_avg": "bonds_moving_avg",
    "max_validators": "max_validators",
    "max_uids": "max_allowed_uids",
    "alpha_low": "alpha_low",
    "alpha_high": "alpha_high",
}
_EPOCHS = ("immunity_period", "weights_rate_limit", "activity_cutoff")
_SWITCHES = ("registration_allowed", "commit_reveal_weights_enabled", "liquid_alpha_enabled")
_VACANT_ROW: dict[str, Any] = {"coldkey": VACANT, "active": False, "permit": False} | dict.fromkeys(
    ["stake_rao", "paid_rao", "incentive", "consensus", "dividends", "validator_trust"], 0
)


@dataclass
class View:
    """One block of the subnet. Data outside the snapshot is requested on first use."""

    node: Node
    netuid: int
    block: int
    snapshot: Snapshot
    name: str
    last_update_of: Callable[[Participant], int]

    @property
    def tempo(self) -> int:
        return self.node.settings.tempo

    @property
    def last_step(self) -> int:
        return self.snapshot.epoch * self.tempo

    @cached_property
    def parameters(self) -> dict[str, Any]:
        """The hyperparameters now in force, under the names and in the units of the SDK."""
        rows = self.node.get("/v1/parameters")["parameters"]
        ours = {row["name"].removeprefix("hyperparameters."): int(row["value"]) for row in rows}
        return {
            **{theirs: ours[name] for theirs, name in _SAME.items()},
            **{name: ours[name] * self.tempo for name in _EPOCHS},
            **{name: bool(ours[name]) for name in _SWITCHES},
            "tempo": self.tempo,
            "yuma_version": 3 if ours["yuma3_enabled"] else 2,
            "alpha_sigmoid_steepness": float(ours["alpha_sigmoid_steepness"]),
            "commit_reveal_period": 1,
            "serving_rate_limit": self.tempo,
            "subnet_is_active": True,
            "weights_version": 0,  # Every version key is accepted.
        }

    @cached_property
    def weights(self) -> dict[int, list[tuple[int, int]]]:
        """The vectors that counted in the epoch, by validator."""
        epoch = self.snapshot.epoch
        rows = self.node.get(f"/v1/epochs/{epoch}")["weights"] if epoch else []
        n = self.snapshot.n
        return {
            row["uid"]: [(uid, weight) for uid, weight in row["weights"] if uid < n]
            for row in rows
            if row["uid"] in self.snapshot.by_uid
        }

    def balance(self, rao: int | str) -> Any:
        return Balance.from_rao(int(rao)).set_unit(self.netuid)

    def last_update(self, uid: int) -> int:
        one = self.snapshot.by_uid.get(uid)
        return min(self.block, self.last_update_of(one)) if one else 0

    def commitments(self) -> dict[str, str]:
        everyone = self.snapshot.by_uid.values()
        return {
            one.hotkey: one.records[COMMITMENT].value
            for one in everyone
            if COMMITMENT in one.records
        }

    def neuron(self, uid: int, lite: bool) -> Any:
        """Returns a NeuronInfoLite or NeuronInfo. A vacant uid is a null neuron."""
        one = self.snapshot.by_uid.get(uid)
        row, hotkey = (one.row, one.hotkey) if one else (_VACANT_ROW, VACANT)
        at = endpoint_of(one, self.node.settings.loopback) if one else Endpoint()
        stake = self.balance(row["stake_rao"])
        delegated = self.balance(row.get("delegated_rao", 0))
        shares = ("incentive", "consensus", "dividends", "validator_trust")
        values = {
            **{name: row[name] / U16_MAX for name in shares},
            "hotkey": hotkey,
            "coldkey": row["coldkey"],
            "uid": uid,
            "netuid": self.netuid,
            "active": row["active"],
            "stake": stake,
            "total_stake": stake,
            "stake_dict": {row["coldkey"]: stake - delegated} if one else {},
            "emission": int(row["paid_rao"]) / 1e9,
            "last_update": self.last_update(uid),
            "validator_permit": row["permit"],
            "axon_info": AxonInfo(at.version, at.ip, at.port, at.ip_type, hotkey, row["coldkey"]),
            "is_null": one is None,
            # Only version 9 has these. Incentive is the normalised rank.
            "rank": row["incentive"] / U16_MAX,
            "trust": 0.0,
            "pruning_score": 0,
        }
        if lite:
            return build(chain_data.NeuronInfoLite, values)
        values |= {"weights": self.weights.get(uid, []), "bonds": Unavailable("NeuronInfo.bonds")}
        return build(chain_data.NeuronInfo, values)

    def neurons(self, lite: bool) -> list[Any]:
        return [self.neuron(uid, lite) for uid in range(self.snapshot.n)]

    def info(self, neurons: list[Any]) -> Any:
        """Returns a MetagraphInfo. Fields without a counterpart, such as the pool's, are None."""
        rules = self.parameters
        by_uid = self.snapshot.by_uid

        def column(name: str) -> list[Any]:
            return [getattr(neuron, name) for neuron in neurons]

        # This type has fractions where SubnetHyperparameters has integers.
        fractions = dict.fromkeys(["min_allowed_weights", "alpha_low", "alpha_high"], U16_MAX)
        fractions |= dict.fromkeys(
            ["min_difficulty", "max_difficulty", "bonds_moving_avg"], U64_MAX
        )
        same = ("active", "validator_permit", "last_update", "dividends", "consensus")
        values = {
            **rules,
            **{name: rules[name] / one for name, one in fractions.items()},
            **{name: column(name) for name in same},
            "max_weights_limit": rules["max_weight_limit"] / U16_MAX,
            "min_burn": Balance.from_rao(rules["min_burn"]),
            "max_burn": Balance.from_rao(rules["max_burn"]),
            "netuid": self.netuid,
            "mechid": 0,
            "name": self.name,
            "network_registered_at": 0,
            "block": self.block,
            "last_step": self.last_step,
            "blocks_since_last_step": self.block - self.last_step,
            "num_uids": len(neurons),
            "hotkeys": column("hotkey"),
            "coldkeys": column("coldkey"),
            "axons": column("axon_info"),
            "identities": [None] * len(neurons),
            "incentives": column("incentive"),
            "rank": column("incentive"),
            "emission": [
                self.balance(by_uid[uid].row["paid_rao"] if uid in by_uid else 0)
                for uid in column("uid")
            ],
            "block_at_registration": [
                by_uid[uid].row["registered_at"] * self.tempo if uid in by_uid else 0
                for uid in column("uid")
            ],
            "alpha_stake": column("stake"),
            "total_stake": column("stake"),
            "tao_stake": [Balance.from_rao(0) for _ in neurons],
            "commitments": tuple(self.commitments().items()),
        }
        return build(chain_data.MetagraphInfo, values)

    def fill(self, metagraph: Any, lite: bool) -> None:
        """Sets everything that `Metagraph.sync` sets, from this one block."""
        neurons = self.neurons(lite)
        info = self.info(neurons)
        metagraph.neurons, metagraph.lite = neurons, lite
        metagraph._set_metagraph_attributes(self.block)
        if not lite:
            rows = [neuron.weights for neuron in neurons]
            metagraph.weights = metagraph._process_weights_or_bonds(rows, "weights")
            _set(metagraph, "bonds", Unavailable("Metagraph.bonds"))
        for name in ("alpha_stake", "tao_stake", "total_stake"):
            stakes = [stake.tao for stake in getattr(info, name)]
            tensor = metagraph._create_tensor(stakes, dtype=metagraph._dtype_registry["float32"])
            setattr(metagraph, name, tensor)
        metagraph.stake = metagraph.total_stake
        for name in _COPIED:
            setattr(metagraph, name, getattr(info, name))
        burns = {"min_burn": info.min_burn.tao, "max_burn": info.max_burn.tao}
        metagraph.hparams = build(chain_data.MetagraphInfoParams, vars(info) | burns)
        metagraph.pool = Unavailable("Metagraph.pool")
        metagraph.emissions = Unavailable("Metagraph.emissions")
        metagraph.mechanism_count = 1


def _set(metagraph: Any, name: str, value: object) -> None:
    # With USE_TORCH=1 the attribute is a registered parameter, which accepts only tensors.
    if hasattr(metagraph, name):
        delattr(metagraph, name)
    setattr(metagraph, name, value)


# The attributes that a Metagraph takes from a MetagraphInfo.
_COPIED = (
    "name",
    "symbol",
    "network_registered_at",
    "num_uids",
    "max_uids",
    "identities",
    "identity",
    "pruning_score",
    "block_at_registration",
    "tao_dividends_per_hotkey",
    "alpha_dividends_per_hotkey",
    "last_step",
    "tempo",
    "blocks_since_last_step",
    "owner_coldkey",
    "owner_hotkey",
)
