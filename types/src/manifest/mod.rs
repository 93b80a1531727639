//! The manifest, which defines a subnet.
//!
//! The subnet id is the hash of the canonical manifest, so no registrar is needed: the manifest
//! alone identifies the subnet. `docs/spec/manifest.md` lists every field with its unit and bounds.

mod consensus_mode;
mod encoding;
mod extension_rules;
mod marking_rules;
mod rules;
mod succession;
mod succession_rules;
mod track_rules;

pub use consensus_mode::{ConsensusMode, UnknownConsensusMode};
pub use rules::Violation;
pub use succession::{
    AmountKind, CarriedAmount, CarriedMember, CarriedRow, ManifestExtensions, Succession,
};

use crate::codec::{Canonical, DecodeError};
use crate::ids::{Coldkey, CutId, Digest, Hotkey, SubnetId};
use crate::parameters::declared_default;
use crate::registry::RegistrySource;
use crate::sign::tagged_hash;
use crate::{Extensions, Marking, Rao, TaskParams, limits};

/// A participant's role in a subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// Generates tasks, scores answers and sets weights. With a permit and stake, it also votes.
    Validator,
    /// Runs a model and answers tasks.
    Miner,
}

impl Role {
    /// The number on the wire.
    #[must_use]
    pub const fn number(self) -> u32 {
        match self {
            Self::Validator => 1,
            Self::Miner => 2,
        }
    }

    /// The role with this wire number.
    ///
    /// # Errors
    /// Fails unless `number` is 1 (validator) or 2 (miner).
    pub fn from_number(number: u32) -> Result<Self, DecodeError> {
        match number {
            1 => Ok(Self::Validator),
            2 => Ok(Self::Miner),
            _ => Err(DecodeError::field("role", "must be 1 (validator) or 2 (miner)")),
        }
    }

    /// The role's human-readable name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Validator => "validator",
            Self::Miner => "miner",
        }
    }
}

/// Phases and timeouts in thousandths of the epoch length. Points in time are measured from the
/// start of the window: genesis, or the moment when this node decided the previous epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Phases {
    /// The deadline for miners' output commitments.
    pub commit_deadline: u16,
    /// The delay after the commit deadline before miners send their output batches.
    pub margin: u16,
    /// The time at which validators publish their weights.
    pub weights: u16,
    /// The minimum length of the window, which applies if the previous epoch was decided late.
    pub least_window: u16,
    /// How long a member waits for further inclusion lists and items once it has enough to proceed.
    pub grace: u16,
    /// Timeout of a proposal.
    pub propose: u16,
    /// Timeout of prevotes and of precommits.
    pub vote: u16,
    /// The increase of each timeout per agreement round.
    pub delta: u16,
}

impl Default for Phases {
    fn default() -> Self {
        Self {
            commit_deadline: declared_default!("phases.commit_deadline"),
            margin: declared_default!("phases.margin"),
            weights: declared_default!("phases.weights"),
            least_window: declared_default!("phases.least_window"),
            grace: declared_default!("phases.grace"),
            propose: declared_default!("phases.propose"),
            vote: declared_default!("phases.vote"),
            delta: declared_default!("phases.delta"),
        }
    }
}

/// The length and phase schedule of an epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// Epoch length in milliseconds.
    pub epoch_ms: u64,
    /// Phases of an epoch.
    pub phases: Phases,
}

/// The task that miners solve, and how their answers are scored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskSpec {
    /// Task type, such as `digits`.
    pub task_type: String,
    /// Scorer the validators run, such as `digits-scorer`.
    pub scorer: String,
    /// Tasks per validator and round.
    pub batch_size: u32,
    /// The weight of a new score in a miner's exponential moving average, in millionths.
    pub alpha: u32,
    /// The exponent to which average scores are raised to get weights.
    pub score_power: u32,
    /// Whether honest miners are expected to give equal answers. If not, miners with equal answers
    /// share one score.
    pub equal_answers_expected: bool,
    /// Maximum size of a task's input in bytes. Setting this or `max_output_bytes` selects round
    /// format 2.
    pub max_input_bytes: Option<u32>,
    /// Maximum size of an answer in bytes.
    pub max_output_bytes: Option<u32>,
    /// The task params that workers receive at genesis. If `None`, no revision can set any.
    pub params: Option<TaskParams>,
}

