//! The milestones by which a history was verified. A node keeps them, so that its gap in the log is
//! no gap in its chain of trust.

use std::collections::VecDeque;
use std::sync::Arc;

use prost::Message as _;

use crate::milestones::{MILESTONE_EPOCHS, MILESTONES_BYTES_MAX, Milestone};

#[derive(Clone, Default)]
pub(super) struct Trail {
    /// Ascending by epoch, each with its encoded size.
    milestones: VecDeque<(Arc<Milestone>, u64)>,
    bytes: u64,
}

impl Trail {
    /// Adds a verified milestone, and drops those that it makes needless.
    pub(super) fn push(&mut self, new: Arc<Milestone>) {
        let later = self.milestones.partition_point(|(old, _)| old.epoch() < new.epoch());
        if self.milestones.get(later).is_some_and(|(old, _)| old.epoch() == new.epoch()) {
            return;
        }

        let near = self
            .milestones
            .partition_point(|(old, _)| old.epoch().saturating_add(MILESTONE_EPOCHS) < new.epoch());
        let link = self.milestones.range(near..later).position(|(old, _)| new.is_linked_to(old));
        // Later milestones may depend on any of the earlier ones.
        let is_newest = later == self.milestones.len();
        let kept = match link {
            Some(at) if is_newest => near + at + 1,
            _ => later,
        };
        self.bytes -= self.milestones.drain(kept..later).map(|(_, size)| size).sum::<u64>();

        let size = new.to_proto().encoded_len() as u64;
        self.bytes += size;
        self.milestones.insert(kept, (new, size));

        while self.bytes > MILESTONES_BYTES_MAX
            && let Some((_, size)) = self.milestones.pop_front()
        {
            self.bytes -= size;
        }
    }

    pub(super) fn after(&self, epoch: u64) -> Option<&Milestone> {
        let at = self.milestones.partition_point(|(milestone, _)| milestone.epoch() <= epoch);
        self.milestones.get(at).map(|(milestone, _)| milestone.as_ref())
    }

    pub(super) fn before(&self, epoch: u64) -> Vec<Arc<Milestone>> {
        let all = self.milestones.iter().map(|(milestone, _)| milestone);
        all.take_while(|milestone| milestone.epoch() < epoch).cloned().collect()
    }
}
