//! The interface between the catch-up state machine and the node or simulator that runs it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use ganglion_consensus::ledger::State;
use ganglion_storage::{Reader, StoreError};
use ganglion_subnet::{Guidance, Participant};
use ganglion_types::{CutId, Epoch, Hotkey};

use super::CatchUpState;
use crate::snapshots::Checkpoint;
use crate::snapshots::join::jump::guiding::contradicts_checkpoint;
use crate::snapshots::join::jump::{Jump, JumpError, OwnCuts};

/// The settings that decide whom and what a node trusts.
#[derive(Clone, Debug)]
pub struct Trust {
    /// The node's hotkey.
    pub me: Hotkey,
    /// The hotkeys of the configured bootnodes.
    pub bootnodes: BTreeSet<Hotkey>,
    /// The configured checkpoint.
    pub checkpoint: Option<Checkpoint>,
    /// Whether the node may use snapshot sync only from a checkpoint.
    pub requires_checkpoint: bool,
}

/// The participant's condition, as it last reported it.
#[derive(Clone, Debug)]
pub struct Observation {
    /// The state after the last stored epoch.
    pub state: Arc<State>,
    /// Whether it stores no cut until it is told which ones to follow.
    pub awaits_guidance: bool,
    /// Whether it is fetching epochs that peers claim to have.
    pub is_syncing: bool,
    /// Whether the peers that claim later epochs have all pruned its next one.
    pub is_stranded: bool,
    /// Whether it is frozen by a fork, halted, or unable to write.
    pub is_stopped: bool,
    /// Whether it saw its last epoch being decided, and did not merely fetch it.
    pub has_decided: bool,
    /// The time since the open epoch's deadline: zero before it, and `None` if it has none.
    pub overdue: Option<Duration>,
    /// The most epochs that the node would rather sync than skip; `None` for any number.
    pub sync_max: Option<u64>,
}

impl Observation {
    /// Whether peers claim to be ahead of a working participant. The claim is unverified, so it is
    /// ignored while the node takes part in deciding epochs on time.
    pub(super) fn is_behind(&self) -> bool {
        let length = Duration::from_millis(self.state.timing().epoch_ms);
        let keeps_pace = self.has_decided && self.overdue.is_some_and(|overdue| overdue < length);
        (self.is_syncing || self.is_stranded) && !keeps_pace && !self.is_stopped
    }
}

/// The lasting effect of a failed attempt. A host passes it back after a restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Setback {
    /// It no longer applies once the node has stored this epoch.
    pub until: Epoch,
    /// Whether peers proved two histories, which blocks all further attempts.
    pub is_conflict: bool,
}

impl Setback {
    /// The effect of `error` on a node whose last epoch is `epoch`.
    #[must_use]
    pub fn new(error: &JumpError, epoch: Epoch) -> Self {
        match error {
            JumpError::Conflict(conflict) => {
                Self { until: conflict.epoch.max(epoch.next()), is_conflict: true }
            }
            _ => Self { until: epoch.next(), is_conflict: false },
        }
    }
}

/// An instruction to the host.
#[derive(Debug)]
pub enum Action {
    /// Pass this guidance to the participant.
    Guide(Guidance),
    /// Stop the participant, [adopt](crate::snapshots::join::adopt) the snapshot, and start it again.
    Jump(Box<Jump>),
    /// Record why the node cannot continue after this epoch, and tell the operator.
    ReportFailure(JumpError, Epoch),
    /// Withdraw that report.
    ClearFailure,
    /// Warn that a bootnode disputes the history's descent from this checkpoint, or stop warning.
    ReportDispute(Option<Checkpoint>),
}

/// The participant and the store of a node that catches up.
pub trait CatchUpHost: Sync + std::fmt::Debug {
    /// The participant's current condition.
    fn observe(&self) -> Observation;

    /// The store, unless it is being reopened.
    fn reader(&self) -> Option<Reader>;

    /// Receives the state before each step, whether or not it has changed.
    fn show(&self, state: CatchUpState);

    /// Carries out an instruction.
    fn act(&self, action: Action) -> impl Future<Output = ()> + Send;

    /// Waits for up to two seconds, while there is nothing to do.
    fn idle(&self) -> impl Future<Output = ()> + Send;
}

/// Reads cuts without holding the store open during a search.
impl<H: CatchUpHost> OwnCuts for H {
    fn id(&self, epoch: Epoch) -> Option<CutId> {
        self.reader()?.id(epoch)
    }
}

/// Makes a participant that is about to start wait for the state machine's guidance.
///
/// # Errors
/// Returns any error from the store.
pub fn require_guidance(
    participant: &mut Participant,
    reader: &Reader,
    checkpoint: Option<Checkpoint>,
    setback: Option<Setback>,
) -> Result<(), StoreError> {
    const EVERY_EPOCH: Epoch = Epoch::new(u64::MAX);

    let has_conflict = setback.is_some_and(|setback| setback.is_conflict);
    match checkpoint {
        // The checkpoint decides every conflict with a history that is about to be dropped.
        Some(trusted @ Checkpoint::Cut(_, id)) if contradicts_checkpoint(reader, trusted)? => {
            participant.guard_history(Some((EVERY_EPOCH, id)), true);
        }
        Some(Checkpoint::Cut(epoch, id)) => {
            participant.guard_history(Some((epoch, id)), has_conflict);
        }
        Some(Checkpoint::Genesis) | None => participant.guard_history(None, has_conflict),
    }
    Ok(())
}
