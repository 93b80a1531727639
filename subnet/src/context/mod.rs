//! The state that all roles of a participant share: identity, ledger, clock, peers and effects.

mod outbox;
mod peers;
mod routes;
mod timing;

use ed25519_dalek::SigningKey;
use ganglion_consensus::certificate::{Committee, Member};
use ganglion_consensus::ledger::{Participant as LedgerEntry, State, TrackState};
use ganglion_types::{
    Body, CutId, Digest, Epoch, Hotkey, Item, Manifest, Role, SubnetId, Uid, inject, sign,
};

use self::outbox::Outbox;
use self::peers::Peers;
use crate::behaviour::Behaviour;
use crate::effect::{Effect, Phase, Report};
use crate::input::JobId;
use crate::participant::Config;
use crate::round::event::RoundEvent;
use crate::schedule::{Now, Schedule};

pub(crate) use self::peers::{Comparison, RequestKind};
pub use self::routes::Routes;

/// The number of item sequence numbers that one durable write reserves.
const SEQ_BLOCK: u64 = 64;

/// Gives a role access to the node's identity, ledger, clock and peers, and collects its effects.
#[derive(Debug)]
pub(crate) struct Context {
    config: Config,
    me: Option<Hotkey>,
    subnet: SubnetId,
    first_epoch: Epoch,
    ledger: Ledger,
    clock: Clock,
    timing: timing::Timing,
    peers: Peers,
    routes: Option<Routes>,
    is_lean: bool,
    votes: routes::Votes,
    outbox: Outbox,
    counters: Counters,
}

/// The state after the last cut, and the values derived from it.
#[derive(Debug)]
struct Ledger {
    state: State,
    committee: Committee,
    schedule: Schedule,
    last_time: u64,
    witnessed_last_close: bool,
}

/// The time of the current step, and the position in the open epoch.
#[derive(Debug)]
struct Clock {
    now: Now,
    phase: Phase,
    window_start: u64,
    deadline: u64,
}

#[derive(Debug)]
struct Counters {
    seq: u64,
    seq_reserved: u64,
    last_job: u64,
    signatures_checked: u64,
}

impl Context {
    /// Returns `None` if the state has no committee.
    pub(crate) fn new(config: Config, state: State, seq_reserved: u64) -> Option<Self> {
        Some(Self {
            me: config.key.as_ref().map(sign::hotkey_of),
            config,
            subnet: *state.subnet(),
            first_epoch: state.next_epoch(),
            ledger: Ledger {
                committee: committee_of(&state)?,
                schedule: schedule_of(&state),
                last_time: state.chain().time,
                witnessed_last_close: false,
                state,
            },
            clock: Clock {
                now: Now::default(),
                phase: Phase::Waiting,
                window_start: 0,
                deadline: 0,
            },
            timing: timing::Timing::default(),
            peers: Peers::default(),
            routes: None,
            is_lean: false,
            votes: routes::Votes::All,
            outbox: Outbox::default(),
            counters: Counters {
                seq: seq_reserved,
                seq_reserved,
                last_job: 0,
                signatures_checked: 0,
            },
        })
    }

    /// This node's hotkey; `None` if it only observes.
    pub(crate) const fn me(&self) -> Option<Hotkey> {
        self.me
    }

    pub(crate) const fn key(&self) -> Option<&SigningKey> {
        self.config.key.as_ref()
    }

    pub(crate) const fn subnet(&self) -> SubnetId {
        self.subnet
    }

    pub(crate) fn manifest(&self) -> &Manifest {
        &self.config.manifest
    }

    pub(crate) const fn behaviour(&self) -> Behaviour {
        self.config.behaviour
    }

    /// The starting values of the numbered task-seed chains.
    pub(crate) fn numbered_chains(&self) -> &[Digest] {
        &self.config.seed_chains
    }

    /// The first epoch that this process closes.
    pub(crate) const fn first_epoch(&self) -> Epoch {
        self.first_epoch
    }

    /// The state after the last cut.
    pub(crate) const fn state(&self) -> &State {
        &self.ledger.state
    }

    /// The committee that closes the open epoch.
    pub(crate) const fn committee(&self) -> &Committee {
        &self.ledger.committee
    }

    pub(crate) const fn schedule(&self) -> &Schedule {
        &self.ledger.schedule
    }

    /// The time of the last cut.
    pub(crate) const fn last_time(&self) -> u64 {
        self.ledger.last_time
    }

    /// Whether this node witnessed the closing of the last epoch: it decided the epoch itself, or
    /// received inclusion lists from more than 1/3 of stake.
    pub(crate) const fn witnessed_last_close(&self) -> bool {
        self.ledger.witnessed_last_close
    }

    pub(crate) const fn now(&self) -> Now {
        self.clock.now
    }

    pub(crate) const fn phase(&self) -> Phase {
        self.clock.phase
    }

    /// The time on the monotonic clock at which the window opened.
    pub(crate) const fn window_start(&self) -> u64 {
        self.clock.window_start
    }

    /// The time on the monotonic clock at which the window closes.
    pub(crate) const fn deadline(&self) -> u64 {
        self.clock.deadline
    }

    pub(crate) const fn signatures_checked(&self) -> u64 {
        self.counters.signatures_checked
    }

    /// Returns the time on the monotonic clock `offset` milliseconds after the window opened.
    pub(crate) const fn window_time(&self, offset: u64) -> u64 {
        self.clock.window_start.saturating_add(offset)
    }