impl TaskSpec {
    /// Whether rounds use format 2, in which large inputs and answers are transferred as bundles.
    #[must_use]
    pub const fn uses_bundles(&self) -> bool {
        self.max_input_bytes.is_some() || self.max_output_bytes.is_some()
    }

    /// The maximum size of a task's input in bytes, with the default applied.
    #[must_use]
    pub fn input_limit(&self) -> u32 {
        self.max_input_bytes.unwrap_or(limits::DEFAULT_PAYLOAD_BYTES)
    }

    /// The maximum size of an answer in bytes, with the default applied.
    #[must_use]
    pub fn output_limit(&self) -> u32 {
        self.max_output_bytes.unwrap_or(limits::DEFAULT_PAYLOAD_BYTES)
    }

    /// The maximum total size in bytes of a batch whose payloads have at most `limit` bytes each.
    #[must_use]
    pub fn batch_bytes(&self, limit: u32) -> u64 {
        u64::from(limit).saturating_mul(self.batch_size.into())
    }
}

impl Default for TaskSpec {
    /// The built-in `digits` task.
    fn default() -> Self {
        Self {
            task_type: "digits".into(),
            scorer: "digits-scorer".into(),
            batch_size: 64,
            alpha: 100_000,
            score_power: 2,
            equal_answers_expected: true,
            max_input_bytes: None,
            max_output_bytes: None,
            params: None,
        }
    }
}

/// A subnet's hyperparameters, named as in Bittensor. Rules that Bittensor applies per block apply
/// per epoch here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hyperparameters {
    /// Emission budget per epoch.
    pub emission: Rao,
    /// Share of the stake that must support a weight for it to count, as a fraction of 65535.
    pub kappa: u16,
    /// Whether bonds follow Yuma3 instead of Yuma2.
    pub yuma3_enabled: bool,
    /// Whether the bond adjustment rate depends on a validator's distance from consensus (liquid
    /// alpha). Applies only with Yuma3.
    pub liquid_alpha_enabled: bool,
    /// Lower bound of liquid alpha, as a fraction of 65535.
    pub alpha_low: u16,
    /// Upper bound of liquid alpha, as a fraction of 65535.
    pub alpha_high: u16,
    /// Steepness of liquid alpha's sigmoid, in hundredths.
    pub alpha_sigmoid_steepness: i16,
    /// Share of the previous bonds that is retained each epoch, in millionths.
    pub bonds_moving_avg: u64,
    /// How strongly weights above consensus are penalised in bonds, as a fraction of 65535.
    pub bonds_penalty: u16,
    /// Number of epochs without new weights after which Yuma ignores a validator.
    pub activity_cutoff: u64,
    /// Yuma ignores stakes below this amount.
    pub stake_threshold: Rao,
    /// Number of validator permits.
    pub max_validators: u16,
    /// Maximum number of participants.
    pub max_allowed_uids: u16,
    /// Minimum number of entries in a weight vector.
    pub min_allowed_weights: u16,
    /// Maximum share of one weight in its vector's sum, as a fraction of 65535.
    pub max_weights_limit: u16,
    /// Whether weights are published through commit-reveal.
    pub commit_reveal_weights_enabled: bool,
    /// Whether new participants may register.
    pub registration_allowed: bool,
    /// Maximum number of registrations per epoch.
    pub max_registrations_per_epoch: u16,
    /// Lower bound of a registration's proof-of-work difficulty, in expected hashes.
    pub min_difficulty: u64,
    /// Upper bound of a registration's proof-of-work difficulty, in expected hashes.
    pub max_difficulty: u64,
    /// Minimum total of balance and stake that an account needs to send operations.
    pub min_balance: Rao,
    /// Number of further epochs in which a commit may be revealed, after the epoch that follows it.
    pub reveal_grace: u16,
    /// Minimum number of epochs between two weight vectors or commits of a validator.
    pub weights_rate_limit: u64,
    /// Number of epochs after registration in which a uid is immune: it is replaced only if no
    /// other uid can be.
    pub immunity_period: u64,
    /// Minimum number of non-immune uids. If no more remain, a registration replaces an immune one.
    pub min_non_immune_uids: u16,
    /// Lower bound of the price of a registration by burn.
    pub min_burn: Rao,
    /// Upper bound of the price of a registration by burn.
    pub max_burn: Rao,
    /// Number of epochs for which unstaked amounts stay locked and slashable; 0 for no delay.
    pub unbonding_epochs: u64,
    /// Share of its stake that a validator loses for equivocation, as a fraction of 65535.
    pub slash_fraction: u16,
    /// Minimum number of epochs between the approval of a revision and its activation.
    pub revision_delay: u64,
    /// The consensus that liquid alpha uses. `None` means [`ConsensusMode::Current`] and cannot be
    /// revised, because such a subnet does not store its consensus.
    pub liquid_alpha_consensus_mode: Option<ConsensusMode>,
    /// `registry.max_uids` of the manifest file: see [`Self::registry_limit`]. It cannot be revised.
    pub registry_max_uids: Option<u16>,
    /// The table `[marking]`; see [`Self::active_marking`].
    pub marking: Option<Marking>,
    /// All other optional rules.
    pub extensions: Extensions,
}

