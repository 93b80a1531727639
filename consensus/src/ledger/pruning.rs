//! Chooses the uid that a registration takes in a full subnet (`docs/spec/operations.md`, "Registrations").

use std::collections::BTreeSet;

use ganglion_types::Uid;
use ganglion_types::injected::{self, RuleBug};
use ganglion_types::internal::Rules;

use super::contest::SubmissionStatus;
use super::state::State;

impl State {
    /// The uid that the next registration prunes if none is vacant; `None` if all are protected.
    ///
    /// Candidates are ordered by last payment, registration epoch and uid, lowest first. Uids in
    /// their immunity period are spared while more than `min_non_immune_uids` other candidates
    /// exist or, under `rules = 2`, while one of those earns nothing. With `[payout]`, incentive
    /// replaces payment, and paid former leaders and queued submissions go last. Under
    /// `rules = 2`, the end of a queue that fills over half of the uids goes before an immune uid.
    ///
    /// These are never pruned: committee members, unseated validators whose stake would earn a
    /// permit, the owner's uid, the burn uid, the leader, submissions on trial, uids registered in
    /// the last four epochs, and participants just carried over by a relaunch.
    #[must_use]
    pub fn prunable(&self) -> Option<Uid> {
        let (rules, epoch) = (self.hyperparameters(), self.next_epoch());
        let mut protected = self.reserved_uids();
        let leader = self.leader_uid().filter(|_| !injected::has(RuleBug::LeaderPruned));
        let special = [self.owner_uid(), leader, rules.extensions.burn_uid()];
        protected.extend(special.into_iter().flatten());
        let (mut immune, mut others) = (Vec::new(), Vec::new());
        let (mut former, mut queued) = (Vec::new(), Vec::new());
        let mut exposed = BTreeSet::new();
        for (uid, participant) in self.participants() {
            if participant.is_member()
                || protected.contains(&uid)
                || epoch < participant.earliest_exit()
            {
                continue;
            }
            if self.is_freshly_carried(participant) {
                continue;
            }
            let age = epoch.get().saturating_sub(participant.registered_at.get());
            let key = (self.merit(uid), participant.registered_at, uid);
            match self.submissions.get(&uid) {
                Some(entry) if entry.status == SubmissionStatus::OnTrial => {}
                Some(entry) if entry.status == SubmissionStatus::Queued => {
                    queued.push((entry.submitted_at, uid));
                    if age >= rules.immunity_period {
                        exposed.insert(uid);
                    }
                }
                _ if self.is_paid_former_leader(uid) => former.push(key),
                _ if age < rules.immunity_period => immune.push(key),
                _ => others.push(key),
            }
        }
        let spare = others.len() <= usize::from(rules.min_non_immune_uids);
        let (immune, others) = (immune.into_iter().min(), others.into_iter().min());
        let is_idle = self.rules() >= Rules::V2 && matches!(others, Some((0, ..)));
        let taken = if spare && !is_idle { immune.or(others) } else { others };
        // Otherwise a newcomer would be pruned while it does the work that a long queue demands.
        if taken.is_some()
            && taken == immune
            && self.rules() >= Rules::V2
            && !injected::has(RuleBug::QueueOutlastsImmunity)
        {
            let mut excess = self.queue().into_iter().skip(usize::from(rules.max_allowed_uids / 2));
            if let Some(uid) = excess.rfind(|uid| exposed.contains(uid)) {
                return Some(uid);
            }
        }
        let taken = taken.or_else(|| former.into_iter().min()).map(|(_, _, uid)| uid);
        taken.or_else(|| queued.into_iter().max().map(|(_, uid)| uid))
    }
}