    pub(crate) fn set_now(&mut self, now: Now) {
        self.clock.now = now;
        self.timing.begin_step(now.mono);
    }

    pub(crate) const fn set_window(&mut self, start: u64, deadline: u64) {
        self.clock.window_start = start;
        self.clock.deadline = deadline;
    }

    /// Changes the phase without reporting it.
    pub(crate) const fn set_phase(&mut self, phase: Phase) {
        self.clock.phase = phase;
    }

    /// Records the oldest epoch that the store can serve to peers.
    pub(crate) const fn set_oldest(&mut self, epoch: Epoch) {
        self.config.oldest = epoch;
    }

    /// Moves to the state after a cut whose time is `time`. See [`Self::witnessed_last_close`] for
    /// `witnessed`.
    pub(crate) fn advance(&mut self, state: State, time: u64, witnessed: bool) {
        self.ledger.last_time = time;
        self.ledger.witnessed_last_close = witnessed;
        self.ledger.schedule = schedule_of(&state);
        let committee = committee_of(&state);
        inject!(Bug::CommitteeKept, committee = None);
        if let Some(committee) = committee {
            self.ledger.committee = committee;
        }
        self.ledger.state = state;
    }

    /// Replaces the state without a cut, to simulate corruption.
    pub(crate) fn corrupt_state(&mut self, state: State) {
        self.ledger.state = state;
    }

    pub(crate) const fn new_job(&mut self) -> JobId {
        self.counters.last_job = self.counters.last_job.saturating_add(1);
        JobId(self.counters.last_job)
    }

    /// Returns the next item sequence number. Numbers are durably reserved before use, so that a
    /// restart never makes this key sign two bodies with one number.
    pub(crate) fn next_seq(&mut self) -> u64 {
        let seq = self.counters.seq;
        if seq >= self.counters.seq_reserved {
            self.counters.seq_reserved = seq.saturating_add(SEQ_BLOCK);
            self.send(Effect::ReserveSeq(self.counters.seq_reserved));
        }
        self.counters.seq = seq.saturating_add(1);
        seq
    }

    /// Renews the reserved numbers between rounds, if a slow disk would otherwise delay one.
    pub(crate) fn reserve_ahead(&mut self) {
        let Counters { seq, seq_reserved, .. } = self.counters;
        let is_low = seq_reserved.saturating_sub(seq) < SEQ_BLOCK / 4;
        if is_low && self.has_slow_disk() && self.is_round_over() && self.own_entry().is_some() {
            self.counters.seq_reserved = seq.saturating_add(SEQ_BLOCK);
            self.send(Effect::ReserveSeq(self.counters.seq_reserved));
        }
    }

    /// Verifies an item's signature and increments `signatures_checked`.
    pub(crate) fn verify(&mut self, item: &Item) -> bool {
        self.count_signature();
        item.verify()
    }

    pub(crate) const fn count_signature(&mut self) {
        self.counters.signatures_checked = self.counters.signatures_checked.saturating_add(1);
    }

    /// The epoch being closed.
    pub(crate) const fn closing(&self) -> Epoch {
        self.state().next_epoch()
    }

    /// Returns this node's last epoch and cut id, for status messages.
    pub(crate) fn head(&self) -> (Epoch, CutId) {
        (self.state().epoch(), self.state().head())
    }

    /// Returns this node's uid and ledger entry, if it is registered.
    pub(crate) fn own_entry(&self) -> Option<(Uid, &LedgerEntry)> {
        let uid = self.state().uid_of(self.me().as_ref()?)?;
        Some((uid, self.state().participant(uid)?))
    }

    pub(crate) fn is_validator(&self) -> bool {
        self.own_entry().is_some_and(|(_, member)| member.role == Role::Validator)
    }

    /// Registered miners, by uid.
    pub(crate) fn miners(&self) -> Vec<(u16, Hotkey)> {
        let all = self.state().participants();
        all.filter(|(_, member)| member.role == Role::Miner)
            .filter(|(uid, _)| TrackState::of_miner(self.state(), *uid).is_active())
            .map(|(uid, member)| (uid.get(), member.hotkey))
            .collect()
    }

    pub(crate) fn is_competition(&self) -> bool {
        self.state().hyperparameters().extensions.competition.is_some()
    }

    pub(crate) fn is_marking(&self) -> bool {
        self.state().hyperparameters().active_marking().is_some()
    }

    /// Signs an item without publishing it. Returns `None` if the node has no key.
    pub(crate) fn signed(&self, body: Body) -> Option<Item> {
        Some(Item::sign(self.subnet(), body, self.key()?))
    }

    pub(crate) fn report_phase(&mut self, phase: Phase) {
        self.set_phase(phase);
        self.report(Report::Phase { epoch: self.closing(), phase, deadline: self.deadline() });
    }

    pub(crate) fn report_round(&mut self, event: RoundEvent) {
        self.report(Report::Work(event));
    }
}

/// The committee that closes the next epoch. The ledger never leaves it empty or over its bounds.
pub(crate) fn committee_of(state: &State) -> Option<Committee> {
    let members = state.committee().into_iter();
    Committee::new(
        members.map(|member| Member { hotkey: member.hotkey, stake: member.stake.get() }),
    )
    .ok()
}

/// Returns the schedule of the next epoch to close, which a parameter revision may have changed.
fn schedule_of(state: &State) -> Schedule {
    let timing = state.timing();
    Schedule::new(timing.epoch_ms, &timing.phases)
}
