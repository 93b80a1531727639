//! Which uid is pruned under rules 1 and 2, where immunity yields to a shortage of other uids.

use ganglion_types::extensions::Rules;
use ganglion_types::{Uid, inject};

use super::Candidates;
use crate::ledger::state::State;

impl State {
    pub(super) fn prunable_despite_immunity(&self, candidates: &Candidates) -> Option<Uid> {
        let least = usize::from(self.hyperparameters().min_non_immune_uids);
        let has_idle = self.rules() >= Rules::V2 && candidates.idle() > 0;
        if let Some((.., immune)) = candidates.immune.iter().min()
            && candidates.others.len() <= least
            && !has_idle
        {
            if self.rules() < Rules::V2 {
                return Some(*immune);
            }
            inject!(Bug::QueueOutlastsImmunity, return Some(*immune));
            // Otherwise a newcomer would be pruned while it does the work that a long queue demands.
            return self.end_of_long_queue(candidates).or(Some(*immune));
        }
        candidates.weakest()
    }
}
