//! The groups in which a batch's miners are scored.
//!
//! Miners are separated by their records only after an incident. Doing so at all times would cost
//! newcomers pay wherever the scorer is slow.

use super::Plan;
use crate::round::triage::records::{MinerId, Records};

/// Miners that are scored on all tasks before the next group starts.
///
/// The derived order is the order of scoring. A variant that names a miner is a group of that miner
/// alone, and its fields, from first to last, give its place among the others of its kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Group {
    /// A quarantined miner for which an earlier round had no time left. Without this, a scorer that
    /// loads slowly would never reach it.
    QuarantinedFirst,
    /// The usual group: everybody outside an alert, and clean or promoted miners during one.
    #[default]
    Main,
    /// A miner without a clean record during an alert. It is scored alone, so that a failure points
    /// to it at once, and after the main group, whose scores are safe by then.
    Probation { rank: ProbationRank, queued_at: u64, miner: MinerId },
    /// Slow miners whose last answers earned nothing. No task waits for them.
    SlowWithoutScore,
    /// A miner whose answers fail together with a rival's, and so get a process of their own.
    Quarantined { waiting_since: u64, miner: MinerId },
}

impl Group {
    pub(crate) const fn is_quarantined(self) -> bool {
        matches!(self, Self::QuarantinedFirst | Self::Quarantined { .. })
    }
}

/// The order among miners on probation, so that fresh hotkeys cannot delay one that has done work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ProbationRank {
    /// It has earned in some round since its last offence.
    HasEarned,
    /// It has not, but it has no suspension on record.
    New,
    /// It has not earned since it was suspended.
    WasBarred,
}

/// A miner that is to be scored in a batch.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Member {
    /// Its position among the batch's miners, by which the host knows it.
    pub(crate) index: usize,
    pub(crate) id: MinerId,
    pub(crate) group: Group,
    /// Whether its record was clean when the batch opened, or there were no records.
    pub(crate) is_trusted: bool,
    /// Whether it is flagged as slow, and so gets calls of its own, last within each task.
    pub(crate) is_slow: bool,
}

impl Plan {
    /// Returns the miners that may be scored now, in the order of their turns.
    pub(super) fn sort_members(&self, records: &Records) -> Vec<Member> {
        let miners = self.batch.miners.iter().map(MinerId::of).enumerate();
        let mut members: Vec<_> =
            miners.filter_map(|(index, id)| self.member(index, id, records)).collect();

        // Within a group, slow miners go last, and among them the one that has waited longest leads.
        members.sort_by_key(|miner| {
            let slow_turn = miner.is_slow.then(|| records.get(miner.id).waiting_since);
            (miner.group, slow_turn)
        });
        members
    }

    fn member(&self, index: usize, id: MinerId, records: &Records) -> Option<Member> {
        let group = records.group(id, self.opened.epoch)?;
        // Marking a quarantined miner would cost further restarts in every round.
        if group.is_quarantined() && !self.batch.is_own {
            return None;
        }

        Some(Member {
            index,
            id,
            group: if self.quarantined_first == Some(id) { Group::QuarantinedFirst } else { group },
            is_trusted: self.trusted.contains(&id),
            is_slow: records.get(id).is_slow(self.opened.epoch),
        })
    }

    /// Returns the members of each group, in the order of scoring.
    pub(super) fn groups(&self) -> impl Iterator<Item = &[Member]> {
        self.members.chunk_by(|one, next| one.group == next.group)
    }
}
