//! Decides whether a certified cut may be stored (`docs/spec/snapshots.md`, "Trusting a history").
//!
//! Keys whose stake has unbonded can certify a second history at no cost, so a certificate is not
//! enough before the node's checkpoint, or after an absence longer than unbonding. The participant
//! then waits until its host has found the cuts to follow.

use std::collections::VecDeque;

use ganglion_types::{Cut, CutId, Epoch, inject};

use crate::context::Context;

/// The shortest absence, in epoch lengths, after which sources are compared. A node that keeps up
/// stays below it.
const ABSENCE_MIN: u64 = 4;

/// For how many milliseconds the finding that no peer has a later cut is relied on.
const LEVEL_MS: u64 = 5_000;

/// The host's instruction on which cuts to store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Guidance {
    /// Store only these cuts for the epochs from `first` on.
    Follow {
        /// The epoch of the first id.
        first: Epoch,
        /// The ids of consecutive cuts. There are none if no peer has a later cut.
        ids: VecDeque<CutId>,
    },
    /// Store nothing until the next instruction.
    Stop,
}

/// Whether a certified cut may be stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Admission {
    Store,
    /// Not before the host's guidance.
    Wait,
    /// The cut belongs to another history.
    Refuse,
}

/// The default guard admits every cut, for hosts that give no guidance.
#[derive(Clone, Debug, Default)]
pub(crate) struct Guard {
    is_enabled: bool,
    checkpoint: Option<(Epoch, CutId)>,
    /// The ids of the cuts to follow, from the open epoch on.
    ids: VecDeque<CutId>,
    /// The wall time at which this node last witnessed an epoch close.
    current_at: u64,
    /// The monotonic time until which the next cut needs no comparison, as no peer had one.
    level_until: u64,
    is_stopped: bool,
    /// Whether a later cut has been decided or claimed while this node could not store it.
    is_asked: bool,
}

impl Guard {
    pub(crate) fn new(checkpoint: Option<(Epoch, CutId)>, is_stopped: bool) -> Self {
        Self { is_enabled: true, checkpoint, is_stopped, ..Self::default() }
    }

    pub(crate) const fn checkpoint(&self) -> Option<(Epoch, CutId)> {
        self.checkpoint
    }

    /// The checkpoint's epoch. The operator has chosen among the cuts up to it.
    pub(crate) fn settled(&self) -> Epoch {
        self.checkpoint.map_or(Epoch::GENESIS, |(epoch, _)| epoch)
    }

    fn is_before_checkpoint(&self, ctx: &Context) -> bool {
        let is_before = ctx.closing() <= self.settled();
        inject!(Bug::SyncIgnoresCheckpoint, return false);
        is_before
    }

    fn was_absent(&self, ctx: &Context) -> bool {
        let epochs = ctx.state().hyperparameters().unbonding_epochs.max(ABSENCE_MIN);
        let absence = ctx.now().wall.saturating_sub(self.current_at.max(ctx.last_time()));
        inject!(Bug::SyncUncompared, return false);
        self.is_enabled
            && ctx.now().mono >= self.level_until
            && absence > epochs.saturating_mul(ctx.schedule().epoch)
    }

    fn lacks_guidance(&self, ctx: &Context) -> bool {
        let is_needed = self.is_before_checkpoint(ctx) || self.was_absent(ctx);
        self.is_stopped || (self.ids.is_empty() && is_needed)
    }

    /// Whether the next epoch exists or is said to, and may not be stored without guidance.
    pub(crate) fn is_waiting(&self, ctx: &Context) -> bool {
        let exists = self.is_asked || self.is_stopped || self.is_before_checkpoint(ctx);
        exists && self.lacks_guidance(ctx)
    }

    /// Returns whether the next epoch may be fetched, and otherwise notes that guidance is wanted.
    pub(crate) fn may_fetch(&mut self, ctx: &Context) -> bool {
        self.is_asked = self.lacks_guidance(ctx);
        !self.is_asked
    }

    /// Judges a certified cut of the open epoch.
    pub(crate) fn admit(&mut self, ctx: &Context, cut: &Cut) -> Admission {
        if !self.may_fetch(ctx) {
            return Admission::Wait;
        }
        match self.ids.front() {
            Some(id) if *id != cut.id() => Admission::Refuse,
            _ => Admission::Store,
        }
    }

    pub(crate) fn epoch_stored(&mut self, ctx: &Context) {
        self.ids.pop_front();
        // A source's last cut may be as old as this node's, so having fetched it proves nothing.
        if ctx.witnessed_last_close() {
            self.current_at = ctx.now().wall;
        }
    }

    pub(crate) fn guide(&mut self, ctx: &Context, guidance: Guidance) {
        let Guidance::Follow { first, ids } = guidance else {
            self.is_stopped = true;
            return;
        };
        // The ids were verified from another cut than the last one.
        if first != ctx.closing() {
            return;
        }
        if ids.is_empty() {
            self.level_until = ctx.now().mono.saturating_add(LEVEL_MS);
        }
        self.ids = ids;
        self.is_stopped = false;
        self.is_asked = false;
    }
}
