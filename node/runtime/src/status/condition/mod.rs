//! Tracks whether this node's state is current and which validators are online, and raises the
//! related notices.
//!
//! The driver feeds a [`Monitor`], which publishes a [`Condition`] through the [`View`]. A node
//! that is syncing or isolated cannot judge the subnet, so it reports neither missing validators
//! nor a halt.

pub(crate) mod bootnodes;
mod ledger;
mod mismatches;
mod own_work;
mod presence;
mod revisions;
mod scoring;
mod seat;
pub(crate) mod votes;

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion_api::condition::{Presence, Scoring};
use ganglion_base::units::{show_ms, show_time};
use ganglion_consensus::ledger::State;
use ganglion_p2p::Mismatch;
use ganglion_subnet::close::SigningState;
use ganglion_subnet::close::progress::ClosingProgress;
use ganglion_subnet::close::voting::RESTART_WAIT_MS;
use ganglion_subnet::{Certified, Now};
use ganglion_types::{Epoch, Hotkey, Item, ItemId, TrackId};

use self::own_work::OwnWork;
use self::presence::PresenceTracker;
use self::scoring::ScoringTracker;
use self::scoring::by_track::TrackScorers;
use super::notices::Level;
use super::outcomes::{self, Observation, Work};
use super::quorum::{stake_to_certify, stake_to_halt};
use super::view::{Snapshot, View};
use crate::driver::clock::is_clamped;
use crate::driver::lag::LAGGING;

pub use self::bootnodes::report_bootnodes;
pub use self::mismatches::{describe as describe_mismatch, report as report_mismatches};
pub(crate) use self::own_work::scoring_limit_epochs;
pub(crate) use self::revisions::start_ms;

/// Bounds on the grace period for inclusion lists after the deadline, which is otherwise a quarter
/// of an epoch.
const GRACE_MS: (u64, u64) = (5_000, 60_000);
/// If no signatures are missing, a late epoch counts as a halt only after this delay or two epoch
/// lengths, whichever is longer.
const SLOW_MS: u64 = 30_000;
/// The epoch lengths for which a founder that starts late may listen for its own key.
const LISTENING_EPOCHS: u64 = 4;
/// Maximum number of validators listed in a notice.
const LISTED_MAX: usize = 5;
/// Offset from the committee's time above which the local clock counts as wrong.
const CLOCK_OFF_MS: u64 = 30_000;
/// Consecutive epochs with a wrong clock before a notice is raised. One is not enough, because the
/// epoch that ends a halt has an old timestamp.
const CLOCK_EPOCHS: u32 = 3;

/// Whether this node is up to date, and which validators it sees online.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Condition {
    /// Whether the node's state is the subnet's latest, as far as it can tell.
    pub current: bool,
    /// The stake online and the missing validators, if known.
    pub presence: Option<Presence>,
    /// The stake that scores, if the node is current and there is something to score.
    pub scoring: Option<Scoring>,
    /// The same for each track.
    pub track_scoring: BTreeMap<TrackId, Scoring>,
}

/// Derives the node's [`Condition`] from what the driver receives.
#[derive(Debug)]
pub struct Monitor {
    view: View,
    me: Hotkey,
    state: Arc<State>,
    tracker: PresenceTracker,
    scorers: ScoringTracker,
    track_scorers: TrackScorers,
    own_work: OwnWork,
    /// When a peer last responded to a request, in monotonic milliseconds.
    answered_at: Option<u64>,
    /// When the node was last syncing or isolated, in monotonic milliseconds.
    out_of_contact_at: u64,
    /// Whether the subnet has certified an epoch since then. Until it has, this node's window may be
    /// one that it opened by itself, in a subnet that has long halted.
    has_seen_progress: bool,
    clock_off_epochs: u32,
    /// Ids of the approved revisions that were already logged.
    announced: Vec<u64>,
    /// Ids of the proposals awaiting this validator's vote that were already logged.
    votes_announced: Vec<u64>,
}

impl Monitor {
    /// Creates a monitor, and resets the view's condition to unknown.
    #[must_use]
    pub fn new(view: View) -> Self {
        let (me, state) = view.read(|now| (now.hotkey, Arc::clone(&now.state)));
        let mut tracker = PresenceTracker::default();
        tracker.open(&state);
        view.set_condition(Condition::default());
        Self {
            view,
            me,
            scorers: ScoringTracker::new(&state),
            track_scorers: TrackScorers::default(),
            own_work: OwnWork::default(),
            state,
            tracker,
            answered_at: None,
            out_of_contact_at: 0,
            has_seen_progress: false,
            clock_off_epochs: 0,
            announced: Vec::new(),
            votes_announced: Vec::new(),
        }
    }

