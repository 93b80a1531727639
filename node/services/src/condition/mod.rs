//! Watches whether this node's figures are current and who is online, and raises the notices for both.
//!
//! The driver feeds a [`Monitor`], which publishes a [`Condition`] through the [`View`]. A node that is
//! syncing or cut off cannot judge the subnet, so it reports no presence and no halt.

pub(crate) mod bootnodes;
mod mismatches;
mod presence;
mod revisions;
mod scoring;
mod seat;
pub(crate) mod votes;

use std::sync::Arc;

use ganglion_api::condition::Presence;
use ganglion_base::units::{show_ms, show_time};
use ganglion_consensus::ledger::State;
use ganglion_p2p::Mismatch;
use ganglion_subnet::close::progress::ClosingProgress;
use ganglion_subnet::{Certified, Now};
use ganglion_types::{Hotkey, Item};

pub use self::mismatches::{describe as describe_mismatch, report as report_mismatches};
use self::presence::Attendance;
use crate::clock::is_clamped;
use crate::notices::Level;
use crate::quorum::{stake_to_certify, stake_to_halt};
use crate::view::{Snapshot, View};

/// Least and most time that lists get to arrive after the deadline; a quarter of the epoch in between.
const PATIENCE_MS: (u64, u64) = (5_000, 60_000);
/// If no signatures are lacking, an epoch is merely slow for this long, or for two epoch lengths.
const SLOW_MS: u64 = 30_000;
/// Missing validators that a text names.
const NAMED: usize = 5;
/// A clock is wrong if it differs from the committee's by this much ...
const CLOCK_OFF_MS: u64 = 30_000;
/// ... in this many epochs in a row: the epoch that ends a halt carries an old time.
const CLOCK_EPOCHS: u32 = 3;

/// What the node knows about the present.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Condition {
    /// Whether the node's state is the subnet's latest, as far as it can tell.
    pub current: bool,
    /// The stake online and the missing validators, if known.
    pub presence: Option<Presence>,
}

/// Derives the node's [`Condition`] from what the driver receives.
#[derive(Debug)]
pub struct Monitor {
    view: View,
    me: Hotkey,
    state: Arc<State>,
    attendance: Attendance,
    idleness: scoring::Idleness,
    /// When a peer last answered a request.
    answered_at: Option<u64>,
    /// When the node last could not hear the subnet.
    deaf_at: u64,
    clock_off_epochs: u32,
    /// The revisions that the log has announced.
    announced: Vec<u64>,
    /// The same for proposals that await this validator's vote.
    votes_announced: Vec<u64>,
}

impl Monitor {
    /// A monitor that knows nothing yet.
    #[must_use]
    pub fn new(view: View) -> Self {
        let (me, state) = view.read(|now| (now.hotkey, Arc::clone(&now.state)));
        let mut attendance = Attendance::default();
        attendance.open(&state);
        view.set_condition(Condition::default());
        Self {
            view,
            me,
            state,
            attendance,
            idleness: scoring::Idleness::default(),
            answered_at: None,
            deaf_at: 0,
            clock_off_epochs: 0,
            announced: Vec::new(),
            votes_announced: Vec::new(),
        }
    }

    /// A peer answered a request.
    pub const fn answered(&mut self, now: Now) {
        self.answered_at = Some(now.mono);
    }

    /// A peer connected or disconnected.
    pub fn connection(&mut self, now: Now, peer: &Hotkey, connected: bool) {
        self.attendance.connection(peer, connected, now.mono);
    }

    /// Takes note of who has signed what in the open epoch.
    pub fn listen(&mut self, now: Now, progress: &ClosingProgress) {
        for (signer, step) in &progress.steps {
            self.attendance.signed(signer, *step, now.mono);
        }
    }

    /// A cut with these items was executed, and led to `state`.
    #[doc(hidden)]
    pub fn executed(&mut self, state: &State, items: &[Item]) {
        self.idleness.count(state, items);
    }

    /// The open epoch was decided or fetched.
    pub fn certified(&mut self, now: Now, certified: &Certified) {
        for (signer, _) in &certified.certificate.signatures {
            self.attendance.signed(signer, 0, now.mono);
        }
        self.attendance.close(certified.stake_seen.0, now.mono);
        self.check_clock(now, certified);
        self.state = Arc::clone(&certified.state);
        self.attendance.open(&self.state);
        self.view.notices().clear("halted");
    }

