//! Describes every manifest field: key, unit, bounds, default, meaning and Bittensor equivalent.
//! The comments that `ganglion subnet new` writes come from this table, and a test checks that
//! `docs/spec/manifest.md` matches it. Revisable parameters are declared in `ganglion_types`.

use ganglion_base::document::Field;

use super::declared::named;

macro_rules! field {
    ($key:literal, $unit:literal, $bounds:literal, $default:literal, $about:literal, $origin:literal) => {
        Field {
            key: $key,
            unit: $unit,
            bounds: $bounds,
            default: $default,
            about: $about,
            origin: $origin,
        }
    };
}

pub(super) const NAME: Field = field!(
    "name",
    "text",
    "1 to 64 printable ASCII characters",
    "",
    "Human-readable name. Nodes identify the subnet by its id.",
    ""
);
pub(super) const SALT: Field = field!(
    "salt",
    "16 bytes, hexadecimal",
    "32 digits",
    "",
    "Random value that gives subnets with identical settings different ids.",
    ""
);
pub(super) const GENESIS_TIME: Field = field!(
    "genesis_time",
    "RFC 3339, or unix milliseconds",
    "before the year 2200",
    "",
    "When the first epoch begins. Every validator should be running by then.",
    ""
);
pub(super) const EPOCH_LENGTH: Field = named("epoch_length");
pub(super) const OWNER: Field = field!(
    "owner",
    "address",
    "SS58, or 0x and 64 hexadecimal digits",
    "none",
    "Coldkey that receives the owner's share (11796/65535, 18 %) of each emission. If unset, \
     that share goes to miners and validators.",
    "SubnetOwner, subnet_owner_cut"
);
pub(super) const PARENT: Field = field!(
    "parent",
    "cut id, hexadecimal",
    "64 digits",
    "none",
    "Cut of the halted subnet that this subnet restarts from.",
    ""
);

/// Top-level fields.
pub const TOP: &[Field] = &[NAME, SALT, GENESIS_TIME, EPOCH_LENGTH, OWNER, PARENT];

pub(super) const TYPE: Field = field!(
    "type",
    "name",
    "1 to 64 characters from a-z, 0-9 and -",
    "\"digits\"",
    "Type of task that miners solve. Built in: digits (images of handwritten digits), chat and embeddings.",
    ""
);
pub(super) const SCORER: Field = field!(
    "scorer",
    "name",
    "1 to 64 characters from a-z, 0-9 and -",
    "\"digits-scorer\"",
    "Scorer that validators use to generate tasks and score answers.",
    ""
);
pub(super) const BATCH_SIZE: Field = field!(
    "batch_size",
    "tasks",
    "1 to 1024",
    "64",
    "Number of tasks that each validator sends to every miner per round.",
    ""
);
pub(super) const ALPHA: Field = field!(
    "alpha",
    "millionths",
    "1 to 1000000",
    "100000",
    "Weight of the latest score in a miner's moving average.",
    "moving_average_alpha 0.1 of validator templates"
);
pub(super) const SCORE_POWER: Field = field!(
    "score_power",
    "exponent",
    "1 to 8",
    "2",
    "Weights are proportional to the score raised to this power. Higher values favour the best \
     miners.",
    ""
);
pub(super) const EQUAL_ANSWERS_EXPECTED: Field = field!(
    "equal_answers_expected",
    "true or false",
    "true or false",
    "true",
    "Whether honest miners are expected to give identical answers. If false, miners with \
     identical outputs share one score.",
    ""
);

pub(super) const MAX_INPUT_BYTES: Field = field!(
    "max_input_bytes",
    "bytes",
    "1 to 16777216, and at most 1 GiB when multiplied by batch_size",
    "65536",
    "Largest input of one task, as JSON. Setting either limit selects round format 2.",
    ""
);
pub(super) const MAX_OUTPUT_BYTES: Field = field!(
    "max_output_bytes",
    "bytes",
    "1 to 16777216, and at most 1 GiB when multiplied by batch_size",
    "65536",
    "Largest answer to one task, as JSON. A larger answer scores 0.",
    ""
);

