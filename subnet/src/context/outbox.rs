//! Collects the effects of one step.

use super::Context;
use crate::effect::{Effect, Halt, Report, Timer};

/// The effects of the current step, in the order in which the runner performs them.
#[derive(Debug, Default)]
pub(super) struct Outbox {
    effects: Vec<Effect>,
    /// If the node stops during a step, the number of that step's effects that are still performed.
    limit: Option<usize>,
    halted: bool,
}

impl Context {
    pub(crate) fn send(&mut self, effect: Effect) {
        self.outbox.effects.push(effect);
    }

    /// Queues an effect before all others of this step.
    pub(crate) fn send_first(&mut self, effect: Effect) {
        self.outbox.effects.insert(0, effect);
    }

    /// Runs `queue`, and moves the effects that it adds before all others of this step.
    pub(crate) fn prioritize(&mut self, queue: impl FnOnce(&mut Self)) {
        let earlier = self.outbox.effects.len();
        queue(self);
        let added = self.outbox.effects.len().saturating_sub(earlier);
        self.outbox.effects.rotate_right(added);
    }

    /// Runs `queue`, and moves the effects that it adds before the epoch that this step stores last.
    pub(crate) fn before_commit(&mut self, queue: impl FnOnce(&mut Self)) {
        let earlier = self.outbox.effects.len();
        let commit = self.outbox.effects.iter().rposition(|it| matches!(it, Effect::Commit(_)));
        queue(self);
        let added = self.outbox.effects.len().saturating_sub(earlier);
        if let Some(moved) = commit.and_then(|at| self.outbox.effects.get_mut(at..)) {
            moved.rotate_right(added);
        }
    }

    /// Whether this step makes a signature durable before it sends it.
    pub(crate) fn is_syncing_a_signature(&self) -> bool {
        self.outbox.effects.iter().any(|it| matches!(it, Effect::Sync(_)))
    }

    pub(crate) fn report(&mut self, report: Report) {
        self.send(Effect::Report(report));
    }

    pub(crate) fn set_timer(&mut self, timer: Timer, at: u64) {
        self.send(Effect::SetTimer(timer, at));
    }

    pub(crate) fn halt(&mut self, halt: Halt) {
        self.outbox.halted = true;
        self.send(Effect::Halt(halt));
    }

    pub(crate) const fn is_halted(&self) -> bool {
        self.outbox.halted
    }

    /// Limits this step to the effects queued so far.
    pub(crate) const fn discard_later_effects(&mut self) {
        self.outbox.limit = Some(self.outbox.effects.len());
    }

    /// Takes the effects of this step, discarding those queued after the participant stopped.
    pub(crate) fn take_effects(&mut self) -> Vec<Effect> {
        let mut effects = std::mem::take(&mut self.outbox.effects);
        if let Some(count) = self.outbox.limit.take() {
            effects.truncate(count);
        }
        effects
    }
}