impl Hyperparameters {
    /// The parameters of cross-marking, if it is on.
    #[must_use]
    pub fn active_marking(&self) -> Option<Marking> {
        self.marking.filter(|marking| marking.marks > 0)
    }

    /// The most members that a snapshot of an external registry may have.
    #[must_use]
    pub fn registry_limit(&self) -> usize {
        self.registry_max_uids.map_or(limits::EXTERNAL_MEMBERS, usize::from)
    }
}

impl Default for Hyperparameters {
    /// Bittensor's defaults for a new subnet. Durations in blocks are divided by 360 and rounded
    /// up.
    fn default() -> Self {
        Self {
            emission: Rao::new(declared_default!("emission")),
            kappa: declared_default!("kappa"),
            yuma3_enabled: declared_default!(flag "yuma3_enabled"),
            liquid_alpha_enabled: declared_default!(flag "liquid_alpha_enabled"),
            alpha_low: declared_default!("alpha_low"),
            alpha_high: declared_default!("alpha_high"),
            alpha_sigmoid_steepness: declared_default!("alpha_sigmoid_steepness"),
            bonds_moving_avg: declared_default!("bonds_moving_avg"),
            bonds_penalty: declared_default!("bonds_penalty"),
            activity_cutoff: declared_default!("activity_cutoff"),
            stake_threshold: Rao::new(declared_default!("stake_threshold")),
            max_validators: declared_default!("max_validators"),
            max_allowed_uids: declared_default!("max_allowed_uids"),
            min_allowed_weights: declared_default!("min_allowed_weights"),
            max_weights_limit: declared_default!("max_weights_limit"),
            commit_reveal_weights_enabled: declared_default!(flag "commit_reveal_weights_enabled"),
            registration_allowed: declared_default!(flag "registration_allowed"),
            max_registrations_per_epoch: declared_default!("max_registrations_per_epoch"),
            min_difficulty: declared_default!("min_difficulty"),
            max_difficulty: declared_default!("max_difficulty"),
            min_balance: Rao::new(declared_default!("min_balance")),
            reveal_grace: declared_default!("reveal_grace"),
            weights_rate_limit: declared_default!("weights_rate_limit"),
            immunity_period: declared_default!("immunity_period"),
            min_non_immune_uids: declared_default!("min_non_immune_uids"),
            min_burn: Rao::new(declared_default!("min_burn")),
            max_burn: Rao::new(declared_default!("max_burn")),
            unbonding_epochs: declared_default!("unbonding_epochs"),
            slash_fraction: declared_default!("slash_fraction"),
            revision_delay: declared_default!("revision_delay"),
            liquid_alpha_consensus_mode: None,
            registry_max_uids: None,
            marking: None,
            extensions: Extensions::default(),
        }
    }
}

