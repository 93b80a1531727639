//! Chooses the uid that a registration takes in a full subnet (`docs/spec/operations.md`, "Registrations").

use ganglion_types::Uid;
use ganglion_types::injected::{self, RuleBug};

use super::contest::SubmissionStatus;
use super::state::State;

impl State {
    /// The uid that the next registration takes from its holder if none is vacant: the lowest by last
    /// payment, epoch of registration and uid, sparing newcomers as long as there are enough others.
    /// With `[payout]`, incentive replaces payment; paid former leaders and queued submissions go last.
    ///
    /// Never taken are members of the committee, unseated validators whose stake would earn a permit, the
    /// owner's uid, the burn uid, the leader, submissions on trial, and uids that were registered in the last epochs.
    #[must_use]
    pub fn prunable(&self) -> Option<Uid> {
        let (rules, epoch) = (self.hyperparameters(), self.next_epoch());
        let mut protected = self.reserved_uids();
        let leader = self.leader_uid().filter(|_| !injected::has(RuleBug::LeaderPruned));
        let special = [self.owner_uid(), leader, rules.extensions.burn_uid()];
        protected.extend(special.into_iter().flatten());
        let (mut immune, mut others) = (Vec::new(), Vec::new());
        let (mut former, mut queued) = (Vec::new(), Vec::new());
        for (uid, one) in self.participants() {
            if one.is_member() || protected.contains(&uid) || epoch < one.leaves_from() {
                continue;
            }
            if self.is_freshly_carried(one) {
                continue;
            }
            let age = epoch.get().saturating_sub(one.registered_at.get());
            let key = (self.merit(uid), one.registered_at, uid);
            match self.submissions.get(&uid) {
                Some(entry) if entry.status == SubmissionStatus::OnTrial => {}
                Some(entry) if entry.status == SubmissionStatus::Queued => {
                    queued.push((entry.submitted_at, uid));
                }
                _ if self.is_paid_former(uid) => former.push(key),
                _ if age < rules.immunity_period => immune.push(key),
                _ => others.push(key),
            }
        }
        let spare = others.len() <= usize::from(rules.min_non_immune_uids);
        let (immune, others) = (immune.into_iter().min(), others.into_iter().min());
        let taken = if spare { immune.or(others) } else { others };
        let taken = taken.or_else(|| former.into_iter().min()).map(|(_, _, uid)| uid);
        taken.or_else(|| queued.into_iter().max().map(|(_, uid)| uid))
    }
}
