//! Cross-marking in the ledger (`docs/spec/marking.md`, "The ledger").
//!
//! ```text
//! sheet ─► record: averages ─► weights ─► Yuma ─► dividends ─┐
//!    └───► compare: pair sums ─► assess: factors ────────────┴─► withhold
//! ```

mod assess;
mod assessment;
mod compare;
mod distance;
mod importance;
pub(crate) mod owed;
mod record;
pub(crate) mod relative;

use ganglion_types::Uid;
use ganglion_types::marking::{Sample, Selection};

pub(super) use assess::{assess, withhold};
pub use assessment::{Assessment, MarkingStatus, Measure};
pub(super) use compare::{Revealed, compare};
pub use distance::Distances;
pub use record::{MarkingRecord, PairSums};

use super::state::State;
use crate::yuma::SparseRow;

/// The value that represents 1 in fractions out of 65535.
const ONE: u16 = u16::MAX;

/// Returns `part / whole` out of 65535, capped at 1; `None` if `whole` is 0.
fn fraction(part: u128, whole: u128) -> Option<u16> {
    let scaled = part.saturating_mul(ONE.into()).checked_div(whole)?;
    Some(u16::try_from(scaled).unwrap_or(ONE))
}

fn total(values: impl Iterator<Item = u64>) -> u128 {
    values.fold(0, |sum, value| sum.saturating_add(value.into()))
}

impl State {
    /// A validator's cross-marking record, if it has one.
    #[must_use]
    pub fn marking_record(&self, uid: Uid) -> Option<&MarkingRecord> {
        self.marking.get(&uid)
    }

    /// The other validators' tasks that `marker` must score; empty if marking is off.
    #[must_use]
    pub fn tasks_to_mark(&self, marker: Uid, sample: &Sample) -> Vec<Selection> {
        let marks = self.hyperparameters().marking.map_or(0, |marking| marking.marks);
        self.select_marks(marker, sample, marks)
    }

    fn select_marks(&self, marker: Uid, sample: &Sample, marks: u16) -> Vec<Selection> {
        let others = self.active_members().map(|(uid, _)| uid).filter(|uid| *uid != marker);
        sample.select(others, marks, self.manifest.task.batch_size)
    }

    /// Uid and stake of the committee members whose weights count in the next epoch.
    fn active_members(&self) -> impl Iterator<Item = (Uid, u64)> {
        let cutoff = self.hyperparameters().activity_cutoff;
        let epoch = self.next_epoch().get();
        self.participants()
            .filter(move |(_, participant)| {
                participant.is_member()
                    && participant.last_update.get().saturating_add(cutoff) >= epoch
            })
            .map(|(uid, member)| (uid, member.stake.get()))
    }

    /// The committee's weight vectors; empty if the subnet has neither a marking table nor heats.
    /// They are returned even with `marks = 0`, because a stored vector may come from an earlier sheet.
    pub(super) fn derived_weights(&self) -> Vec<(Uid, SparseRow)> {
        if self.hyperparameters().marking.is_none() && !self.has_heats() {
            return Vec::new();
        }
        let members = self.participants().filter(|(_, participant)| participant.is_member());
        members.map(|(uid, _)| (uid, self.weights(uid).to_vec())).collect()
    }

    /// Removes a uid's cross-marking record, and its entries in all other records.
    pub(super) fn clear_marking(&mut self, uid: Uid) {
        self.marking.remove(&uid);
        for record in self.marking.values_mut() {
            record.averages.remove(&uid);
            record.pairs.remove(&uid);
        }
    }
}
