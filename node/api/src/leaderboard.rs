//! Converts the ledger's leader, streaks and submissions to their API types.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ganglion_base::text;
use ganglion_consensus::ledger::{
    self, EpochResult, Reign, ResultExtensions, State, Submission, SubmissionStatus, TrackResult,
    TrackState,
};
use ganglion_types::extensions::Rules;
use ganglion_types::{Epoch, PayoutRules, Uid};

use crate::competition::{
    ChallengerRow, CompetitionRule, Contender, DisplayName, LeaderRow, Leaderboard, PayoutOutcome,
    QueueRow, Standings, ValidatorLead, VerdictRow,
};
use crate::entry_scores::{Reported, best_scores, entry_scores, reign_scores, score_to_beat, task};
use crate::estimate::Estimate;
use crate::estimate::entries::{estimates, longest_wait, of_streak};
use crate::estimate::rules::TrialRules;
use crate::heat::{EntryVerdict, Heat};
use crate::payout_text::describe_pay;
use crate::privacy::Privacy;
use crate::ranks::ranking;
use crate::states::{EntryStatus, Mode};
use crate::types::Amount;

/// Display names are truncated to this many characters.
const NAME_CHARS: usize = 40;
const WITHIN_TRACKS: &str =
    "Each track has its share of the miners' pay, and what follows applies within that share.";

impl DisplayName {
    /// Returns the display name of `uid`, if its `name` record is non-empty text.
    #[must_use]
    pub fn of(state: &State, uid: Uid) -> Option<Self> {
        let (_, record) = state.records(uid).find(|(name, _)| *name == "name")?;
        let name = std::str::from_utf8(&record.value).ok()?.trim();
        let mut short: String = name.chars().take(NAME_CHARS).collect();
        short.extend((short.len() < name.len()).then_some('…'));
        (!short.is_empty()).then(|| Self { uid: uid.get(), name: text::line(&short).into() })
    }
}

impl From<ResultExtensions> for PayoutOutcome {
    fn from(extensions: ResultExtensions) -> Self {
        let standings = extensions.standings.map(standings);
        let burned = extensions.burned_pay.get();
        Self { burned_pay_rao: (burned > 0).then_some(Amount(burned)), standings }
    }
}

pub(crate) fn standings(standings: ledger::Standings) -> Standings {
    let contender = |contender: ledger::Contender| Contender {
        uid: contender.uid.get(),
        epochs: contender.epochs,
        lead_ppm: contender.lead,
    };
    Standings {
        counted: standings.counted,
        margin_ppm: standings.margin,
        hold: standings.hold,
        leader: standings.leader.map(contender),
        challenger: standings.challenger.map(contender),
    }
}

/// Returns a track's part of a result, if the track was active in that epoch.
#[must_use]
pub fn track_result<'a>(result: &'a EpochResult, track: TrackState<'_>) -> Option<&'a TrackResult> {
    result.header.extensions.track_results().find(|own| Some(own.name()) == track.name())
}

impl Leaderboard {
    /// Builds a track's leaderboard from a state, its last epoch's result and the validators' reports.
    #[must_use]
    pub fn new(
        state: &State,
        track: TrackState<'_>,
        result: &EpochResult,
        reported: &Reported,
    ) -> Self {
        let extensions = state.hyperparameters().extensions;
        let outcome = result.header.extensions;
        let standings = match track.name() {
            Some(_) => track_result(result, track).and_then(|own| own.standings),
            None => outcome.standings,
        };

        let rules = extensions.leader_rule();
        let builder = RowBuilder {
            state,
            track,
            reported,
            rules: rules.unwrap_or(PayoutRules::OFF),
            estimates: estimates(state, track),
        };
        let (mode, challengers) = match (rules, extensions.competition) {
            (None, _) => (Mode::Proportional, Vec::new()),
            (Some(_), None) => (Mode::Live, builder.streaks(result, standings)),
            (Some(_), Some(_)) => (Mode::Submissions, builder.trials()),
        };
        let (leader, former_leaders) = builder.leaders();
        let within = track.name().map(|_| WITHIN_TRACKS.to_owned());
        let trial_rules = TrialRules::in_force(state);
        let pay = describe_pay(&extensions, trial_rules.score_power, trial_rules.epoch_ms);
        let pending = state.queue().len();
        let win_time =
            if leader.is_some() { trial_rules.win_time() } else { trial_rules.first_win_time() };
        Self {
            epoch: state.epoch().get(),
            cut: state.head().to_hex(),
            mode,
            rule: within.into_iter().chain(pay).collect(),
            payout: extensions.payout.map(Into::into),
            competition: extensions.competition.map(|table| CompetitionRule::new(&table, pending)),
            margin_ppm: track.margin(),
            counted: standings.map(|standings| standings.counted),
            burned_pay_rao: Amount(outcome.burned_pay.get()),
            leader,
            challengers,
            queue: builder.queue(),
            decided: builder.decided(),
            former_leaders,
            task: extensions.competition.map(|_| task(state, track)),
            score_to_beat: score_to_beat(state, track, reported),
            best_scores: best_scores(state, track, reported),
            rules: extensions.rules.number(),
            hosts_leader: false,
            ranking: Some(ranking(state, track, result, reported)),
            win_time,
            heat: Heat::of(track),
            track: track.track().map(Into::into),
            tracks: TrackState::active(state)
                .filter_map(TrackState::name)
                .map(Into::into)
                .collect(),
        }
    }
}

