//! Collects the validators' reports for the leaderboard. One such collection is a *survey*.
//!
//! API requests are served from cached medians, and start a survey only if the cache is stale. Peer
//! traffic therefore does not grow with the number of API clients. Without any, only validators
//! survey, for each point of the history.
//!
//! A scrape of a miner's metrics starts no survey, because hundreds of monitored nodes would then
//! ask each validator.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{join, join_all};
use futures::{StreamExt as _, stream};
use ganglion_api::{EntryId, Reported, reigns};
use ganglion_consensus::ledger::{State, SubmissionStatus, TrackState};
use ganglion_types::proto::submission_request::Wanted;
use ganglion_types::proto::submission_response::Content;
use ganglion_types::{Epoch, Hotkey, Role, TrackId, proto};
use tokio::time::{Instant, sleep_until, timeout, timeout_at};

use super::card::Card;
use super::cards::{Cards, Validators};
use super::history::Curve;
use super::medians::{Figures, medians, stake_ppm};
use super::ruined::hide_ruined_means;
use super::{Reports, blocking, lock};
use crate::competition::submissions::peers::{REPORT_TIME, REPORTS_TIME, request};
use crate::rounds::report::VALIDATORS_MAX;
use crate::rounds::scores::ask_if_supported;

/// The word in a node's agent string that advertises cards.
const AGENT_FEATURE: &str = "+cards";
/// A scrape starts a survey if the last is this many epochs old, and shows none older than `SHOWN_EPOCHS`.
const SCRAPE_EPOCHS: u64 = 4;
const SHOWN_EPOCHS: u64 = 20;
/// Maximum number of submissions whose reports are cached. One survey requests at most
/// `ENTRIES_PER_SURVEY` reports from each validator, or 8 more than there are contestants.
const ENTRIES_MAX: usize = 256;
const ENTRIES_PER_SURVEY: usize = 48;
/// Number of validators that are queried concurrently, each with up to `REQUESTS_AT_ONCE` requests
/// in flight.
const VALIDATORS_AT_ONCE: usize = 16;
const REQUESTS_AT_ONCE: usize = 2;
/// The requests for cards in flight, of which each track has an equal part. More would fill the
/// slots that tasks need.
const CARDS_AT_ONCE: usize = 32;
/// Bounds on the interval between surveys, which is a quarter of an epoch. A new epoch shortens the
/// interval to `PAUSE_MIN`.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// Delay before a survey, which lets the validators certify the epoch that this node has just
/// certified.
const START_DELAY: Duration = Duration::from_millis(100);
/// Maximum time that an API request waits for a running survey if the cache is recent.
const SHORT_WAIT: Duration = Duration::from_millis(600);
/// Number of epochs after which the report on a submission that is no longer evaluated is
/// refreshed.
const FINAL_EPOCHS: u64 = 64;

/// The cached reports.
#[derive(Debug, Default)]
pub(super) struct Survey {
    /// For each submission and validator, the epoch of the last request and the figures in its
    /// response.
    responses: BTreeMap<EntryId, BTreeMap<Hotkey, (u64, Option<Figures>)>>,
    cards: BTreeMap<TrackId, Cards>,
    /// The cached medians; `None` if their inputs have changed since they were computed.
    medians: Option<Arc<Reported>>,
    /// The medians at the end of the last survey, with its epoch.
    finished: Option<(u64, Arc<Reported>)>,
    /// The epoch of the last survey, and the deadline until which API requests wait for its
    /// results.
    last: Option<(u64, Instant)>,
    /// When the last survey ended.
    ended: Option<Instant>,
    /// Locked while a survey runs.
    running: Arc<tokio::sync::Mutex<()>>,
}

/// A submission on the leaderboard.
struct Subject {
    id: EntryId,
    request: proto::SubmissionRequest,
    /// The last epoch in which the submission was evaluated; `None` while it is on trial or
    /// leading.
    ended: Option<Epoch>,
}

impl Subject {
    /// Returns whether a report requested in epoch `requested_at` includes the submission's last
    /// round.
    fn is_final(&self, requested_at: u64) -> bool {
        self.ended.is_some_and(|ended| requested_at > ended.get() + 1)
    }
}

