//! Describes every manifest field: key, unit, bounds, default, meaning and Bittensor equivalent.
//! The comments that `ganglion subnet new` writes come from this table, and a test checks that
//! `docs/spec/manifest.md` matches it.

use ganglion_base::document::Field;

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
pub(super) const EPOCH_LENGTH: Field = field!(
    "epoch_length",
    "duration",
    "2s to 24h",
    "\"10s\"",
    "Time from one epoch close to the next. Rules that Bittensor applies per block apply per \
     epoch here.",
    "tempo, 360 blocks of 12 s"
);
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

/// Fields above all tables.
pub const TOP: [Field; 6] = [NAME, SALT, GENESIS_TIME, EPOCH_LENGTH, OWNER, PARENT];

pub(super) const COMMIT_DEADLINE: Field = field!(
    "commit_deadline",
    "thousandths of the epoch",
    "50 to 1000",
    "350",
    "Deadline for miners' output commitments.",
    ""
);
pub(super) const MARGIN: Field = field!(
    "margin",
    "thousandths of the epoch",
    "10 to 1000",
    "50",
    "Delay after commit_deadline before miners reveal their outputs.",
    ""
);
pub(super) const WEIGHTS: Field = field!(
    "weights",
    "thousandths of the epoch",
    "after commit_deadline + margin",
    "600",
    "When validators publish their weights. They score outputs between the reveal and this \
     point.",
    ""
);
pub(super) const LEAST_WINDOW: Field = field!(
    "least_window",
    "thousandths of the epoch",
    "after weights, at most 950",
    "650",
    "Minimum duration of an epoch, even if the previous one was decided late.",
    ""
);
pub(super) const GRACE: Field = field!(
    "grace",
    "thousandths of the epoch",
    "0 to 200",
    "20",
    "How long a validator waits for more inclusion lists once it has lists from more than 2/3 \
     of the stake.",
    ""
);
pub(super) const PROPOSE: Field = field!(
    "propose",
    "thousandths of the epoch",
    "5 to 500",
    "100",
    "Timeout for a proposal, after which validators proceed without it.",
    ""
);
pub(super) const VOTE: Field = field!(
    "vote",
    "thousandths of the epoch",
    "5 to 500",
    "50",
    "Timeout for a split vote, in both the prevote and the precommit step.",
    ""
);
pub(super) const DELTA: Field = field!(
    "delta",
    "thousandths of the epoch",
    "5 to 500",
    "50",
    "Timeout increase for each additional agreement round.",
    ""
);

/// Fields of `[phases]`.
pub const PHASES: [Field; 8] =
    [COMMIT_DEADLINE, MARGIN, WEIGHTS, LEAST_WINDOW, GRACE, PROPOSE, VOTE, DELTA];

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
pub const TASK: [Field; 6] = [TYPE, SCORER, BATCH_SIZE, ALPHA, SCORE_POWER, EQUAL_ANSWERS_EXPECTED];

