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

/// The number of initial epochs of a successor in which no carried participant is pruned. Pruning
/// ranks by pay, which reflects merit only after the validators have renewed their seed chains,
/// scored and revealed.
const UNPRUNED_EPOCHS: u64 = 8;

/// The reason why a successor cannot be built from a state.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RelaunchError {
    /// The subnet has an external registry, so its stake is on another chain and cannot be
    /// unbonded.
    #[error("a subnet with [registry] cannot be relaunched: its stake is kept on another chain")]
    Registry,
    /// A hotkey to be left out has no stake.
    #[error("hotkey {0} has no stake in the subnet")]
    NoStake(Hotkey),
    /// Every committee member would be left out.
    #[error("no validator with a permit and stake would remain")]
    NoCommittee,
}

impl State {
    /// Each coldkey's total funds: its [holding](Self::holding) plus its unbonding amounts.
    #[must_use]
    pub fn totals(&self) -> BTreeMap<Coldkey, Rao> {
        let mut totals = self.holdings();
        for ((_, _, coldkey), amount) in &self.unbonding {
            add(&mut totals, *coldkey, *amount);
        }
        totals
    }

    /// Whether a participant came with a relaunch and has had no chance to be paid since.
    pub(super) fn is_freshly_carried(&self, participant: &Participant) -> bool {
        self.manifest.succession().is_some()
            && participant.registered_at == Epoch::GENESIS
            && self.next_epoch().get() <= UNPRUNED_EPOCHS
    }
}
