//! Chooses the uid that a registration takes in a full subnet (`docs/spec/operations.md`, "Registrations").

mod older_rules;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::extensions::Rules;
use ganglion_types::{Epoch, Uid, inject};

use super::contest::SubmissionStatus;
use super::state::State;
use super::tracks::TrackState;

/// Under `rules = 3`, a paid uid is pruned only while less than this part of all uids is immune.
const TURNOVER_DIVISOR: u16 = 32;

/// A candidate's last pay, registration epoch and uid. The lowest is pruned first.
type Key = (u64, Epoch, Uid);

/// The uids that nothing protects from pruning, except perhaps their immunity.
#[derive(Default)]
pub(super) struct Candidates {
    immune: Vec<Key>,
    /// The candidates that are in no other group.
    others: Vec<Key>,
    /// Former leaders that have a share of the pay.
    former: Vec<Key>,
    /// Miners whose submission waits for a trial, with the epoch in which they submitted it.
    queued: Vec<(Epoch, Uid)>,
    /// Those of `queued` whose immunity has ended.
    exposed: BTreeSet<Uid>,
    /// The number of uids in their immunity period, apart from committee members.
    pub(super) newcomers: usize,
}

impl Candidates {
    /// The number of candidates that earn nothing and wait for nothing.
    pub(super) fn idle(&self) -> usize {
        self.others.iter().filter(|(pay, ..)| *pay == 0).count()
    }

    /// The first candidate that is not immune, under `rules = 3`.
    pub(super) fn weakest(&self) -> Option<Uid> {
        let paid = self.others.iter().min().or(self.former.iter().min());
        paid.map(|(.., uid)| *uid).or_else(|| self.last_queued())
    }

    fn last_queued(&self) -> Option<Uid> {
        self.queued.iter().max().map(|(_, uid)| *uid)
    }
}

impl State {
    /// The uid that the next registration prunes if none is vacant; `None` if all are protected.
    ///
    /// Candidates are ordered by last payment, registration epoch and uid, lowest first. Uids in
    /// their immunity period are spared while more than `min_non_immune_uids` other candidates
    /// exist or, under `rules = 2`, while one of those earns nothing. With `[payout]`, incentive
    /// replaces payment, and paid former leaders and queued submissions go last. Under
    /// `rules = 2`, the end of a queue that fills over half of the uids goes before an immune uid.
    /// Under `rules = 3`, no immune uid is pruned, and a paid one only while few uids are immune.
    /// With tracks, a paid miner's rank on its track replaces payment.
    ///
    /// These are never pruned: committee members, unseated validators whose stake would earn a
    /// permit, the owner's uid, the burn uid, the leader, submissions that are on trial or wait for
    /// a heat, uids registered in the last four epochs, and participants just carried over by a
    /// relaunch.
    #[must_use]
    pub fn prunable(&self) -> Option<Uid> {
        let candidates = self.pruning_candidates();
        if self.rules() >= Rules::V3 {
            self.prunable_after_immunity(&candidates)
        } else {
            self.prunable_despite_immunity(&candidates)
        }
    }

    /// The number of immune uids from which no paid uid is pruned, under `rules = 3`.
    pub(super) fn turnover(&self) -> usize {
        usize::from((self.hyperparameters().max_allowed_uids / TURNOVER_DIVISOR).max(1))
    }

    fn prunable_after_immunity(&self, candidates: &Candidates) -> Option<Uid> {
        if candidates.idle() > 0 || candidates.newcomers < self.turnover() {
            return candidates.weakest();
        }
        inject!(Bug::PaidPrunedFreely, return candidates.weakest());
        inject!(Bug::ImmunePruned, return candidates.immune.iter().min().map(|(.., uid)| *uid));
        self.end_of_long_queue(candidates)
    }

    /// The last miner that is not immune in a queue that fills over half of the uids.
    fn end_of_long_queue(&self, candidates: &Candidates) -> Option<Uid> {
        let half = usize::from(self.hyperparameters().max_allowed_uids / 2);
        self.queue().into_iter().skip(half).rfind(|uid| candidates.exposed.contains(uid))
    }

    /// With tracks, what replaces the pay of each paid miner: a value that falls with its rank on
    /// its track. Pay would let a large track push out all miners of a small one.
    fn ranks_in_tracks(&self) -> BTreeMap<Uid, u64> {
        let mut ranks = BTreeMap::new();
        inject!(Bug::TrackPrunedByPay, return ranks);
        if !self.has_tracks() {
            return ranks;
        }

        for track in TrackState::active(self) {
            let mut paid: Vec<Uid> = track.miners().filter(|uid| self.merit(*uid) > 0).collect();
            paid.sort_by_key(|uid| Reverse(self.merit(*uid)));
            ranks.extend(paid.into_iter().zip((1..=u64::MAX).rev()));
        }
        ranks
    }

    pub(super) fn pruning_candidates(&self) -> Candidates {
        let rules = self.hyperparameters();
        let epoch = self.next_epoch();
        let mut protected = self.reserved_uids();
        protected.extend([self.owner_uid(), rules.extensions.burn_uid()].into_iter().flatten());
        for track in TrackState::active(self) {
            inject!(Bug::LeaderPruned, continue);
            protected.extend(track.leader_uid());
        }

        let has_heats = self.has_heats();
        inject!(Bug::WaitingEntryPruned, has_heats = false);
        let ranks = self.ranks_in_tracks();
        let mut found = Candidates::default();
        for (uid, participant) in self.participants().filter(|(_, other)| !other.is_member()) {
            let age = epoch.get().saturating_sub(participant.registered_at.get());
            let is_immune = age < rules.immunity_period;
            found.newcomers = found.newcomers.saturating_add(is_immune.into());
            if protected.contains(&uid)
                || epoch < participant.earliest_exit()
                || self.is_freshly_carried(participant)
            {
                continue;
            }

            let merit = ranks.get(&uid).copied().unwrap_or_else(|| self.merit(uid));
            let key = (merit, participant.registered_at, uid);
            match self.submissions.get(&uid) {
                Some(entry) if entry.status == SubmissionStatus::OnTrial => {}
                Some(entry) if entry.status == SubmissionStatus::Queued && has_heats => {}
                _ if is_immune && self.rules() >= Rules::V3 => found.immune.push(key),
                Some(entry) if entry.status == SubmissionStatus::Queued => {
                    found.queued.push((entry.submitted_at, uid));
                    if !is_immune {
                        found.exposed.insert(uid);
                    }
                }
                _ if self.is_paid_former_leader(uid) => found.former.push(key),
                _ if is_immune => found.immune.push(key),
                _ => found.others.push(key),
            }
        }
        found
    }
}
