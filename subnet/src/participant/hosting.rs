//! The parts of slashing protection, sync and routing that need the host's help.

use ganglion_types::{CutId, Epoch, Hotkey};

use super::Participant;
use crate::catch_up::guard::Guard;
use crate::catch_up::vouching::{Doubt, Vouching};
use crate::close::marks::{
    self, LOCAL_PROVEN, LOCAL_RESTORED, LOCAL_RESUMED, LOCAL_TAKEOVER, LOCAL_VOTED,
};

/// The keys of the local values that [`Participant::restore_marks`] reads.
pub const LOCAL_MARKS: [&str; 5] =
    [LOCAL_VOTED, LOCAL_RESUMED, LOCAL_RESTORED, LOCAL_PROVEN, LOCAL_TAKEOVER];

impl Participant {
    /// Restores one of the local values [`LOCAL_MARKS`]. Call this before the first step.
    pub fn restore_marks(&mut self, key: &str, value: &[u8]) {
        let Self { ctx, signing, .. } = self;
        if key == LOCAL_RESTORED {
            signing.vouching = Vouching::new(Doubt::from_bytes(value));
            return;
        }
        if key == LOCAL_PROVEN {
            return signing.restore_proof(value);
        }

        let Some(epoch) = ctx.me().and_then(|me| marks::marked_epoch(&me, value)) else { return };
        if key == LOCAL_RESUMED {
            signing.resume(ctx, epoch);
        } else if key == LOCAL_TAKEOVER {
            signing.takeover.restore();
        } else if epoch == ctx.closing() {
            signing.restore_unlogged_vote(epoch);
        }
    }

    /// Restores the local value [`LOCAL_ANSWERS`](crate::LOCAL_ANSWERS). Call this before the
    /// first step.
    pub fn restore_answers(&mut self, value: &[u8]) {
        self.miner.restore(value);
    }
}

/// The key and the value with which an operator lets `hotkey` sign in `epoch` without its record.
#[must_use]
pub fn resume_mark(hotkey: &Hotkey, epoch: Epoch) -> (&'static str, Vec<u8>) {
    (LOCAL_RESUMED, marks::epoch_mark(hotkey, epoch))
}

/// Whether the local value [`LOCAL_RESUMED`] names `epoch`, for any hotkey.
#[must_use]
pub fn marks_epoch(mark: &[u8], epoch: Epoch) -> bool {
    mark.ends_with(&epoch.get().to_be_bytes())
}

impl Participant {
    /// Whether a participant signs again only after the open epoch, or with the operator's permission.
    #[must_use]
    pub const fn is_mute(&self) -> bool {
        self.signing.is_mute()
    }

    /// Makes a participant ignore what certified epochs show about its key. This is only for tests, such as
    /// those in which a Byzantine node shares its key on purpose. Call this after [`Participant::restore_marks`].
    pub const fn disable_takeover_wait(&mut self) {
        self.signing.takeover.disable();
    }

    /// Lets a validator that is a quorum by itself sign after a restart without waiting for its peers. This
    /// is for testnets, whose keys are thrown away. Call this before the first step.
    pub const fn disable_restart_wait(&mut self) {
        self.signing.restart_wait = 0;
    }

    /// Makes a participant wait for [guidance](crate::Guidance) before it stores cuts that
    /// departed keys could have certified, or any cut if `is_stopped`. Call this before the first step.
    pub fn guard_history(&mut self, checkpoint: Option<(Epoch, CutId)>, is_stopped: bool) {
        self.sync.guard = Guard::new(checkpoint, is_stopped);
        self.divergence.settle(self.sync.guard.settled());
    }

    /// Whether a participant waits for guidance.
    #[must_use]
    pub fn awaits_guidance(&self) -> bool {
        self.sync.guard.is_waiting(&self.ctx)
    }

    /// Whether a participant needs lists in place of other miners' answers, weights and votes.
    #[must_use]
    pub const fn is_lean(&self) -> bool {
        self.ctx.is_lean()
    }

    /// Whether a participant is or was lean, and may still lack votes of the open epoch.
    #[must_use]
    pub const fn lacks_votes(&self) -> bool {
        self.ctx.lacks_votes()
    }
}
