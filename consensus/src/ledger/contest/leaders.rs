//! The leader and the former leaders of each track.

use std::collections::BTreeMap;

use ganglion_types::extensions::Rules;
use ganglion_types::{PayoutRules, TrackId, Uid, inject};

use super::super::state::State;
use super::super::tracks::TrackState;
use super::{FORMER_LEADERS_MAX, Lead, Reign, Streak, SubmissionStatus, WinningEntry};

/// Converts a margin in weight to one in score.
pub(super) fn margin_in_score(margin: u32, score_power: u32) -> u32 {
    margin.checked_div(score_power).unwrap_or(margin)
}

impl<'a> TrackState<'a> {
    /// The current leader, if any.
    #[must_use]
    pub fn leader(self) -> Option<&'a Reign> {
        self.state.lead(self.id).leader.as_ref()
    }

    /// The uid of the leader.
    #[must_use]
    pub fn leader_uid(self) -> Option<Uid> {
        self.leader()?.uid
    }

    /// See [`State::former_leaders`].
    #[must_use]
    pub fn former_leaders(self) -> &'a [Reign] {
        &self.state.lead(self.id).former
    }

    /// See [`State::leader_score`].
    #[must_use]
    pub fn leader_score(self) -> Option<u32> {
        self.state.lead(self.id).score
    }

    /// See [`State::streaks`].
    #[must_use]
    pub fn streaks(self) -> &'a BTreeMap<Uid, Streak> {
        &self.state.lead(self.id).streaks
    }

    /// See [`State::margin`].
    #[must_use]
    pub fn margin(self) -> u32 {
        match self.leader_score() {
            Some(score) if self.state.has_sequential_trials() => {
                super::terms::margin_at(self.full_margin(), score)
            }
            _ => self.full_margin(),
        }
    }

    /// The margin against a leader that is far from a perfect score.
    pub(super) fn full_margin(self) -> u32 {
        let state = self.state;
        let rules = state.hyperparameters().extensions.leader_rule();
        let margin = rules.zip(self.leader()).map_or(0, |(rules, reign)| {
            rules.margin_at(state.next_epoch().get().saturating_sub(reign.since.get()))
        });
        if state.compares_mean_scores() {
            return margin_in_score(margin, state.manifest().task.score_power);
        }
        margin
    }

    /// The uids to which the shares after the leader's belong, in order; `None` where the leader
    /// gets the share.
    pub(super) fn share_holders(self) -> impl Iterator<Item = Option<Uid>> {
        let skips = self.state.rules() >= Rules::V2;
        inject!(Bug::DepartedReignCounted, skips = false);
        let uids = self.former_leaders().iter().map(|reign| reign.uid);
        uids.filter(move |uid| uid.is_some() || !skips)
    }
}

/// With tracks, the public methods describe the default track.
impl State {
    /// The current leader, if any.
    #[must_use]
    pub const fn leader(&self) -> Option<&Reign> {
        self.default_lead().leader.as_ref()
    }

    /// The uid of the leader.
    #[must_use]
    pub fn leader_uid(&self) -> Option<Uid> {
        self.leader()?.uid
    }

    /// The last [`FORMER_LEADERS_MAX`] former leaders, newest first.
    #[must_use]
    pub fn former_leaders(&self) -> &[Reign] {
        &self.default_lead().former
    }

    /// The leading submission's recent score, in millionths: a moving average of the validators'
    /// median by stake. `None` for a live miner, and under `rules = 1`.
    #[must_use]
    pub const fn leader_score(&self) -> Option<u32> {
        self.default_lead().score
    }

    /// The margin that a challenger must exceed in the next epoch, in millionths; 0 without a leader.
    /// It is a lead in weight, or in a competition under `rules = 3` a lead in score. Under
    /// `rules = 4` that shrinks as the leader's recent score nears 1.
    #[must_use]
    pub fn margin(&self) -> u32 {
        TrackState::default_of(self).margin()
    }

