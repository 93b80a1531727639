#!/usr/bin/env python3
"""The genesis checkpoint of a Ganglion manifest, derived from its TOML alone.

Written from docs/spec/manifest.md, docs/spec/ledger.md and docs/spec/proto/state.proto. It shares no code with the node.

    genesis.py MANIFEST               # prints 0:CUTID

It does not check the manifest's bounds: `ganglion subnet show` does. A manifest that breaks them makes no subnet.
"""

import datetime
import hashlib
import re
import sys
import tomllib
from decimal import Decimal
from typing import Any

from verify import blake3, tagged

TEXT_MAX = 8 << 20
RAO = 10**9
FIRST_BURN_PRICE = RAO
TAKE_MAX = 11796
TABLES = 13
UNITS_MS = {"ms": 1, "s": 1_000, "m": 60_000, "h": 3_600_000}
BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"

PHASES = ("commit_deadline", "margin", "weights", "least_window", "grace", "propose", "vote", "delta")
# By number, with their units.
HYPERPARAMETERS = (
    ("emission", "rao"), ("kappa", "number"), ("yuma3_enabled", "number"),
    ("liquid_alpha_enabled", "number"), ("alpha_low", "number"), ("alpha_high", "number"),
    ("alpha_sigmoid_steepness", "signed"), ("bonds_moving_avg", "number"),
    ("bonds_penalty", "number"), ("activity_cutoff", "number"), ("stake_threshold", "rao"),
    ("max_validators", "number"), ("max_allowed_uids", "number"), ("min_allowed_weights", "number"),
    ("max_weights_limit", "number"), ("commit_reveal_weights_enabled", "number"),
    ("registration_allowed", "number"), ("max_registrations_per_epoch", "number"),
    ("min_difficulty", "number"), ("max_difficulty", "number"), ("min_balance", "rao"),
    ("reveal_grace", "number"), ("weights_rate_limit", "number"), ("immunity_period", "number"),
    ("min_non_immune_uids", "number"), ("min_burn", "rao"), ("max_burn", "rao"),
    ("unbonding_epochs", "number"), ("slash_fraction", "number"), ("revision_delay", "number"),
)


class NoManifest(Exception):
    """A file that is no manifest."""


# ---- what fields mean --------------------------------------------------------------------------


def rao(value):
    amount = Decimal(value) * RAO
    if amount != int(amount) or amount < 0:
        raise NoManifest(f"{value} is no amount")
    return int(amount)


def duration(text):
    parts = re.findall(r"(\d+(?:\.\d+)?)(ms|s|m|h)", text)
    if not parts or "".join(number + unit for number, unit in parts) != text:
        raise NoManifest(f"{text!r} is no duration")
    return int(sum(Decimal(number) * UNITS_MS[unit] for number, unit in parts))


def moment(value):
    if isinstance(value, int):
        return value
    if isinstance(value, str):
        value = datetime.datetime.fromisoformat(value)
    start = datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc)
    return (value - start) // datetime.timedelta(milliseconds=1)


def address(text):
    if text.startswith("0x"):
        return bytes.fromhex(text[2:])
    number = 0
    for character in text:
        number = number * 58 + BASE58.index(character)
    data = number.to_bytes(35, "big")
    body, check = data[:33], data[33:]
    if body[0] != 42 or hashlib.blake2b(b"SS58PRE" + body).digest()[:2] != check:
        raise NoManifest(f"{text} is no address")
    return body[1:]


# ---- canonical protobuf ------------------------------------------------------------------------


def varint(value):
    out = b""
    while value > 0x7F:
        out += bytes([value & 0x7F | 0x80])
        value >>= 7
    return out + bytes([value])


def encode(*values):
    """Fields 1, 2, ...: whole numbers, bytes, or lists of bytes. Zero and empty ones are left out."""
    out = b""
    for number, value in enumerate(values, 1):
        for one in value if isinstance(value, list) else [value]:
            if isinstance(one, int):
                out += varint(number << 3) + varint(int(one)) if one else b""
            elif one or isinstance(value, list):
                out += varint(number << 3 | 2) + varint(len(one)) + one
    return out


