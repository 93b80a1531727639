//! Performs a participant's effects, in order, on one host.
//!
//! ```text
//! input ──► Participant::step ──► effect, effect, … ──► Host
//!   ▲                                  │
//!   └────────── timers ◄───────────────┘
//! ```
//!
//! The host is either the real node or the simulator. If a durable effect fails, the runner
//! performs no later effect and accepts no further input, so that nothing unrecorded is sent.

pub(crate) mod timed;

use std::collections::BTreeMap;

use ganglion_consensus::agreement::Watermark;
use ganglion_types::{Epoch, Fork, Hotkey, ItemId, inject, proto};

use crate::effect::{Commit, Effect, Halt, Report, Timer, Verdict};
use crate::exchange::intake::Rejection;
use crate::input::{AnswerToken, AskId, Channel, GossipToken, Input, Job, Ticket};
use crate::participant::Participant;
use crate::schedule::Now;

pub use timed::TimedHost;

/// The environment of one participant: its disk, network and worker. Durable calls return once the
/// data is on disk. All other calls must not block and may drop their data.
pub trait Host {
    /// The error of a failed durable call.
    type Error;

    /// Called at the start of each step, before any of the step's effects.
    fn step_begins(&mut self) {}

    /// Appends to the agreement log of this height.
    ///
    /// # Errors
    /// The disk failed.
    fn log(&mut self, record: &[u8]) -> Result<(), Self::Error>;
    /// Syncs the agreement log to disk, then writes and syncs the watermark.
    ///
    /// # Errors
    /// The disk failed.
    fn sync(&mut self, watermark: &Watermark) -> Result<(), Self::Error>;
    /// Starts the agreement log of a height. Logs of earlier heights may be deleted.
    ///
    /// # Errors
    /// The disk failed.
    fn reset_log(&mut self, epoch: Epoch) -> Result<(), Self::Error>;
    /// Durably records that item sequence numbers below `end` may have been used.
    ///
    /// # Errors
    /// The disk failed.
    fn reserve_seq(&mut self, end: u64) -> Result<(), Self::Error>;
    /// Stores a decided epoch.
    ///
    /// # Errors
    /// The disk failed.
    fn commit(&mut self, commit: &Commit) -> Result<(), Self::Error>;
    /// Announces consecutive epochs, which the host may store together to save disk syncs.
    /// [`Host::commit`] is still called for each.
    ///
    /// # Errors
    /// The disk failed.
    fn commit_group(&mut self, _commits: &[&Commit]) -> Result<(), Self::Error> {
        Ok(())
    }
    /// Persists a node-local value.
    ///
    /// # Errors
    /// The disk failed.
    fn save_local(&mut self, key: &'static str, value: &[u8]) -> Result<(), Self::Error>;

    /// Persists the proof that two cuts were certified for one epoch.
    ///
    /// # Errors
    /// The disk failed.
    fn keep_fork(&mut self, fork: &Fork) -> Result<(), Self::Error>;

    /// Gossips a message.
    fn publish(&mut self, channel: Channel, bytes: Vec<u8>);
    /// Gossips a message that another node signed.
    fn forward(&mut self, channel: Channel, bytes: Vec<u8>);
    /// Reports the validation result of a received gossip message.
    fn verdict(&mut self, token: GossipToken, verdict: Verdict);
    /// Sends a request; its answer or failure comes back as [`Input::Response`].
    fn ask(&mut self, id: AskId, peer: Hotkey, request: proto::Request);
    /// Answers a request.
    fn answer(&mut self, token: AnswerToken, response: proto::Response);
    /// Answers a request for items or epochs from the store.
    fn answer_from_store(&mut self, token: AnswerToken, request: proto::Request);
    /// Lowers the score of a peer that sent invalid data.
    fn penalize(&mut self, peer: Hotkey, rejection: Rejection);
    /// Submits a job to the worker.
    fn work(&mut self, job: Job);
    /// Reports whether a locally submitted operation was accepted.
    fn submitted(&mut self, ticket: Ticket, result: Result<ItemId, String>);
    /// Reports an event for logs and metrics.
    fn report(&mut self, now: Now, report: Report);
}

/// The reason why a runner stopped.
#[derive(Debug, thiserror::Error)]
pub enum Stopped<E> {
    /// A durable effect failed, so this process no longer signs anything.
    #[error("the store failed, so the node has stopped signing")]
    Store(#[source] E),
    /// The participant halted.
    #[error(transparent)]
    Halted(#[from] Halt),
}

/// Drives a participant: keeps its timers and performs its effects on a host.
#[derive(Debug)]
pub struct Runner<H> {
    participant: Participant,
    timers: BTreeMap<Timer, u64>,
    host: H,
    stopped: bool,
}

impl<H: Host> Runner<H> {
    /// Creates a runner for `participant` on `host`.
    pub const fn new(participant: Participant, host: H) -> Self {
        Self { participant, timers: BTreeMap::new(), host, stopped: false }
    }

    /// Passes one input to the participant and performs the resulting effects.
    ///
    /// # Errors
    /// The first durable effect that failed, or the reason to halt. After an error, further inputs
    /// are ignored.
    pub fn handle(&mut self, now: Now, input: Input) -> Result<(), Stopped<H::Error>> {
        if self.stopped {
            return Ok(());
        }
        self.host.step_begins();
        let was_signing = self.participant.may_sign();
        let effects = self.participant.step(now, input);
        let outcome = self.carry_out_all(now, effects, was_signing);
        self.stopped = outcome.is_err();
        outcome
    }

    fn carry_out_all(
        &mut self,
        now: Now,
        effects: Vec<Effect>,
        was_signing: bool,
    ) -> Result<(), Stopped<H::Error>> {
        let mut effects = effects.into_iter();
        // Commits of the current group that are still to come.
        let mut grouped = 0_usize;
        loop {
            let next = effects.as_slice().first();
            if grouped == 0 && matches!(next, Some(Effect::Commit(_))) {
                let group = group(effects.as_slice(), was_signing);
                grouped = group.len();
                inject!(
                    Bug::GroupMissesEpoch,
                    group = {
                        let mut group = group;
                        if grouped > 2 {
                            group.remove(1);
                        }
                        group
                    }
                );
                if grouped > 1 {
                    self.host.commit_group(&group).map_err(Stopped::Store)?;
                    inject!(Bug::GroupSkipsLogReset, {
                        grouped = usize::MAX;
                    });
                }
            }

            let Some(effect) = effects.next() else { return Ok(()) };
            match effect {
                Effect::Commit(_) => grouped = grouped.saturating_sub(1),
                // That height is already decided, and nothing was signed at it.
                Effect::ResetLog(_) if grouped > 0 => continue,
                _ => {}
            }
            self.carry_out(now, effect)?;
        }
    }

    /// Fires the timers that are due.
    ///
    /// # Errors
    /// A durable effect failed or the participant halted; see [`Runner::handle`].
    pub fn fire(&mut self, now: Now) -> Result<(), Stopped<H::Error>> {
        self.fire_with(now.mono, |runner, timer| runner.handle(now, Input::Timer(timer)))
    }

    fn fire_with(
        &mut self,
        time: u64,
        fire: impl Fn(&mut Self, Timer) -> Result<(), Stopped<H::Error>>,
    ) -> Result<(), Stopped<H::Error>> {
        // Timers that are set while firing wait for the next call, so that this call terminates.
        let due: Vec<Timer> =
            self.timers.iter().filter(|(_, at)| **at <= time).map(|(t, _)| *t).collect();
        for timer in due {
            if self.timers.get(&timer).is_some_and(|at| *at <= time) {
                self.timers.remove(&timer);
                fire(self, timer)?;
            }
        }
        Ok(())
    }

    /// Returns the time on the monotonic clock at which the next timer is due.
    #[must_use]
    pub fn next_timer(&self) -> Option<u64> {
        self.timers.values().min().copied()
    }

    /// Returns the participant.
    pub const fn participant(&self) -> &Participant {
        &self.participant
    }

    /// Returns the host.
    pub const fn host(&self) -> &H {
        &self.host
    }

    /// Consumes the runner and returns the host.
    pub fn into_host(self) -> H {
        self.host
    }

    /// Returns the host mutably.
    pub const fn host_mut(&mut self) -> &mut H {
        &mut self.host
    }

    fn carry_out(&mut self, now: Now, effect: Effect) -> Result<(), Stopped<H::Error>> {
        let host = &mut self.host;
        match effect {
            Effect::Log(record) => host.log(&record).map_err(Stopped::Store)?,
            Effect::Sync(watermark) => host.sync(&watermark).map_err(Stopped::Store)?,
            Effect::ResetLog(epoch) => host.reset_log(epoch).map_err(Stopped::Store)?,
            Effect::ReserveSeq(end) => host.reserve_seq(end).map_err(Stopped::Store)?,
            Effect::Commit(commit) => host.commit(&commit).map_err(Stopped::Store)?,
            Effect::SaveLocal { key, value } => {
                host.save_local(key, &value).map_err(Stopped::Store)?;
            }
            Effect::Publish(channel, bytes) => host.publish(channel, bytes),
            Effect::Forward(channel, bytes) => host.forward(channel, bytes),
            Effect::Verdict(token, verdict) => host.verdict(token, verdict),
            Effect::Ask(id, peer, request) => host.ask(id, peer, request),
            Effect::Answer(token, response) => host.answer(token, response),
            Effect::AnswerFromStore(token, request) => host.answer_from_store(token, request),
            Effect::Penalize(peer, rejection) => host.penalize(peer, rejection),
            Effect::Work(job) => host.work(job),
            Effect::Submitted(ticket, result) => host.submitted(ticket, result),
            Effect::Report(report) => host.report(now, report),
            Effect::SetTimer(timer, at) => {
                self.timers.insert(timer, at);
            }
            Effect::CancelTimer(timer) => {
                self.timers.remove(&timer);
            }
            Effect::CancelEngineTimers => {
                self.timers.retain(|timer, _| !matches!(timer, Timer::Engine(_)));
            }
            Effect::CancelAllTimers => self.timers.clear(),
            Effect::KeepFork(fork) => host.keep_fork(&fork).map_err(Stopped::Store)?,
            Effect::Halt(halt) => return Err(Stopped::Halted(halt)),
        }
        Ok(())
    }
}

/// Returns the commits that can be stored as one group: those before the first effect that signs
/// something or must be durable before a later commit.
///
/// While a node may not sign, the store counts the heights that begin, so a log reset cannot be
/// skipped and ends the group.
fn group(effects: &[Effect], was_signing: bool) -> Vec<&Commit> {
    let mut commits = Vec::new();
    for effect in effects {
        match effect {
            Effect::Commit(commit) => commits.push(&**commit),
            Effect::Report(_)
            | Effect::SetTimer(..)
            | Effect::CancelTimer(_)
            | Effect::CancelEngineTimers
            | Effect::Ask(..)
            | Effect::Work(_) => {}
            Effect::ResetLog(_) if was_signing => {}
            Effect::ResetLog(_) => break,
            _ => {
                inject!(Bug::GroupSpansVotes, continue);
                break;
            }
        }
    }
    commits
}