/// Returns the submissions to survey, by priority: those being evaluated, then former leaders, then
/// those that lost most recently.
fn subjects(state: &State) -> Vec<Subject> {
    let rows = || state.submissions().iter().map(|(uid, row)| (EntryId::of(*uid, row), row));
    let winners = TrackState::all(state).flat_map(reigns).filter_map(|reign| {
        let id = EntryId::Won(reign.since, reign.submission?);
        // Set `author` only while the winning submission is still in the ledger.
        let row = rows().find(|(other, _)| *other == id);
        let mut request = request(&reign.hotkey, &reign.submission?, Wanted::Report(true));
        request.author = row.map_or_default(|(_, row)| row.author.as_bytes().to_vec());
        request.won_at = reign.since.get();
        Some(Subject { id, request, ended: reign.until })
    });

    let others = rows().filter(|(_, row)| {
        row.epochs > 0 && matches!(row.status, SubmissionStatus::OnTrial | SubmissionStatus::Lost)
    });
    let others = others.map(|(id, row)| Subject {
        id,
        request: request(&row.author, &row.commitment, Wanted::Report(true)),
        ended: row.decided_at,
    });

    let mut all: Vec<_> = winners.chain(others).collect();
    all.sort_by_key(|subject| {
        (subject.ended.is_some(), subject.request.won_at == 0, Reverse(subject.ended))
    });
    all.truncate(ENTRIES_MAX);
    all
}

/// Returns the committee members to query, with their stakes, in descending order of stake.
fn validators(state: &State) -> Vec<(Hotkey, u64)> {
    let mut all: Vec<_> =
        state.committee().iter().map(|member| (member.hotkey, member.stake.get())).collect();
    all.sort_by_key(|(_, stake)| Reverse(*stake));
    all.truncate(VALIDATORS_MAX);
    all
}

impl Survey {
    pub(super) fn invalidate(&mut self) {
        self.medians = None;
    }

    /// Drops cached responses that are outdated, or whose submission or validator is no longer
    /// surveyed.
    fn prune(&mut self, subjects: &[Subject], validators: &Validators, epoch: u64) {
        self.medians = None;
        for cards in self.cards.values_mut() {
            cards.by_validator.retain(|_, card| card.epoch + 1 >= epoch);
        }
        self.responses.retain(|id, responses| {
            let Some(subject) = subjects.iter().find(|subject| subject.id == *id) else {
                return false;
            };
            responses.retain(|validator, (requested_at, _)| {
                let is_current = *requested_at + 1 >= subject.ended.map_or(epoch, Epoch::get);
                is_current && validators.iter().any(|(hotkey, _)| hotkey == validator)
            });
            true
        });
    }

    /// Moves the cached responses for a submission that has become the leader to its new `EntryId`.
    fn promote_leader(&mut self, state: &State, track: TrackState<'_>) {
        if let Some(uid) = track.leader_uid()
            && let Some(row) = state.submissions().get(&uid)
            && let Some(responses) =
                self.responses.remove(&EntryId::Submitted(uid, row.submitted_at))
        {
            self.responses.entry(EntryId::of(uid, row)).or_insert(responses);
            self.medians = None;
        }
    }

    fn is_due(&self, subject: &Subject, validator: &Hotkey, epoch: u64) -> bool {
        let response = self.responses.get(&subject.id).and_then(|all| all.get(validator));
        response.is_none_or(|(requested_at, _)| {
            !subject.is_final(*requested_at) || requested_at + FINAL_EPOCHS <= epoch
        })
    }