/// Optional payload limits of `[task]`.
pub const TASK_LIMITS: [Field; 2] = [MAX_INPUT_BYTES, MAX_OUTPUT_BYTES];

/// The optional table `[task.params]`.
pub const TASK_PARAMS: Field = field!(
    "params",
    "a table",
    "strings, integers, booleans, arrays and tables; at most 16 KiB and 16 levels",
    "",
    "Passed to every worker. Can be revised later only if the manifest has this table, even an \
     empty one.",
    ""
);

/// Required fields of `[task]`.
pub const TASK: &[Field] = &[TYPE, SCORER, BATCH_SIZE, ALPHA, SCORE_POWER, EQUAL_ANSWERS_EXPECTED];

/// The optional field of `[hyperparameters]`.
pub const LIQUID_ALPHA_CONSENSUS_MODE: Field = named("liquid_alpha_consensus_mode");

pub(super) const REGISTRY_SOURCE: Field = field!(
    "source",
    "text",
    "substrate",
    "",
    "Type of chain that registers participants: subtensor, read through its runtime API.",
    ""
);
pub(super) const REGISTRY_GENESIS: Field = field!(
    "genesis",
    "32 bytes, hexadecimal",
    "64 digits",
    "",
    "Genesis hash that identifies the chain.",
    ""
);
pub(super) const REGISTRY_NETUID: Field = field!(
    "netuid",
    "number",
    "0 to 65535",
    "",
    "Subnet on that chain whose hotkeys, stake and permits apply here.",
    "netuid"
);
pub(super) const REGISTRY_EVERY: Field = field!(
    "every",
    "blocks",
    "1 to 200",
    "100",
    "Interval between the finalized blocks that are read. A cut adopts a snapshot reported \
     identically by members with more than 1/3 of the stake.",
    ""
);

/// The optional field of `[registry]`.
pub const REGISTRY_MAX_UIDS: Field = field!(
    "max_uids",
    "participants",
    "1 to 2500",
    "1024",
    "Largest registry that the subnet adopts. Cannot be revised, so use 2500 if the registry may \
     grow.",
    "max_allowed_uids, at most 2500"
);

/// Required fields of `[registry]`.
pub const REGISTRY: &[Field] =
    &[REGISTRY_SOURCE, REGISTRY_GENESIS, REGISTRY_NETUID, REGISTRY_EVERY];

pub(super) const HOTKEY: Field = field!(
    "hotkey",
    "address",
    "SS58, or 0x and 64 hexadecimal digits; a valid ed25519 key, unique",
    "",
    "Key that signs the participant's work.",
    "hotkey"
);
pub(super) const COLDKEY: Field = field!(
    "coldkey",
    "address",
    "SS58, or 0x and 64 hexadecimal digits; a valid ed25519 key",
    "",
    "Key that owns the stake and receives the rewards.",
    "coldkey"
);
pub(super) const STAKE: Field = field!(
    "stake",
    "units, 1 unit = 10^9 rao",
    "above 0",
    "",
    "The validator's weight in agreement and in Yuma.",
    "stake"
);
pub(super) const SEED_TAIL: Field = field!(
    "seed_tail",
    "32 bytes, hexadecimal",
    "64 digits",
    "",
    "Tail of the validator's task-seed chain, from `ganglion keys seed-tail`.",
    ""
);

/// Fields of `[[validator]]`; a `[[miner]]` has the first two.
pub const PARTICIPANT: &[Field] = &[HOTKEY, COLDKEY, STAKE, SEED_TAIL];

pub(super) const BALANCE: Field = field!(
    "balance",
    "units, 1 unit = 10^9 rao",
    "0 or more",
    "",
    "The account's balance at genesis.",
    ""
);

/// Fields of `[[account]]`.
pub const ACCOUNT: &[Field] = &[COLDKEY, BALANCE];