pub(super) const EMISSION: Field = field!(
    "emission",
    "units, 1 unit = 10^9 rao",
    "0 to 1000000",
    "100",
    "Amount paid out per epoch, either in full or not at all.",
    "block emission of the subnet's alpha"
);
pub(super) const KAPPA: Field = field!(
    "kappa",
    "u16 fraction, 32767 = 0.5",
    "0 to 65535",
    "32767",
    "Share of stake that must support a weight for it to count (Yuma's majority threshold).",
    "kappa 32767"
);
pub(super) const YUMA3_ENABLED: Field = field!(
    "yuma3_enabled",
    "true or false",
    "true or false",
    "true",
    "Whether each validator-miner bond changes independently (Yuma3) or bonds are normalised \
     (Yuma2).",
    "yuma3_enabled, true on new subnets"
);
pub(super) const LIQUID_ALPHA_ENABLED: Field = field!(
    "liquid_alpha_enabled",
    "true or false",
    "true or false",
    "false",
    "Whether the bond adjustment rate depends on a validator's distance from consensus. \
     Requires yuma3_enabled.",
    "liquid_alpha_enabled false"
);
pub(super) const ALPHA_LOW: Field = field!(
    "alpha_low",
    "u16 fraction, 45875 = 0.7",
    "0 to alpha_high",
    "45875",
    "Lowest bond adjustment rate under liquid alpha.",
    "alpha_low 45875"
);
pub(super) const ALPHA_HIGH: Field = field!(
    "alpha_high",
    "u16 fraction, 58982 = 0.9",
    "alpha_low to 65535",
    "58982",
    "Highest bond adjustment rate under liquid alpha.",
    "alpha_high 58982"
);
pub(super) const ALPHA_SIGMOID_STEEPNESS: Field = field!(
    "alpha_sigmoid_steepness",
    "hundredths",
    "0 to 32767",
    "1000",
    "Steepness of the liquid alpha transition from alpha_low to alpha_high.",
    "alpha_sigmoid_steepness 1000"
);
pub(super) const BONDS_MOVING_AVG: Field = field!(
    "bonds_moving_avg",
    "millionths",
    "0 to 975000",
    "900000",
    "Share of the previous bonds retained each epoch.",
    "bonds_moving_avg 900000"
);
pub(super) const BONDS_PENALTY: Field = field!(
    "bonds_penalty",
    "u16 fraction, 65535 = 1",
    "0 to 65535",
    "65535",
    "How strongly weights above consensus are penalised in bonds.",
    "bonds_penalty 65535"
);
pub(super) const ACTIVITY_CUTOFF: Field = field!(
    "activity_cutoff",
    "epochs",
    "1 or more",
    "14",
    "A validator that sets no weights for longer than this is inactive and ignored by Yuma.",
    "activity_cutoff 5000 blocks, / 360 rounded up"
);
pub(super) const STAKE_THRESHOLD: Field = field!(
    "stake_threshold",
    "units, 1 unit = 10^9 rao",
    "0 or more",
    "0",
    "Yuma ignores stakes below this amount.",
    "stake_threshold 0"
);
pub(super) const MAX_VALIDATORS: Field = field!(
    "max_validators",
    "validators",
    "1 to 256, at most max_allowed_uids",
    "64",
    "Number of validator permits. The validators with the most stake receive them and form the \
     committee.",
    "max_validators 64"
);
pub(super) const MAX_ALLOWED_UIDS: Field = field!(
    "max_allowed_uids",
    "participants",
    "1 to 4096",
    "256",
    "Maximum number of uids in the subnet.",
    "max_allowed_uids 256"
);
pub(super) const MIN_ALLOWED_WEIGHTS: Field = field!(
    "min_allowed_weights",
    "entries",
    "0 to 65535",
    "1",
    "Minimum number of miners in a weight vector, or all miners if there are fewer.",
    "min_allowed_weights 1"
);
pub(super) const MAX_WEIGHTS_LIMIT: Field = field!(
    "max_weights_limit",
    "u16 fraction, 65535 = no limit",
    "1 to 65535",
    "65535",
    "Maximum share of a weight vector that one miner may receive.",
    "max_weights_limit 65535"
);
pub(super) const COMMIT_REVEAL_WEIGHTS_ENABLED: Field = field!(
    "commit_reveal_weights_enabled",
    "true or false",
    "true or false",
    "true",
    "Whether weights use commit-reveal, which hides them until they can no longer be copied.",
    "commit_reveal_weights_enabled true"
);
pub(super) const REGISTRATION_ALLOWED: Field = field!(
    "registration_allowed",
    "true or false",
    "true or false",
    "true",
    "Whether new participants may register after genesis.",
    "registration_allowed true"
);
pub(super) const MAX_REGISTRATIONS_PER_EPOCH: Field = field!(
    "max_registrations_per_epoch",
    "registrations",
    "0 to 64",
    "8",
    "Maximum number of registrations per epoch.",
    "max_regs_per_block 1"
);
pub(super) const MIN_DIFFICULTY: Field = field!(
    "min_difficulty",
    "expected hashes",
    "1 to 2^62",
    "10000000",
    "Minimum proof-of-work difficulty of a registration. Ten million hashes take about 2 s on \
     one core.",
    "min_difficulty 10000000"
);
pub(super) const MAX_DIFFICULTY: Field = field!(
    "max_difficulty",
    "expected hashes",
    "min_difficulty to 2^62",
    "4611686018427387904",
    "Maximum proof-of-work difficulty of a registration, regardless of demand.",
    "max_difficulty 2^62"
);
pub(super) const MIN_BALANCE: Field = field!(
    "min_balance",
    "units, 1 unit = 10^9 rao",
    "0 to 1",
    "0.001",
    "Minimum balance and stake that an account needs to send operations.",
    "existential deposit"
);
pub(super) const REVEAL_GRACE: Field = field!(
    "reveal_grace",
    "epochs",
    "1 to 3",
    "1",
    "How long committed weights may still be revealed after the epoch that follows the commit.",
    "reveal_period 1 tempo"
);
pub(super) const WEIGHTS_RATE_LIMIT: Field = field!(
    "weights_rate_limit",
    "epochs",
    "1 to 1000",
    "1",
    "Minimum interval between a validator's weight vectors or commits.",
    "weights_rate_limit 100 blocks, / 360 rounded up"
);

