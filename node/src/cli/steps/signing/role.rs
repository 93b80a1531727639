//! The `--role` and `--seed-index` flags.

use clap::{Args, ValueEnum};
use ganglion_config::keys::KeyPair;
use ganglion_types::{Digest, Role};

/// The value of `--role`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum RoleFlag {
    /// Runs a model and answers tasks
    Miner,
    /// Creates tasks, scores answers and sets weights; votes if it has stake
    Validator,
}

impl From<RoleFlag> for Role {
    fn from(flag: RoleFlag) -> Self {
        match flag {
            RoleFlag::Miner => Self::Miner,
            RoleFlag::Validator => Self::Validator,
        }
    }
}

/// Flags that select a validator's task-seed chain.
#[derive(Clone, Copy, Debug, Default, Args)]
pub(crate) struct SeedArgs {
    /// Index of the validator's task-seed chain
    #[arg(long, value_name = "INDEX", default_value_t = 0, value_parser = clap::value_parser!(u32).range(0..8))]
    seed_index: u32,
}

impl SeedArgs {
    /// Computes the seed chain tail that a validator registers, at a cost of about 65,536 hashes.
    pub(crate) fn tail(self, role: Role, hotkey: &KeyPair) -> Option<Digest> {
        (role == Role::Validator).then(|| hotkey.seed_chain_tail(self.seed_index))
    }
}

/// Returns a placeholder seed tail for a draft, before the hotkey is decrypted.
pub(crate) fn draft_tail(role: Role) -> Option<Digest> {
    (role == Role::Validator).then_some(Digest::ZERO)
}