    /// The lead of the first active track. Its callers are `const`, which rules out iterators.
    pub(super) const fn default_lead(&self) -> &Lead {
        let mut lead = &self.lead;
        let mut rest = (self.tracks().0.as_slice(), self.tracks.later_leads.as_slice());
        while let ([track, tracks @ ..], [next, leads @ ..]) = rest
            && track.share == 0
        {
            lead = next;
            rest = (tracks, leads);
        }
        lead
    }

    pub(in crate::ledger) fn lead(&self, track: TrackId) -> &Lead {
        let later = usize::from(track.0).checked_sub(1);
        later.and_then(|at| self.tracks.later_leads.get(at)).unwrap_or(&self.lead)
    }

    pub(super) fn lead_mut(&mut self, track: TrackId) -> &mut Lead {
        let later = usize::from(track.0).checked_sub(1);
        later.and_then(|at| self.tracks.later_leads.get_mut(at)).unwrap_or(&mut self.lead)
    }

    pub(in crate::ledger) fn leads_mut(&mut self) -> impl Iterator<Item = &mut Lead> {
        std::iter::once(&mut self.lead).chain(&mut self.tracks.later_leads)
    }

    pub(in crate::ledger) fn is_leader(&self, uid: Uid) -> bool {
        TrackState::of_miner(self, uid).leader_uid() == Some(uid)
    }

    /// Whether a uid is a former leader that has a share of the pay.
    pub(in crate::ledger) fn is_paid_former_leader(&self, uid: Uid) -> bool {
        let Some(rules) = self.hyperparameters().extensions.leader_rule() else { return false };
        let track = TrackState::of_miner(self, uid);
        let mut paid = track.share_holders().zip(rules.shares.into_iter().skip(1));
        track.is_active() && paid.any(|(holder, share)| share > 0 && holder == Some(uid))
    }

    /// Ends a track's lead, if any. Streaks and trials continue, because a leader could otherwise
    /// reset them by leaving.
    pub(super) fn end_lead(&mut self, track: TrackId) {
        let until = Some(self.next_epoch());
        let lead = self.lead_mut(track);
        lead.outages.clear();
        lead.recent.clear();
        let Some(reign) = lead.leader.take() else { return };
        lead.former.insert(0, Reign { until, ..reign });
        lead.score = None;

        // Leaders that come and go must not push out one that is still paid. Under rules 3 the
        // oldest goes if enough others remain, so that a departed winner's entry stays listed.
        let has_spare_holder =
            self.track(track).share_holders().count() > PayoutRules::LEADER.shares.len();
        let drops_departed =
            self.rules() >= Rules::V2 && !(self.compares_mean_scores() && has_spare_holder);
        let former = &mut self.lead_mut(track).former;
        if former.len() > FORMER_LEADERS_MAX
            && drops_departed
            && let Some(departed) = former.iter().rposition(|reign| reign.uid.is_none())
        {
            former.remove(departed);
        }
        former.truncate(FORMER_LEADERS_MAX);

        if let Some(submission) = reign.uid.and_then(|uid| self.submissions.get_mut(&uid)) {
            submission.status = SubmissionStatus::Replaced;
        }
    }

    /// Makes `uid` the leader of its track, and restarts that track's streaks and trials.
    pub(super) fn take_lead(&mut self, uid: Uid, lead: i32) {
        let track = self.track_of(uid);
        self.end_lead(track);
        self.lead_mut(track).streaks.clear();

        // Tallies and leads to beat are relative to the previous leader.
        let trials = self.track(track).queue();
        inject!(Bug::TrackWinRestartsAll, trials = self.queue());
        for trial in trials {
            inject!(Bug::TrialsNotRestarted, continue);
            self.submissions.entry(trial).and_modify(super::Submission::restart);
        }

        let scores = self.submissions.get(&uid).and_then(|submission| submission.scores);
        self.lead_mut(track).score = scores.map(|scores| scores.own);
        self.lead_mut(track).leader = self.participant(uid).map(|participant| Reign {
            uid: Some(uid),
            hotkey: participant.hotkey,
            since: self.next_epoch(),
            until: None,
            lead,
            submission: self.submissions.get(&uid).map(|submission| submission.commitment),
            scores,
            entry: self.submissions.get(&uid).and_then(|row| WinningEntry::of(uid, row)),
        });
    }
}