    fn medians(&mut self, state: &State, history: &BTreeMap<u8, Curve>) -> Arc<Reported> {
        let cached = self.medians.get_or_insert_with(|| {
            let validators = validators(state);
            let total = state.committee_stake().get();
            let entries = self.responses.iter().filter_map(|(id, responses)| {
                let reports = validators.iter().filter_map(|(validator, stake)| {
                    Some((responses.get(validator)?.1.as_ref()?, *stake))
                });
                Some((*id, medians(&reports.collect::<Vec<_>>(), total)?))
            });
            let mut all = Reported { entries: entries.collect(), tracks: BTreeMap::new() };

            for track in TrackState::all(state) {
                let cards = self.cards.entry(track.id).or_default();
                let mut own = cards.summarise(state, track, &validators, &mut all.entries);
                own.history = history.get(&track.id.0).cloned().unwrap_or_default().0;
                all.tracks.insert(track.id, own);
            }
            hide_ruined_means(&mut all);
            Arc::new(all)
        });
        Arc::clone(cached)
    }
}

impl Reports {
    /// Returns the medians of the validators' reports, after a short wait if a survey is running.
    pub async fn medians(&self) -> Arc<Reported> {
        let (running, deadline) = self.start_survey_if_due();
        drop(timeout_at(deadline, running.lock()).await);
        self.cached_medians().await
    }

    /// Like [`Self::medians`], but waits for the whole survey.
    pub(super) async fn surveyed(&self) -> Arc<Reported> {
        let (running, _) = self.start_survey_if_due();
        drop(running.lock().await);
        self.cached_medians().await
    }

    async fn cached_medians(&self) -> Arc<Reported> {
        let this = self.clone();
        blocking(move || {
            let state = this.0.view.state();
            let history = lock(&this.0.history);
            lock(&this.0.survey).medians(&state, &history)
        })
        .await
    }

    /// Returns the result of the last survey if that is recent, and starts the next if it is due.
    pub fn last_medians(&self) -> Option<Arc<Reported>> {
        let state = self.0.view.state();
        let finished = lock(&self.0.survey).finished.clone();
        let age = finished.as_ref().map_or(u64::MAX, |(at, _)| state.epoch().get().abs_diff(*at));

        // Hundreds of monitored miners would otherwise all ask each validator.
        let own = state.uid_of(&self.0.me).and_then(|uid| state.participant(uid));
        if age >= SCRAPE_EPOCHS && own.is_none_or(|own| own.role != Role::Miner) {
            self.start_survey_if_due();
        }
        if age > SHOWN_EPOCHS {
            return None;
        }
        finished.map(|(_, reported)| reported)
    }

    fn start_survey_if_due(&self) -> (Arc<tokio::sync::Mutex<()>>, Instant) {
        let state = self.0.view.state();
        let now = Instant::now();
        let epoch = state.epoch().get();
        let mut survey = lock(&self.0.survey);
        let age = survey.last.map_or(u64::MAX, |(last, _)| epoch.saturating_sub(last));
        TrackState::active(&state).for_each(|track| survey.promote_leader(&state, track));

        let pause = Duration::from_millis(state.timing().epoch_ms / 4).clamp(PAUSE_MIN, PAUSE_MAX);
        let has_scores = !state.hyperparameters().extensions.external_weights;
        if has_scores
            && (age > 0 || survey.ended.is_none_or(|ended| ended + pause <= now))
            && let Ok(running) = Arc::clone(&survey.running).try_lock_owned()
        {
            // A syncing node passes many epochs per second, so even a new epoch needs a pause.
            let start = survey.ended.map_or(now, |ended| ended + PAUSE_MIN).max(now + START_DELAY);
            let has_verdict =
                state.submissions().values().any(|row| row.decided_at == Some(state.epoch()));
            let is_recent = age == 0 || (age == 1 && !has_verdict);
            survey.last =
                Some((epoch, if is_recent { start + SHORT_WAIT } else { now + REPORT_TIME }));

            let this = self.clone();
            tokio::spawn(async move {
                sleep_until(start).await;
                this.survey(&state).await;
                let reported = this.cached_medians().await;

                let mut survey = lock(&this.0.survey);
                survey.finished = Some((epoch, reported));
                survey.ended = Some(Instant::now());
                drop(running);
            });
        }
        (Arc::clone(&survey.running), survey.last.map_or(now, |(_, deadline)| deadline))
    }