    /// Publishes the condition and its notices. `deadline` is that of the open epoch; the last two
    /// arguments come from the network.
    pub fn assess(
        &mut self,
        now: Now,
        deadline: u64,
        progress: &ClosingProgress,
        unreachable: &[Hotkey],
        mismatches: &[Mismatch],
    ) {
        let epoch_ms = self.state.timing().epoch_ms;
        let patience = (epoch_ms / 4).clamp(PATIENCE_MS.0, PATIENCE_MS.1);
        let overdue = now.mono > deadline.saturating_add(patience);
        let syncing = progress.catching_up || self.view.read(|view| is_syncing(view, overdue));
        // Dead connections stay open for a while, but an overdue node asks its peers all the time.
        let silence = if overdue { patience.max(epoch_ms / 4) } else { u64::MAX };
        let answered = self.answered_at.is_some_and(|at| now.mono.saturating_sub(at) <= silence);
        let in_contact = progress.peers > 0 && answered;
        let misconfigured = report_mismatches(&self.view, mismatches, in_contact);
        // Nothing is certified without a third of the stake, so its owner is never left behind.
        let (own, total) = (self.attendance.stake_of(&self.me), self.attendance.total());
        let decides_alone = own >= stake_to_certify(total);
        let is_needed = own >= stake_to_halt(total) && !misconfigured;
        let hears = !syncing && (in_contact || decides_alone || is_needed);
        let (mut presence, mut halt) = (None, None);
        if hears {
            self.listen(now, progress);
            let due = deadline.max(self.deaf_at).saturating_add(patience);
            let stuck = self.attendance.check_stuck(now.mono, due, epoch_ms);
            // A validator without peers waits for them before it signs.
            let exempt = (!in_contact).then_some(&self.me);
            presence = self.attendance.presence(now.mono, unreachable, exempt);
            if stuck || now.mono > due.saturating_add(epoch_ms.saturating_mul(2).max(SLOW_MS)) {
                let text = halt_text(&self.state, presence.as_ref(), in_contact || decides_alone);
                halt = Some((Level::Problem, text));
            }
        } else {
            self.attendance.forget();
            self.deaf_at = now.mono;
        }
        let current = hears && (decides_alone || self.answered_at.is_some());
        let idle =
            presence.as_ref().and_then(|presence| self.idleness.notice(&self.state, presence));
        self.view.notices().update("not_scoring", idle);
        self.view.set_condition(Condition { current, presence });
        self.view.notices().update("halted", halt);
        seat::report(self.view.notices(), &self.state, &self.me, current);
        crate::serving::report(self.view.notices(), &self.state, &self.me, current);
        self.announce(now, syncing);
    }

    /// Announces revisions and open votes. Each new revision is logged once.
    fn announce(&mut self, now: Now, syncing: bool) {
        let (state, notices) = (&self.state, self.view.notices());
        for (code, announced, found) in [
            ("revision_pending", &mut self.announced, revisions::pending(state, now.wall)),
            ("vote_wanted", &mut self.votes_announced, votes::proposals(state, &self.me, now.wall)),
        ] {
            let Some((ids, text)) = found.filter(|_| !syncing) else {
                announced.clear();
                notices.clear(code);
                continue;
            };
            notices.put(code, Level::Warning, &text, ids.iter().any(|id| !announced.contains(id)));
            *announced = ids;
        }
        let admissions = votes::admissions(state, &self.me).filter(|_| !syncing);
        notices.update("admission_wanted", admissions.map(|text| (Level::Info, text)));
    }

    fn check_clock(&mut self, now: Now, certified: &Certified) {
        let committee = certified.cut.time;
        let own = match certified.latency_ms {
            _ if is_clamped(self.state.chain().time, committee) => committee,
            Some(latency) => now.wall.saturating_sub(latency),
            // A fetched epoch may be old, but cannot lie in the future.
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

/// A node that keeps up may also fetch the latest epoch, if a peer decided it a moment earlier.
fn is_syncing(view: &Snapshot, overdue: bool) -> bool {
    let is_behind = view.behind.is_some_and(|best| overdue || best > view.state.next_epoch());
    is_behind || view.stranded.is_some()
}

/// The missing validators with the most stake, as `uid 1 (HOTKEY, 25 %), uid 4 (HOTKEY, 10 %)`.
#[must_use]
pub fn missing_text(presence: &Presence) -> String {
    let total = u128::from(presence.total_rao.0.max(1));
    let named = presence.missing.iter().take(NAMED).map(|one| {
        let percent = u128::from(one.stake_rao.0) * 100 / total;
        format!("uid {} ({}, {percent} %)", one.uid, one.hotkey)
    });
    let named = named.collect::<Vec<_>>().join(", ");
    match presence.missing.len().saturating_sub(NAMED) {
        0 => named,
        more => format!("{named} and {more} more"),
    }
}

fn halt_text(state: &State, presence: Option<&Presence>, in_contact: bool) -> String {
    let since = show_time(state.chain().time / 1_000 * 1_000);
    let halted = format!("The subnet is halted at epoch {} ({since})", state.epoch());
    let relaunch =
        "if the halt lasts, `ganglion subnet relaunch` continues the subnet without them";
    match presence.filter(|presence| !presence.can_certify()) {
        Some(presence) => format!(
            "{halted}: this node hears {} % of the stake, more than two thirds are needed, and missing \
             are {}. {} their operators to start their nodes; {relaunch}.",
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