pub(super) const IMMUNITY_PERIOD: Field = field!(
    "immunity_period",
    "epochs",
    "0 to 100000",
    "14",
    "How long a new participant is replaced only if no other participant can be.",
    "immunity_period 5000 blocks, / 360 rounded up"
);
pub(super) const MIN_NON_IMMUNE_UIDS: Field = field!(
    "min_non_immune_uids",
    "participants",
    "0 to 4096",
    "10",
    "If at most this many participants are non-immune, the lowest-ranked immune one is replaced \
     instead.",
    "min_non_immune_uids 10"
);
pub(super) const MIN_BURN: Field = field!(
    "min_burn",
    "units, 1 unit = 10^9 rao",
    "0.000000001 to 1000000",
    "0.0005",
    "Minimum cost of a registration by burn.",
    "min_burn 0.0005"
);
pub(super) const MAX_BURN: Field = field!(
    "max_burn",
    "units, 1 unit = 10^9 rao",
    "min_burn to 1000000",
    "100",
    "Maximum cost of a registration by burn, regardless of demand.",
    "max_burn 100"
);
pub(super) const UNBONDING_EPOCHS: Field = field!(
    "unbonding_epochs",
    "epochs",
    "0 to 100000",
    "100",
    "How long unstaked amounts stay locked and slashable before they return to the balance.",
    ""
);
pub(super) const SLASH_FRACTION: Field = field!(
    "slash_fraction",
    "u16 fraction, 3277 = 0.05",
    "0 to 65535",
    "3277",
    "Share of its stake that a validator loses for equivocation (conflicting votes or \
     proposals).",
    ""
);
pub(super) const REVISION_DELAY: Field = field!(
    "revision_delay",
    "epochs",
    "2 to 100000",
    "10",
    "Minimum delay between the committee's approval of a revision and its activation.",
    ""
);

/// The optional field of `[hyperparameters]`.
pub const LIQUID_ALPHA_CONSENSUS_MODE: Field = field!(
    "liquid_alpha_consensus_mode",
    "mode",
    "current, previous or auto",
    "\"current\"",
    "Which epoch's consensus liquid alpha uses; auto is previous if bonds_penalty is 65535, \
     otherwise current. Can be revised later only if the manifest has this field.",
    "liquid alpha's consensus mode, auto"
);

/// Required fields of `[hyperparameters]`.
pub const HYPERPARAMETERS: [Field; 30] = [
    EMISSION,
    KAPPA,
    YUMA3_ENABLED,
    LIQUID_ALPHA_ENABLED,
    ALPHA_LOW,
    ALPHA_HIGH,
    ALPHA_SIGMOID_STEEPNESS,
    BONDS_MOVING_AVG,
    BONDS_PENALTY,
    ACTIVITY_CUTOFF,
    STAKE_THRESHOLD,
    MAX_VALIDATORS,
    MAX_ALLOWED_UIDS,
    MIN_ALLOWED_WEIGHTS,
    MAX_WEIGHTS_LIMIT,
    COMMIT_REVEAL_WEIGHTS_ENABLED,
    REGISTRATION_ALLOWED,
    MAX_REGISTRATIONS_PER_EPOCH,
    MIN_DIFFICULTY,
    MAX_DIFFICULTY,
    MIN_BALANCE,
    REVEAL_GRACE,
    WEIGHTS_RATE_LIMIT,
    IMMUNITY_PERIOD,
    MIN_NON_IMMUNE_UIDS,
    MIN_BURN,
    MAX_BURN,
    UNBONDING_EPOCHS,
    SLASH_FRACTION,
    REVISION_DELAY,
];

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
pub const REGISTRY: [Field; 4] =
    [REGISTRY_SOURCE, REGISTRY_GENESIS, REGISTRY_NETUID, REGISTRY_EVERY];

pub(super) const MARKS: Field = field!(
    "marks",
    "tasks",
    "0 to a quarter of batch_size",
    "16",
    "Other validators' tasks that each validator scores in an epoch; 0 switches marking off. The \
     default is a quarter of batch_size if that is less.",
    ""
);
pub(super) const TOLERANCE: Field = field!(
    "tolerance",
    "decimal",
    "0.001 to 0.5",
    "0.15",
    "How far a validator's agreement may be below the standard. Use 0.01 only if the scorer gives \
     identical scores everywhere.",
    ""
);
pub(super) const SLACK: Field = field!(
    "slack",
    "decimal",
    "0.001 to 0.5",
    "0.25",
    "How far a validator's coverage may be below the standard.",
    ""
);
pub(super) const LEAST_AGREEMENT: Field =
    field!("least_agreement", "decimal", "0 to 1", "0.1", "Lowest standard of agreement.", "");
pub(super) const WARM_UP: Field =
    field!("warm_up", "epochs", "1 to 10000", "64", "How long a new validator's factor is 1.", "");
pub(super) const ENFORCE: Field = field!(
    "enforce",
    "true or false",
    "true or false",
    "false",
    "Whether factors are applied to dividends, or only published.",
    ""
);
pub(super) const SERVICE_FACTORS: Field = field!(
    "service_factors",
    "true or false",
    "true or false",
    "false",
    "Whether the results of probes count in weights. Other validators cannot check them.",
    ""
);

/// Fields of the optional table `[marking]`, all optional.
pub const MARKING: [Field; 7] =
    [MARKS, TOLERANCE, SLACK, LEAST_AGREEMENT, WARM_UP, ENFORCE, SERVICE_FACTORS];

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
pub const PARTICIPANT: [Field; 4] = [HOTKEY, COLDKEY, STAKE, SEED_TAIL];

pub(super) const BALANCE: Field = field!(
    "balance",
    "units, 1 unit = 10^9 rao",
    "0 or more",
    "",
    "The account's balance at genesis.",
    ""
);

/// Fields of `[[account]]`.
pub const ACCOUNT: [Field; 2] = [COLDKEY, BALANCE];