    async fn survey(&self, state: &State) {
        let subjects = subjects(state);
        let validators = validators(state);
        let epoch = state.epoch().get();
        lock(&self.0.survey).prune(&subjects, &validators, epoch);

        let entries: Vec<_> =
            validators.iter().map(|(key, _)| self.survey_entries(*key, &subjects, epoch)).collect();
        let entries = stream::iter(entries).buffer_unordered(VALIDATORS_AT_ONCE).count();
        let tracks: Vec<_> = TrackState::active(state)
            .map(|track| self.survey_track(state, track, &validators))
            .collect();
        // Responses that arrive before the timeout are kept.
        let _ = join(timeout(REPORTS_TIME, entries), join_all(tracks)).await;
    }

    /// Requests the cards for a track, unless all are current, and merges their curves.
    async fn survey_track(&self, state: &State, track: TrackState<'_>, validators: &Validators) {
        let now = state.epoch().get();
        let (from, due) = {
            let mut survey = lock(&self.0.survey);
            let cards = survey.cards.entry(track.id).or_default();
            (cards.history_from(now), cards.due(validators, now))
        };

        let at_once = CARDS_AT_ONCE.div_ceil(TrackState::active(state).count().max(1));
        let asking =
            stream::iter(due.clone()).for_each_concurrent(at_once, |(key, _)| async move {
                // Counted first, because the survey's end cancels the request.
                lock(&self.0.survey).cards.entry(track.id).or_default().note_request(key);
                if let Some(card) = self.card_of(key, state, track, from).await {
                    let mut survey = lock(&self.0.survey);
                    let cards = survey.cards.entry(track.id).or_default();
                    cards.unanswered.remove(&key);
                    cards.by_validator.insert(key, card);
                    survey.medians = None;
                }
            });
        let _ = timeout(REPORTS_TIME, asking).await;

        let total = state.committee_stake().get();
        let curves = {
            let mut survey = lock(&self.0.survey);
            let cards = survey.cards.entry(track.id).or_default();
            let curves = cards.take_curves(&due);
            cards.note_merge(from, stake_ppm(&curves, total), now);
            curves
        };
        let id = track.id.0;
        self.change_history(move |all| all.entry(id).or_default().merge(&curves, total, now)).await;
    }

    async fn card_of(
        &self,
        validator: Hotkey,
        state: &State,
        track: TrackState<'_>,
        history_from: u64,
    ) -> Option<Card> {
        let asked = proto::CardRequest { track: track.id.0.into(), history_from };

        let response = if validator == self.0.me {
            self.answer(&asked)
        } else {
            let request = proto::ExtensionRequest {
                card: Some(Box::new(asked)),
                ..proto::ExtensionRequest::default()
            };
            ask_if_supported(&self.0.network, validator, AGENT_FEATURE, request).await.ok()?.card?
        };

        let is_wanted = |id| matches!(id, EntryId::Live(uid, _) if track.contains(uid) && id == EntryId::live(state, uid));
        let mut card = Card::read(&response.card, is_wanted)?;
        card.epoch = card.epoch.min(state.epoch().get());
        (card.epoch + 1 >= state.epoch().get()).then_some(card)
    }

    /// Requests one validator's reports on submissions, until a request fails.
    async fn survey_entries(&self, validator: Hotkey, subjects: &[Subject], epoch: u64) {
        let Some(submissions) = &self.0.submissions else { return };
        let contestants = subjects.iter().filter(|subject| subject.ended.is_none()).count();
        let due: Vec<_> = subjects
            .iter()
            .filter(|subject| lock(&self.0.survey).is_due(subject, &validator, epoch))
            .take(ENTRIES_PER_SURVEY.max(contestants + 8))
            .map(|subject| (subject.id, subject.request.clone()))
            .collect();

        let asking = stream::iter(due).map(|(id, request)| async move {
            (id, submissions.send(validator, request, REPORT_TIME).await)
        });
        let mut responses = asking.buffered(REQUESTS_AT_ONCE);
        while let Some((id, Ok(response))) = responses.next().await {
            let figures = match &response.content {
                Some(Content::Report(report)) => Figures::of(report),
                _ => None,
            };
            let mut survey = lock(&self.0.survey);
            survey.responses.entry(id).or_default().insert(validator, (epoch, figures));
            survey.medians = None;
        }
    }
}