    /// Records that a peer responded to a request.
    pub const fn answered(&mut self, now: Now) {
        self.answered_at = Some(now.mono);
    }

    /// Records that a peer connected or disconnected.
    pub fn connection(&mut self, now: Now, peer: &Hotkey, connected: bool) {
        self.tracker.connection(peer, connected, now.mono);
    }

    /// Records what each member has signed in the open epoch.
    pub fn listen(&mut self, now: Now, progress: &ClosingProgress) {
        for (signer, step) in &progress.steps {
            self.tracker.signed(signer, *step, now.mono);
        }
        for validator in &progress.deferring {
            self.scorers.defer(&self.state, validator);
        }
        if progress.deferring.contains(&self.me) {
            outcomes::record(&self.view, Work::Weights, &self.state, &self.me);
        }
    }

    /// Records the id of the inclusion list that this node has published in the open epoch.
    pub const fn published_list(&mut self, id: ItemId) {
        self.own_work.list = Some(id);
    }

    /// Records that a cut with these items was executed and produced `state`.
    pub fn executed(&mut self, state: &State, items: &[Item]) {
        self.scorers.record(state, items);
        self.track_scorers.record(state, items);
        self.own_work.executed(&self.view, &self.me, state, items);
    }

    /// Records that the open epoch was certified, through agreement or by syncing.
    pub fn certified(&mut self, now: Now, certified: &Certified) {
        for (signer, _) in &certified.certificate.signatures {
            self.tracker.signed(signer, 0, now.mono);
        }
        self.tracker.close(certified.stake_seen.0, now.mono);
        // An epoch that is fetched right after making contact may be the last one before a halt.
        self.has_seen_progress |= certified.latency_ms.is_some()
            || now.mono > self.out_of_contact_at.saturating_add(GRACE_MS.0);
        self.check_clock(now, certified);
        self.state = Arc::clone(&certified.state);
        self.tracker.open(&self.state);
        self.own_work.certified(&self.view, &self.me, &self.state, &certified.cut.lists);
        self.view.notices().clear("halted");
    }

    /// Publishes the current condition and its notices. `deadline` is the open epoch's deadline;
    /// `unreachable` and `mismatches` come from the network layer.
    pub fn assess(
        &mut self,
        now: Now,
        deadline: u64,
        progress: &ClosingProgress,
        unreachable: &[Hotkey],
        mismatches: &[Mismatch],
    ) {
        let epoch_ms = self.state.timing().epoch_ms;
        let grace = (epoch_ms / 4).clamp(GRACE_MS.0, GRACE_MS.1);
        let overdue = now.mono > deadline.saturating_add(grace);
        let syncing = progress.catching_up || self.view.read(|view| is_syncing(view, overdue));

        // Dead connections linger, but an overdue node polls its peers constantly, so then require
        // a recent response.
        let silence = if overdue { grace.max(epoch_ms / 4) } else { u64::MAX };
        let answered = self.answered_at.is_some_and(|at| now.mono.saturating_sub(at) <= silence);
        let in_contact = progress.peers > 0 && answered;
        let misconfigured = report_mismatches(&self.view, mismatches, in_contact);

        // No epoch is certified without a validator that has a third of the stake, so it cannot
        // fall behind.
        let own = self.tracker.stake_of(&self.me);
        let total = self.tracker.total();
        let decides_alone = own >= stake_to_certify(total);
        let is_needed = own >= stake_to_halt(total) && !misconfigured;
        let can_observe = !syncing && (in_contact || decides_alone || is_needed);

        let mut presence = None;
        let mut halt = None;
        if can_observe {
            self.listen(now, progress);
            // Nobody else can sign while this node waits for its peers after a restart.
            if decides_alone && self.view.read(|now| now.signing_state) == SigningState::Probing {
                self.out_of_contact_at = now.mono;
            }
            let able_at = self.out_of_contact_at.max(self.founders_ready_at(epoch_ms));
            let due = deadline.max(able_at).saturating_add(grace);
            let stuck = !progress.is_lean && self.tracker.check_stuck(now.mono, due, epoch_ms);
            // An isolated validator waits for peers before it signs, so do not report it as
            // missing.
            let exempt = (!in_contact).then_some(&self.me);
            presence = self.tracker.presence(now.mono, unreachable, exempt);
            if stuck || now.mono > due.saturating_add(epoch_ms.saturating_mul(2).max(SLOW_MS)) {
                halt = Some(self.halt_notice(presence.as_ref(), in_contact || decides_alone));
            }
            halt = halt.or_else(|| self.overdue_notice(now, epoch_ms.saturating_add(grace)));
        } else {
            self.tracker.reset();
            self.has_seen_progress = false;
            self.out_of_contact_at = now.mono;
        }

        let current = can_observe && (decides_alone || self.answered_at.is_some());
        let scoring = if current { self.scorers.scoring(&self.state) } else { None };
        let notice = |scoring| self.scoring_notice(scoring, presence.as_ref());
        self.view.notices().update("not_scoring", scoring.as_ref().and_then(notice));
        let track_scoring =
            if current { self.track_scorers.scoring(&self.state) } else { BTreeMap::new() };
        self.update_outcomes(now, current, scoring.as_ref());
        self.view.notices().update("halted", halt);
        self.view.set_condition(Condition { current, presence, scoring, track_scoring });

        seat::report(self.view.notices(), &self.state, &self.me, current);
        if !syncing {
            ledger::report(self.view.notices(), &self.state);
        }
        crate::calls::serving::report(self.view.notices(), &self.state, &self.me, current);
        self.announce(now, syncing);
    }