def message(values):
    """A message that is there even if it is empty."""
    return [encode(*values)]


# ---- the manifest ------------------------------------------------------------------------------


def participants(text, manifest):
    """In the order of the file, across both kinds."""
    kinds = re.findall(r"^[ \t]*\[\[[ \t]*(validator|miner)[ \t]*\]\]", text, re.MULTILINE)
    left = {kind: iter(manifest.get(kind, [])) for kind in ("validator", "miner")}
    found = []
    for kind in kinds:
        one = next(left[kind])
        tail = bytes.fromhex(one.get("seed_tail", ""))
        stake = rao(one.get("stake", 0))
        role = 1 if kind == "validator" else 2
        found.append((address(one["hotkey"]), address(one["coldkey"]), role, stake, tail))
    return found


def hyperparameters(table):
    values = []
    for name, unit in HYPERPARAMETERS:
        value = rao(table[name]) if unit == "rao" else int(table[name])
        values.append(value << 1 if unit == "signed" else value)
    return values


def consensus_mode(table):
    """Field 31 is optional, so it is encoded even if it is zero."""
    if "liquid_alpha_consensus_mode" not in table:
        return b""
    return varint(31 << 3) + varint(("current", "previous", "auto").index(table["liquid_alpha_consensus_mode"]))


def millionths(value):
    fraction = Decimal(value) * 10**6
    if fraction != int(fraction) or fraction < 0:
        raise NoManifest(f"invalid fraction {value}: expected 0 to 1 with at most six decimals")
    return int(fraction)