/// A participant at genesis. Except in a successor, its uid is its position in the manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GenesisParticipant {
    /// The key that signs the participant's work.
    pub hotkey: Hotkey,
    /// The key that owns the participant's stake.
    pub coldkey: Coldkey,
    /// Whether the participant is a validator or a miner.
    pub role: Role,
    /// The stake at genesis. Except in a successor, it is above 0 for a validator and 0 for a
    /// miner.
    pub stake: Rao,
    /// Tail of a validator's task-seed chain.
    pub seed_tail: Option<Digest>,
}

/// The complete definition of a subnet. Its hash is the subnet id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    /// A human-readable name of 1 to 64 printable ASCII characters.
    pub name: String,
    /// A random value that gives subnets with equal settings different ids.
    pub salt: [u8; 16],
    /// The time at which the first epoch's window opens, in Unix milliseconds.
    pub genesis_time: u64,
    /// Epoch length in milliseconds.
    pub epoch_ms: u64,
    /// Phases of an epoch.
    pub phases: Phases,
    /// The task.
    pub task: TaskSpec,
    /// The hyperparameters at genesis.
    pub hyperparameters: Hyperparameters,
    /// Genesis participants; see [`Self::participants_by_uid`].
    pub participants: Vec<GenesisParticipant>,
    /// Genesis balances, strictly ascending by coldkey.
    pub accounts: Vec<(Coldkey, Rao)>,
    /// The coldkey that receives the owner's share of each emission.
    pub owner: Option<Coldkey>,
    /// The last cut of the halted subnet that this subnet continues.
    pub parent: Option<CutId>,
    /// The chain that registers participants; `None` for the subnet's own ledger.
    pub registry: Option<RegistrySource>,
    /// All other optional parts; see [`Self::succession`].
    pub extensions: ManifestExtensions,
}

impl Manifest {
    /// Computes the subnet id, which is the hash of the canonical encoding.
    #[must_use]
    pub fn subnet_id(&self) -> SubnetId {
        SubnetId::new(*tagged_hash("ganglion/subnet", &[&self.to_bytes()]).as_bytes())
    }

    /// The epoch length and phases at genesis.
    #[must_use]
    pub const fn timing(&self) -> Timing {
        Timing { epoch_ms: self.epoch_ms, phases: self.phases }
    }
}

#[cfg(test)]
mod tests {
    use ed25519_dalek::SigningKey;

    use super::*;
    use crate::sign::hotkey_of;

    pub(super) fn manifest() -> Manifest {
        let key = |byte| hotkey_of(&SigningKey::from_bytes(&[byte; 32]));
        let coldkey = Coldkey::new(*key(9).as_bytes());
        let participant = |byte, role| GenesisParticipant {
            hotkey: key(byte),
            coldkey,
            role,
            stake: if role == Role::Validator { Rao::new(5) } else { Rao::ZERO },
            seed_tail: (role == Role::Validator).then_some(Digest::new([1; 32])),
        };
        Manifest {
            name: "test".into(),
            salt: [3; 16],
            genesis_time: 1_790_000_000_000,
            epoch_ms: 10_000,
            phases: Phases::default(),
            task: TaskSpec::default(),
            hyperparameters: Hyperparameters::default(),
            participants: vec![participant(1, Role::Validator), participant(2, Role::Miner)],
            accounts: vec![(coldkey, Rao::new(7))],
            owner: None,
            parent: None,
            extensions: ManifestExtensions::default(),
            registry: None,
        }
    }
}