    /// Returns the time until which the founders may still listen for their own keys, once enough of
    /// them are connected. It is 0 otherwise, and after the first epoch.
    fn founders_ready_at(&self, epoch_ms: u64) -> u64 {
        if self.state.epoch() > Epoch::GENESIS {
            return 0;
        }
        let listening = epoch_ms.saturating_mul(LISTENING_EPOCHS).saturating_add(RESTART_WAIT_MS);
        self.tracker.quorum_connected_at(&self.me).map_or(0, |at| at.saturating_add(listening))
    }

    fn update_outcomes(&self, now: Now, is_current: bool, scoring: Option<&Scoring>) {
        let seen = Observation { state: &self.state, me: &self.me, is_current, wall_ms: now.wall };
        outcomes::observe(&self.view, &seen);
        own_work::check_scores(&self.view, &self.me, &self.state, scoring);
    }

    /// Warns if the last cut is older than `allowed_ms`. It rests on the wall clock, which may be
    /// wrong, so it lasts only until this node has seen the subnet move.
    fn overdue_notice(&self, now: Now, allowed_ms: u64) -> Option<(Level, String)> {
        let (epoch, time) = (self.state.epoch(), self.state.chain().time);
        if self.has_seen_progress
            || epoch == Epoch::GENESIS
            || now.wall <= time.saturating_add(allowed_ms)
        {
            return None;
        }
        let text = format!(
            "The subnet seems halted: its last epoch, {epoch}, closed at {}. This node has only just \
             started or reconnected, and names any missing validators after its window has closed.",
            show_time(time / 1_000 * 1_000)
        );
        Some((Level::Warning, text))
    }

    /// Says why the open epoch is not certified, as far as this node can tell.
    fn halt_notice(&self, presence: Option<&Presence>, in_contact: bool) -> (Level, String) {
        let is_lagging = self.view.notices().list().iter().any(|it| it.code == LAGGING);
        let is_heard = presence.is_none_or(Presence::can_certify);
        let me = self.me.to_string();
        let lacks_only_me = presence.is_some_and(|it| it.missing.iter().all(|it| it.hotkey == me));
        let signing = self.view.read(|now| now.signing_state);

        let mut text = if signing == SigningState::TakingOver && (is_heard || lacks_only_me) {
            format!("{}. {TAKING_OVER}", halted_at(&self.state))
        } else if is_lagging && is_heard {
            format!(
                "{}. This node lags, as `ganglion status` explains. Remove that cause first, also at the other validators.",
                halted_at(&self.state)
            )
        } else {
            halt_text(&self.state, presence, in_contact)
        };
        if signing.is_mute() {
            text.insert_str(0, MUTE);
        }

        // Founders start their nodes at different times, so a late first epoch is normal.
        let has_begun = self.state.epoch() > Epoch::GENESIS;
        (if has_begun { Level::Problem } else { Level::Warning }, text)
    }

    fn scoring_notice(
        &self,
        scoring: &Scoring,
        presence: Option<&Presence>,
    ) -> Option<(Level, String)> {
        let overall = scoring::notice(&self.state, &self.me, scoring, presence);
        let parts =
            overall.into_iter().chain(self.track_scorers.notice(&self.state, &self.me, scoring));
        parts.reduce(|(level, text), (other, more)| (level.max(other), format!("{text} {more}")))
    }

