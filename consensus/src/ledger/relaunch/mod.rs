//! The relaunch of a halted subnet as a new one with the same ledger (`docs/spec/relaunch.md`).
//!
//! ```text
//! parent's state ──successor──► manifest ──State::genesis──► successor's state
//!        └──────────check_successor───┘
//! ```

mod genesis;
mod manifest;
mod verify;

use std::collections::BTreeMap;

use ganglion_types::{Coldkey, Epoch, Hotkey, Rao};

pub use verify::SuccessorError;

use super::stake::add;
use super::state::{Participant, State};

/// Epochs of a successor in which no carried participant is pruned. Pruning goes by pay, and nobody has
/// any until the validators have renewed their seed chains, scored and revealed.
const UNPRUNED_EPOCHS: u64 = 8;

/// Why a state has no successor.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RelaunchError {
    /// The stake is another chain's, so it cannot be unbonded here.
    #[error("a subnet with [registry] cannot be relaunched: its stake is kept on another chain")]
    Registry,
    /// A named hotkey has nothing to unbond.
    #[error("hotkey {0} has no stake in the subnet")]
    NoStake(Hotkey),
    /// Every member was named.
    #[error("no validator with a permit and stake would remain")]
    NoCommittee,
}

impl State {
    /// All that each coldkey owns: its [holding](Self::holding) and what unbonds.
    #[must_use]
    pub fn totals(&self) -> BTreeMap<Coldkey, Rao> {
        let mut totals = self.holdings();
        for ((_, _, coldkey), amount) in &self.unbonding {
            add(&mut totals, *coldkey, *amount);
        }
        totals
    }

    /// Whether a participant came with a relaunch and has had no chance to be paid since.
    pub(super) fn is_freshly_carried(&self, one: &Participant) -> bool {
        self.manifest.succession().is_some()
            && one.registered_at == Epoch::GENESIS
            && self.next_epoch().get() <= UNPRUNED_EPOCHS
    }
}
