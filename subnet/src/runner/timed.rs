//! Drives a participant on a host whose steps take time (`docs/spec/epoch.md`, "Lag").
//!
//! The host says when each input arrived, and what has held it up. With [`Runner::handle`] alone, a
//! participant assumes that inputs never wait.

use ganglion_types::inject;

use super::{Host, Runner, Stopped};
use crate::effect::Timer;
use crate::input::Input;
use crate::lag::Stall;
use crate::schedule::Now;

/// A host with a clock.
pub trait TimedHost: Host {
    /// Reads the clocks.
    fn now(&self) -> Now;
    /// Returns the stalls that have ended since the last call.
    fn take_stalls(&mut self) -> Vec<Stall>;
    /// Sets whether the writes after a decision may wait, as far as nothing that is sent needs them.
    fn defer_writes(&mut self, may_wait: bool);
    /// Performs the writes that have waited.
    ///
    /// # Errors
    /// The disk failed.
    fn finish_writes(&mut self) -> Result<(), Self::Error>;
}

type Outcome<H> = Result<(), Stopped<<H as Host>::Error>>;

impl<H: TimedHost> Runner<H> {
    /// Handles an input that reached the node at `arrived`, on the monotonic clock.
    ///
    /// # Errors
    /// As [`Runner::handle`].
    pub fn handle_arrived(&mut self, arrived: u64, input: Input) -> Outcome<H> {
        step(self, Some(arrived), input)?;
        finish_writes(self)
    }

    /// Fires the timers that were due at `time`. Later ones wait for the inputs that arrived before them.
    ///
    /// # Errors
    /// As [`Runner::handle`].
    pub fn fire_until(&mut self, time: u64) -> Outcome<H> {
        self.fire_with(time, |runner, timer| step(runner, None, Input::Timer(timer)))?;
        finish_writes(self)
    }
}

fn step<H: TimedHost>(runner: &mut Runner<H>, arrived: Option<u64>, input: Input) -> Outcome<H> {
    note_stalls(runner);
    let ctx = runner.participant.context();
    let may_wait = ctx.has_slow_disk();
    inject!(Bug::WritesBeforeTasks, may_wait = false);
    runner.host.defer_writes(may_wait);

    inject!(Bug::JudgedWhenHandled, arrived = None);
    ctx.set_next_arrival(arrived);
    runner.handle(runner.host.now(), input)?;
    // The host dates syncs by this call.
    note_stalls(runner);

    if runner.participant.has_postponed_decision() && !runner.stopped {
        let ctx = runner.participant.context();
        // The others may have decided without this node's vote, while it was being stored.
        let latest = ctx.arrived().saturating_add(ctx.schedule().margin());
        // This timer has no other effect on a running node.
        step(runner, Some(latest), Input::Timer(Timer::Inquiry))?;
    }
    Ok(())
}

fn note_stalls<H: TimedHost>(runner: &mut Runner<H>) {
    let ctx = runner.participant.context();
    runner.host.take_stalls().into_iter().for_each(|stall| ctx.add_stall(stall));
}

fn finish_writes<H: TimedHost>(runner: &mut Runner<H>) -> Outcome<H> {
    let is_quiet = runner.participant.context().is_round_over();
    if runner.stopped || !is_quiet || runner.timers.contains_key(&Timer::Weights) {
        return Ok(());
    }
    let outcome = runner.host.finish_writes();
    runner.stopped = outcome.is_err();
    note_stalls(runner);
    outcome.map_err(Stopped::Store)
}