struct RowBuilder<'a> {
    state: &'a State,
    track: TrackState<'a>,
    reported: &'a Reported,
    rules: PayoutRules,
    estimates: BTreeMap<Uid, Estimate>,
}

impl RowBuilder<'_> {
    fn is_own(&self, uid: Uid) -> bool {
        TrackState::of_miner(self.state, uid).id == self.track.id
    }

    fn hotkey(&self, uid: Uid) -> String {
        self.state.participant(uid).map_or_default(|miner| miner.hotkey.to_string())
    }

    fn name(&self, uid: Uid) -> Option<String> {
        DisplayName::of(self.state, uid).map(|shown| shown.name)
    }

    fn leaders(&self) -> (Option<LeaderRow>, Vec<LeaderRow>) {
        let leader = self.track.leader();
        let mut shares = self.rules.shares.into_iter().skip(1);
        let former = self.track.former_leaders().iter().map(|reign| {
            let is_skipped =
                reign.uid.is_none() && self.state.hyperparameters().extensions.rules >= Rules::V2;
            let share = if is_skipped { 0 } else { shares.next().unwrap_or(0) };
            self.reign(reign, if leader.is_some() && reign.uid.is_some() { share } else { 0 })
        });
        let former: Vec<LeaderRow> = former.collect();
        let all: u32 = self.rules.shares.into_iter().sum();
        let rest = former.iter().map(|row| row.share_ppm).fold(all, u32::saturating_sub);
        (leader.map(|reign| self.reign(reign, rest)), former)
    }

    fn reign(&self, reign: &Reign, share_ppm: u32) -> LeaderRow {
        let end = reign.until.unwrap_or_else(|| self.state.next_epoch());
        let submission = reign.uid.and_then(|uid| self.state.submissions().get(&uid));
        let submission = submission.filter(|row| Some(row.commitment) == reign.submission);
        let winner = reign.winning_submission().map(|(_, row)| row);
        let submission = winner.as_ref().or(submission);
        let privacy = submission.map(|row| Privacy::of(self.state, row));
        // A miner that gave up its lead is still registered.
        let current_uid = reign.uid.or_else(|| self.state.uid_of(&reign.hotkey));
        LeaderRow {
            uid: reign.uid.map(Uid::get),
            current_uid: current_uid.map(Uid::get),
            hotkey: reign.uid.map_or_else(|| reign.hotkey.to_string(), |uid| self.hotkey(uid)),
            name: current_uid.and_then(|uid| self.name(uid)),
            since: reign.since.get(),
            until: reign.until.map(Epoch::get),
            epochs: end.get().saturating_sub(reign.since.get()).max(1),
            lead_ppm: reign.lead,
            share_ppm,
            commitment: reign.submission.map(|commitment| commitment.to_hex()),
            size: submission.map(|row| row.size),
            scores: reign_scores(reign, self.reported),
            private: privacy.is_some_and(|privacy| privacy.is_private),
            released_at: privacy.and_then(|privacy| privacy.released_at),
        }
    }

    fn challenger(&self, uid: Uid, epochs: u16, lead_ppm: i32) -> ChallengerRow {
        ChallengerRow {
            uid: uid.get(),
            hotkey: self.hotkey(uid),
            name: self.name(uid),
            lead_ppm,
            epochs,
            hold: ganglion_consensus::ledger::TrackState::of_miner(self.state, uid)
                .deciding_epochs(),
            starts: None,
            commitment: None,
            size: None,
            validators: Vec::new(),
            second_trial: false,
            scores: None,
            estimate: self.estimates.get(&uid).cloned(),
        }
    }

    fn streaks(
        &self,
        result: &EpochResult,
        standings: Option<ledger::Standings>,
    ) -> Vec<ChallengerRow> {
        let streaks = self.track.streaks().iter().map(|(uid, streak)| {
            let lead = self.track.leader().map(|_| streak.lead);
            let estimate = Some(of_streak(self.state, streak.epochs, lead));
            ChallengerRow { estimate, ..self.challenger(*uid, streak.epochs, streak.lead) }
        });
        let mut rows: Vec<_> = streaks.collect();
        rows.sort_by_key(|row| Reverse((row.epochs, row.lead_ppm)));
        if rows.is_empty() {
            // The uid may have been reassigned, or have switched tracks, after the epoch was paid.
            let is_same = |rival: &ledger::Contender| {
                result.row(rival.uid).and_then(|row| self.state.uid_of(&row.hotkey))
                    == Some(rival.uid)
                    && self.is_own(rival.uid)
            };
            let rival = standings.and_then(|standings| standings.challenger);
            rows.extend(
                rival.filter(is_same).map(|rival| self.challenger(rival.uid, 0, rival.lead)),
            );
        }
        rows
    }

    /// Returns the pending submissions with `status`, each with the number of submissions ahead of
    /// it.
    fn pending(&self, status: SubmissionStatus) -> impl Iterator<Item = (usize, Uid, &Submission)> {
        self.track.queue().into_iter().enumerate().filter_map(move |(ahead, uid)| {
            let submission = self.state.submissions().get(&uid)?;
            (submission.status == status).then_some((ahead, uid, submission))
        })
    }

    fn trials(&self) -> Vec<ChallengerRow> {
        let row = |(_, uid, submission): (usize, Uid, &Submission)| {
            let validators = submission.tallies.iter().map(|(uid, tally)| ValidatorLead {
                uid: uid.get(),
                epochs: tally.epochs,
                lead_ppm: tally.mean(),
            });
            ChallengerRow {
                starts: submission.starts.map(Epoch::get),
                commitment: Some(submission.commitment.to_hex()),
                size: Some(submission.size),
                validators: validators.collect(),
                second_trial: submission.is_second_trial,
                scores: entry_scores(uid, submission, self.reported),
                ..self.challenger(uid, submission.epochs, submission.lead)
            }
        };
        let mut rows: Vec<_> = self.pending(SubmissionStatus::OnTrial).map(row).collect();
        rows.sort_by_key(|row| row.estimate.as_ref().and_then(|it| it.heat).map(|it| it.place));
        rows
    }

    fn queue(&self) -> Vec<QueueRow> {
        let longest_wait = longest_wait(self.track);
        let row = |(ahead, uid, submission): (usize, Uid, &Submission)| {
            let starts = submission.starts.map(Epoch::get);
            QueueRow {
                place: ahead + 1,
                uid: uid.get(),
                hotkey: self.hotkey(uid),
                name: self.name(uid),
                commitment: submission.commitment.to_hex(),
                size: submission.size,
                submitted_at: submission.submitted_at.get(),
                starts,
                longest_wait: longest_wait(ahead),
                estimate: self.estimates.get(&uid).cloned(),
            }
        };
        self.pending(SubmissionStatus::Queued).map(row).collect()
    }

    fn decided(&self) -> Vec<VerdictRow> {
        let row = |(uid, submission): (&Uid, &Submission)| {
            Some(VerdictRow {
                decided_at: submission.decided_at?.get(),
                uid: uid.get(),
                hotkey: self.hotkey(*uid),
                name: self.name(*uid),
                commitment: submission.commitment.to_hex(),
                size: submission.size,
                submitted_at: submission.submitted_at.get(),
                status: EntryStatus::named(submission.status.name()),
                lead_ppm: submission.lead,
                epochs: submission.epochs,
                second_trial: submission.is_second_trial,
                scores: entry_scores(*uid, submission, self.reported),
                verdict: EntryVerdict::of(self.track, Some(*uid), submission),
            })
        };
        let own = self.state.submissions().iter().filter(|(uid, _)| self.is_own(**uid));
        let mut rows: Vec<_> = own.filter_map(row).collect();
        rows.sort_by_key(|row| {
            let heat = row.verdict.as_ref().and_then(|verdict| verdict.heat);
            (Reverse(row.decided_at), heat.map(|heat| heat.place))
        });
        rows
    }
}
