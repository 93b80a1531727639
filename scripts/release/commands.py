"""The commands whose `--json` output is recorded, and how much of it is kept.

Each group runs in order in a fresh copy of the recorded files. `values` keeps the output, except
for sentences and paths. `fields` keeps only names and types. `$CHECKPOINT` and
`$COLDKEY` stand for values of the recorded subnet.
"""

import re
from typing import Any

SNAPSHOT_EPOCH = 320
# By this epoch the items up to the snapshot, old results and old witness entries are pruned.
PRUNED_AT = 338
ERA_EPOCHS = 32
EPOCHS = 376
PASSWORD = "--password-file password"
PROVE = f"epoch prove {EPOCHS} m --dir home/nodes/v --from-checkpoint {SNAPSHOT_EPOCH}"
# By file: a payout in a closed era, one in the open era, and the totals of an era without cuts.
BACKWARD_PROOFS = {
    "closed-era.json": f"epoch prove 200 m --at {SNAPSHOT_EPOCH}",
    "open-era.json": f"epoch prove {SNAPSHOT_EPOCH - 4} m --at {SNAPSHOT_EPOCH}",
    "era-totals.json": f"epoch prove 1 c --era --at {SNAPSHOT_EPOCH}",
}
NEW_NODE = "init --manifest subnet.toml --hotkey v --node"
SIGN = f"--node v --coldkey c {PASSWORD}"
SMALL_TESTNET = "--validators 1 --miners 1 --epoch-length 2s --genesis-in 3s"
# Sentences, paths, titles, socket addresses and versions.
UNSTABLE = re.compile(r"[ /]|^[A-Z][a-z]+$|127\.0\.0\.1|^\d+\.\d+\.\d+$")

GROUPS: dict[str, list[tuple[str, str]]] = {
    "keys": [
        ("values", "keys list"),
        ("values", "keys show v"),
        ("values", "keys export v"),
        ("values", f"keys export c --role coldkey {PASSWORD}"),
        ("values", "keys seed-tail v --index 1"),
        ("values", "keys import --name alice --uri //Alice --dev --no-password"),
        ("fields", "keys new --name new --no-password"),
        ("values", "subnet id subnet.toml"),
        ("values", "subnet show subnet.toml"),
        ("values", "subnet entry --role validator --hotkey v --coldkey c --stake 5"),
        ("values", "subnet id absent.toml"),
    ],
    "data": [
        ("fields", "db info --node v"),
        ("values", "db verify --node v"),
        ("values", "db verify --node m"),
        ("fields", "db compact --node m"),
        ("fields", "recover --node v --dry-run"),
        ("values", "snapshot list --node v"),
        ("values", f"epoch replay {SNAPSHOT_EPOCH + 1} --dir home/nodes/v"),
        ("values", f"epoch replay {EPOCHS} --dir home/nodes/v"),
        ("values", "earnings --from genesis --eras --pool 100 --dir home/nodes/v"),
        ("values", "api-key list --node v"),
        ("values", f"epoch export {EPOCHS} --dir home/nodes/v"),
        ("values", f"epoch diff {EPOCHS} --dir home/nodes/v --with epoch.json"),
        ("values", PROVE),
        *(("values", f"{line} --dir home/nodes/v") for line in BACKWARD_PROOFS.values()),
        ("fields", "backup --node v --out again.backup"),
        ("values", "db export --node v --out again.archive"),
        ("values", f"snapshot export --node v --epoch {SNAPSHOT_EPOCH} --out again.snapshot"),
        ("fields", "api-key create new --node v"),
        ("fields", "api-key revoke new --node v"),
        ("fields", "keys history export --node v"),
        ("fields", "keys history reinstate --node v --yes"),
    ],
    "exports": [
        ("values", "verify proof.json --checkpoint $CHECKPOINT"),
        *(("values", f"verify {name} --checkpoint $CHECKPOINT") for name in BACKWARD_PROOFS),
        ("fields", f"{NEW_NODE} archive"),
        ("values", "db import --node archive v.archive --checkpoint $CHECKPOINT"),
        ("values", f"epoch replay {EPOCHS} --dir home/nodes/archive"),
        ("values", "keys history import --node archive v.history"),
        ("fields", f"{NEW_NODE} snapshot"),
        ("values", "snapshot import --node snapshot state.snapshot --checkpoint $CHECKPOINT"),
        ("values", "db verify --node snapshot"),
    ],
    "tools": [
        ("values", "config show --node v"),
        ("values", "explain"),
        ("values", "worker list"),
        ("fields", "worker check digits-majority --draws 1"),
        ("fields", "worker check digits-scorer --scorer"),
        ("fields", "create project"),
        ("fields", "founder --coldkey c"),
        ("fields", "testnet keys --out net --validators 1 --miners 1"),
    ],
    "testnet": [
        ("fields", f"testnet up {SMALL_TESTNET} --epochs 2"),
    ],
    # With the validator and the miner running again. A command may be repeated until it matches.
    "running": [
        ("values", f"epoch show {EPOCHS} --node v"),
        ("values", f"epoch show {EPOCHS} --explain --node v"),
        ("values", f"epoch list --from {EPOCHS - 3} --limit 4 --node v"),
        ("values", f"weights --epoch {EPOCHS} --node v"),
        ("fields", "seats --node v"),
        ("fields", "subnet invite --node v"),
        ("fields", "subnet parameters --node v"),
        ("fields", "subnet revisions --node v"),
        ("fields", "status --node v"),
        ("fields", "anchor status --node v"),
        ("fields", "metagraph --node v"),
        ("fields", "peers --node v"),
        ("fields", "rounds --node v"),
        ("fields", "leaderboard --node v"),
        ("fields", "wallet c --node v"),
        ("fields", "earnings --from 10s --pool 100 --node v"),
        ("fields", "earnings --from genesis --eras --pool 100 --node v"),
        ("fields", "earnings --from 10s --pool 100 --payees --node v"),
        ("fields", "task submit --sample 1 --node v"),
        ("fields", f"stake 1 --hotkey v {SIGN} --dry-run"),
        ("fields", f"transfer 1 --to $COLDKEY {SIGN}"),
    ],
}


def values(value: Any) -> Any:
    """The value without the strings that may change between releases."""
    if isinstance(value, dict):
        return {key: inner if key == "schema" else values(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [values(inner) for inner in value]
    if isinstance(value, str) and UNSTABLE.search(value):
        return "<string>"
    return value


def fields(value: Any) -> Any:
    """The names and types in a value. The first element stands for a list."""
    if isinstance(value, dict):
        return {key: inner if key == "schema" else fields(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [fields(inner) for inner in value[:1]]
    names = {str: "<string>", bool: "<boolean>", int: "<number>", float: "<number>"}
    return names.get(type(value), "<any>")