def marking(manifest):
    """Field 33, with the defaults of docs/spec/marking.md."""
    if "marking" not in manifest:
        return b""
    table = manifest["marking"]
    body = encode(
        int(table.get("marks", min(16, manifest["task"]["batch_size"] // 4))),
        millionths(table.get("tolerance", "0.15")), millionths(table.get("slack", "0.25")),
        millionths(table.get("least_agreement", "0.1")), int(table.get("warm_up", 64)),
        int(table.get("enforce", False)), int(table.get("service_factors", False)),
    )
    return varint(33 << 3 | 2) + varint(len(body)) + body


def size(value):
    found = re.fullmatch(r"([\d.]+) *(?:([kmgt])(i?)b|b|)", str(value).strip().lower())
    if not found:
        raise NoManifest(f"invalid size {value}")
    power = "kmgt".index(found[2]) + 1 if found[2] else 0
    return int(Decimal(found[1]) * (1024 if found[3] else 1000) ** power)


def payout(table, is_competition):
    shares = [millionths(share) for share in table.get("shares", [1])]
    # Field 11 is optional, so it is encoded even if it is zero.
    burn_uid = varint(11 << 3) + varint(int(table["burn_uid"])) if "burn_uid" in table else b""
    return encode(
        millionths(table.get("burn", 0)), int(table.get("leader", is_competition or bool(set(table) - {"burn", "burn_uid"}))),
        millionths(table.get("margin", "0.02")), int(table.get("hold", 48)),
        millionths(table.get("margin_floor", "0.01")), int(table.get("margin_decay", 0)), *shares,
    ) + burn_uid


def competition(table):
    return encode(
        size(table.get("max_bytes", "256MiB")), int(table.get("trials", 3)), int(table.get("fetch_epochs", 10)),
        int(table.get("work", 10_000_000)), duration(table.get("time_limit", "10s")),
        size(table.get("memory", "2GiB")), int(table.get("processes", 64)), size(table.get("scratch", "256MiB")),
        int(table.get("cores", 0)), duration(table.get("load_time") or "0s"), int(table.get("keep_loaded", False)),
        int(table.get("max_steps", 0)), duration(table.get("environment_time") or "0s"), int(table.get("private_epochs", 0)),
        int(table.get("longest_heat", 0)), int(table.get("test_size", 0)), size(table.get("gpu_memory", 0)),
    )


def unless_default(table, key, default):
    """A field that is left out at its default."""
    value = int(table.get(key, default))
    return 0 if value == default else value


def extensions(manifest):
    """Field 34, with the defaults of docs/spec/competitions.md."""
    is_competition = "competition" in manifest
    least_stake = millionths(manifest.get("serving", {}).get("least_stake", "0"))
    body = encode(
        payout(manifest.get("payout", {}), is_competition) if is_competition or "payout" in manifest else b"",
        int(manifest.get("records", {}).get("per_uid", 4 if least_stake else 0)),
        competition(manifest["competition"]) if is_competition else b"",
        int(manifest.get("weights", {}).get("external", False)),
        int(manifest.get("links", {}).get("enabled", False)),
        encode(*(int(manifest.get("committee", {}).get(key, 0)) for key in ("absence_epochs", "entry_limit", "approval")),
               unless_default(manifest.get("committee", {}), "voting_epochs", 1000)),
        encode(*(int(manifest.get("rewards", {}).get(key, 0)) for key in ("halving_epochs", "restaking")),
               unless_default(manifest.get("rewards", {}), "era_epochs", 4096),
               millionths(manifest.get("rewards", {}).get("least_score", "0"))),
        least_stake,
        int(manifest.get("marking", {}).get("excuse_unanswered", False)),
        unless_default(manifest, "rules", 1),
    )
    return varint(34 << 3 | 2) + varint(len(body)) + body if body else b""


def param_value(value: object) -> bytes:
    """A `oneof`, so it is encoded even if it is zero or empty."""
    if isinstance(value, str):
        return encode([value.encode()])
    if isinstance(value, bool):
        return varint(3 << 3) + varint(value)
    if isinstance(value, int):
        return varint(2 << 3) + varint(2 * value if value >= 0 else -2 * value - 1)
    if isinstance(value, list):
        return encode(0, 0, 0, message([[param_value(one) for one in value]]))
    if isinstance(value, dict):
        return encode(0, 0, 0, 0, [params(value)])
    raise NoManifest(f"invalid param {value}: expected a string, an integer, a boolean, an array or a table")


def params(table: dict[str, Any]) -> bytes:
    return encode([encode(key.encode(), param_value(value)) for key, value in sorted(table.items())])


def tracks(manifest: dict[str, Any]) -> bytes:
    """In the order of the file; empty without tracks."""
    return encode([
        encode(name.encode(), millionths(one["share"]), millionths(one.get("least_score", 0)), params(one.get("params", {})),
               int(one.get("test_size", 0)))
        for name, one in manifest.get("tracks", {}).items()
    ])


def placements(manifest: dict[str, Any]) -> dict[bytes, int]:
    """The track of each hotkey that is not on the first. A miner that names none is on the first active one."""
    names = list(manifest.get("tracks", {}))
    default = next((at for at, name in enumerate(names) if millionths(manifest["tracks"][name]["share"])), 0)
    found = {
        address(one["hotkey"]): names.index(one["track"]) if "track" in one else unnamed
        for kind, unnamed in (("validator", 0), ("miner", default)) for one in manifest.get(kind, [])
    }
    return {hotkey: track for hotkey, track in found.items() if track}


def merkle(leaves):
    nodes = [blake3(b"\0" + leaf) for leaf in leaves]
    while len(nodes) > 1:
        pairs = [nodes[at:at + 2] for at in range(0, len(nodes), 2)]
        nodes = [blake3(b"\1" + b"".join(pair)) if len(pair) == 2 else pair[0] for pair in pairs]
    top = nodes[0] if nodes else bytes(32)
    return blake3(b"\2" + len(leaves).to_bytes(8, "big") + top)


def derive(text):
    """The id of the synthetic cut of a manifest."""
    try:
        manifest = tomllib.loads(text, parse_float=Decimal)
        if "relaunch" in manifest:
            raise NoManifest("it is a relaunched subnet's successor, which this script does not support")
        members = participants(text, manifest)
        rules = hyperparameters(manifest["hyperparameters"])
        named = dict(zip((name for name, _ in HYPERPARAMETERS), rules))
        rules = [encode(*rules) + consensus_mode(manifest["hyperparameters"]) + marking(manifest) + extensions(manifest)]
        phases = [manifest["phases"][name] for name in PHASES]
        task = manifest["task"]
        task_params = [params(task["params"])] if "params" in task else []
        task = [
            task["type"].encode(), task["scorer"].encode(), task["batch_size"], task["alpha"],
            task["score_power"], int(task["equal_answers_expected"]),
            size(task.get("max_input_bytes", 0)), size(task.get("max_output_bytes", 0)),
            task_params,
        ]
        track_table, placed = tracks(manifest), placements(manifest)
        genesis_time, epoch_ms = moment(manifest["genesis_time"]), duration(manifest["epoch_length"])
        balances = {address(one["coldkey"]): rao(one["balance"]) for one in manifest.get("account", [])}
        owner = address(manifest["owner"]) if "owner" in manifest else b""
        parent = bytes.fromhex(manifest.get("parent", ""))
        salt = bytes.fromhex(manifest["salt"])
        name = manifest["name"].encode()
    except (KeyError, ValueError, TypeError, AttributeError, StopIteration, ArithmeticError, RecursionError) as error:
        raise NoManifest(f"it is no manifest: {error!r}") from None
    subnet = tagged("ganglion/subnet", encode(
        1, name, salt, genesis_time, epoch_ms, message(phases), message(task), rules,
        [encode(*one) for one in members],
        [encode(coldkey, balance) for coldkey, balance in sorted(balances.items())], owner, parent,
        b"", encode(b"", track_table, [encode(*one) for one in sorted(placed.items())]),
    ))

    price = min(max(FIRST_BURN_PRICE, named["min_burn"]), named["max_burn"])
    chain = encode(0, [], named["min_difficulty"], 0, 0, 0, genesis_time, 0, price, 0, 1)
    accounts = {coldkey: 0 for _, coldkey, _, _, _ in members} | balances
    rows = {number: [] for number in range(1, TABLES + 1)}
    rows[1] = [(b"", chain)]
    if track_table:
        rows[1].append((b"\x0a", encode(track_table)))
    rows[2] = [(coldkey, encode(balance)) for coldkey, balance in sorted(accounts.items())]
    for uid, (hotkey, coldkey, role, stake, tail) in enumerate(members):
        seed = tail or bytes(32)
        row = encode(hotkey, coldkey, role, stake, int(role == 1), 0, 0, seed, 0, 0, TAKE_MAX)
        rows[3].append((uid.to_bytes(2, "big"), row))
        if hotkey in placed:
            rows[1].append((b"\x0c" + uid.to_bytes(2, "big"), encode(placed[hotkey])))
    rows[12] = [(b"", encode(rules, epoch_ms, message(phases)))] + [(b"\x01", row) for row in task_params]

    def stage(table):
        return merkle([len(key).to_bytes(2, "big") + key + value for key, value in rows[table]])

    committee = sorted((hotkey, stake) for hotkey, _, role, stake, _ in members if role == 1 and stake)
    committee = [hotkey + stake.to_bytes(8, "big") for hotkey, stake in committee]
    cut = encode(
        subnet, 0, bytes(32), [], [], genesis_time, bytes(32), merkle([b""]),
        merkle([stage(table) for table in sorted(rows)]),
        tagged("ganglion/committee", *committee),
    )
    return tagged("ganglion/cut", cut)


def read(file):
    """The text of a manifest, if it can be parsed within 1 GB of memory."""
    text = file.read(TEXT_MAX + 1)
    if len(text) > TEXT_MAX:
        raise NoManifest("the file is larger than 8 MiB")
    # tomllib takes about 1 KB for each table, and keeps every prefix of a dotted key.
    tables = text.count("[") + text.count("{") + text.count(".")
    if tables > 300_000 or re.search(r"(?m)^(?:[^.\n]*\.){64}", text):
        raise NoManifest("the file has too many values")
    return text


def main():
    if len(sys.argv) != 2:
        sys.exit("usage: genesis.py MANIFEST")
    with open(sys.argv[1], encoding="utf-8") as file:
        try:
            print(f"0:{derive(read(file)).hex()}")
        except NoManifest as error:
            sys.exit(f"{sys.argv[1]}: {error}")


if __name__ == "__main__":
    main()