    /// Announces revisions and open votes. Each new revision is logged once.
    fn announce(&mut self, now: Now, syncing: bool) {
        let state = &self.state;
        let notices = self.view.notices();
        for (code, announced, found) in [
            ("revision_pending", &mut self.announced, revisions::pending(state, now.wall)),
            ("vote_wanted", &mut self.votes_announced, votes::proposals(state, &self.me, now.wall)),
        ] {
            if !syncing && let Some((ids, text)) = found {
                let is_new = ids.iter().any(|id| !announced.contains(id));
                notices.put(code, Level::Warning, &text, is_new);
                *announced = ids;
            } else {
                announced.clear();
                notices.clear(code);
            }
        }
        let admissions = if syncing { None } else { votes::admissions(state, &self.me) };
        notices.update("admission_wanted", admissions.map(|text| (Level::Info, text)));
    }

    fn check_clock(&mut self, now: Now, certified: &Certified) {
        let committee = certified.cut.time;
        let own = match certified.latency_ms {
            _ if is_clamped(self.state.chain().time, committee) => committee,
            Some(latency) => now.wall.saturating_sub(latency),
            // A synced epoch may be old, so it shows a wrong clock only if its time is in the
            // future.
            None if committee > now.wall => now.wall,
            None => return,
        };
        let off = own.abs_diff(committee);
        self.clock_off_epochs =
            if off > CLOCK_OFF_MS { self.clock_off_epochs.saturating_add(1) } else { 0 };
        let notice = (self.clock_off_epochs >= CLOCK_EPOCHS).then(|| {
            let side = if own > committee { "ahead of" } else { "behind" };
            let text = format!(
                "This machine's clock is {} {side} the committee's; beyond five minutes, finding peers \
                 can fail. Enable clock synchronisation (`timedatectl set-ntp true`, or chrony) or, if \
                 this clock is right, tell the validators' operators.",
                show_ms(off / 1_000 * 1_000)
            );
            (Level::Warning, text)
        });
        self.view.notices().update("clock_wrong", notice);
    }
}

/// Returns whether the node is behind. Being one epoch behind counts only when overdue, since a
/// peer may have decided that epoch a moment earlier.
fn is_syncing(view: &Snapshot, overdue: bool) -> bool {
    let is_behind = view.behind.is_some_and(|best| overdue || best > view.state.next_epoch());
    is_behind || view.stranded.is_some()
}

/// Lists the missing validators with the most stake, as
/// `uid 1 (HOTKEY, 25 %), uid 4 (HOTKEY, 10 %)`.
#[must_use]
pub fn missing_text(presence: &Presence) -> String {
    let total = u128::from(presence.total_rao.0.max(1));
    let named = presence.missing.iter().take(LISTED_MAX).map(|validator| {
        let percent = u128::from(validator.stake_rao.0) * 100 / total;
        format!("uid {} ({}, {percent} %)", validator.uid, validator.hotkey)
    });
    let named = named.collect::<Vec<_>>().join(", ");
    match presence.missing.len().saturating_sub(LISTED_MAX) {
        0 => named,
        more => format!("{named} and {more} more"),
    }
}

const MUTE: &str = "This validator is mute. If all others run, the quorum needs it: see `ganglion \
    keys history resume --help`. ";

const TAKING_OVER: &str = "This validator is still making sure that no other node uses its key. \
    That normally ends by itself within four epoch lengths.";

fn halted_at(state: &State) -> String {
    if state.epoch() == Epoch::GENESIS {
        return "The subnet is waiting for its first epoch".into();
    }
    let since = show_time(state.chain().time / 1_000 * 1_000);
    format!("The subnet is halted at epoch {} ({since})", state.epoch())
}

fn halt_text(state: &State, presence: Option<&Presence>, in_contact: bool) -> String {
    let halted = halted_at(state);
    let relaunch = "`ganglion status` on their nodes says why one does not sign. Only if their keys are \
         gone for good, `ganglion subnet relaunch` continues the subnet without them";
    match presence.filter(|presence| !presence.can_certify()) {
        Some(presence) => format!(
            "{halted}: this node hears {} % of the stake, and more than two thirds are needed. Missing: \
             {}. {} their operators to start their nodes, or for a fresh invitation if they have later \
             epochs; {relaunch}.",
            presence.percent(),
            missing_text(presence),
            if in_contact {
                "Ask"
            } else {
                "No peer answers, so check this node's network, then ask"
            },
        ),
        None => format!(
            "{halted}, although enough validators seem to be online. Compare versions, `ganglion status` \
             and the logs across validators to find those at fault; {relaunch}."
        ),
    }
}

#[cfg(test)]
mod tests;
