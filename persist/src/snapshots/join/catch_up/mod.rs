//! The state machine that decides how a running node catches up (`docs/spec/snapshots.md`,
//! section 7). The node and the simulator both run it.
//!
//! ```text
//! Current ◄─► Syncing ─► Connecting ─► Comparing ─┬─ cuts to follow ─► Syncing
//!                            ▲      └► Searching ─┼─ a snapshot ─────► Jumping ─► Syncing
//!                            │                    ├─ two histories ──► Conflicted
//!                            │                    ├─ a false history ► Dropping
//!                            └───── BackingOff ◄──┴─ a failure
//! ```
//!
//! It runs beside the participant, so a peer cannot interrupt the node merely by claiming to be
//! ahead.
//!
//! * `Current`: No peer claims a later epoch, or the node decides epochs on time. It ends when it
//!   falls behind, or it must compare histories.
//! * `Syncing`: The participant fetches epochs. It ends when it is current, it must compare
//!   histories, peers have pruned its next epoch, or it has not synced at twice the subnet's pace
//!   for 30 s.
//! * `Connecting`: It waits for its bootnodes and, unless it is heading for a checkpoint, its last
//!   committee. It ends when they are connected, or after 10 s.
//! * `Comparing`: It determines the cuts to follow. It ends in `Syncing`, `Jumping`, `BackingOff`,
//!   `Conflicted` or `Dropping`.
//! * `Searching`: It looks for a snapshot. It ends in `Jumping`, `BackingOff` or `Conflicted`, or
//!   because the sync has recovered.
//! * `Jumping`: It adopts the snapshot. It ends after 2 s.
//! * `BackingOff`: It needs another attempt. It ends 2 s after the last one, doubled for each
//!   consecutive failure, up to 2 minutes.
//! * `Conflicted`: Peers proved two histories. It ends at a start with another checkpoint.
//! * `Dropping`: Its history contradicts its checkpoint. The node stops.
//!
//! A returning node waits for each peer once. After snapshot sync or a failed attempt, `Connecting`
//! therefore covers only members that are new to the node. Catching up is over when the node has
//! been `Current` for 30 s, or a comparison finds no later cut.

mod descent;
pub(crate) mod host;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::select;
use ganglion_subnet::Guidance;
use ganglion_types::{Epoch, Hotkey};

use self::host::{Action, CatchUpHost, Observation, Setback, Trust};
use super::Surroundings;
use super::jump::guiding::{Plan, contradicts_checkpoint};
use super::jump::{AnchorSource, JumpError, Jumper};

/// The time for which a node heeds objections and claims that come without proof.
pub const OBJECTION_TIME: Duration = Duration::from_secs(600);

const POLL: Duration = Duration::from_millis(250);
/// Time for bootnodes and former committee members to connect.
const CONNECT_TIME: Duration = Duration::from_secs(10);
/// Time after which a sync that is not catching up counts as stalled. Without this limit, a peer
/// that advertises the missed epochs but withholds them could prevent the snapshot sync.
const STALL: Duration = Duration::from_secs(30);
/// Time for which a node must be current before its return is over. After a snapshot sync it seems
/// current until it has asked its peers again.
const SETTLE: Duration = Duration::from_secs(30);
/// The pause after an attempt. Each failure doubles it, up to `RETRY_MAX`.
const RETRY: Duration = Duration::from_secs(2);
const RETRY_MAX: Duration = Duration::from_secs(120);

/// The step of catching up that a node is in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CatchUpState {
    /// No credible peer is ahead.
    Current,
    /// The participant fetches epochs by itself.
    Syncing,
    /// The node waits for its bootnodes and former committee to connect.
    Connecting,
    /// The node determines which cuts to follow, because a certificate alone is not enough.
    Comparing,
    /// The node looks for a snapshot, because its sync is stranded or has stalled.
    Searching,
    /// The host adopts a snapshot and restarts the participant.
    Jumping,
    /// Another attempt is needed, but not yet due.
    BackingOff,
    /// Peers proved two histories. Only another checkpoint decides between them.
    Conflicted,
    /// The node's history contradicts its checkpoint. This state is final.
    Dropping,
}

/// Keeps a running node on its subnet's history.
#[derive(Debug)]
pub struct CatchUp<'a, S, A, H> {
    /// Access to peers and time.
    pub world: &'a S,
    /// The configured anchors.
    pub anchors: &'a A,
    /// The participant and the store.
    pub host: &'a H,
    /// The node's settings.
    pub trust: &'a Trust,
}

impl<S: Surroundings, A: AnchorSource, H: CatchUpHost> CatchUp<'_, S, A, H> {
    /// Runs the state machine, given the setback that an earlier process recorded. It returns only
    /// if the host must drop the node's history and join from the checkpoint. Cancel safe.
    pub async fn run(&self, setback: Option<Setback>) {
        let sample = self.sample(&self.host.observe());
        let machine = Machine {
            node: self,
            sample,
            last_epoch: sample.epoch,
            behind_at: sample.time,
            awaited: BTreeSet::new(),
            setback,
            failures: 0,
            retry_at: sample.time,
            failing_since: None,
            disputed_since: None,
        };
        select(Box::pin(machine.run()), Box::pin(self.descent_disproven())).await;
    }

    /// Prepares a first attempt. `None` while the store is being reopened.
    fn jumper<'a>(&'a self, seen: &'a Observation) -> Option<Jumper<'a, S, A>> {
        Some(Jumper {
            world: self.world,
            anchors: self.anchors,
            files: self.host.reader()?.snapshots().clone(),
            state: &seen.state,
            own_cuts: self.host,
            sync_max: seen.sync_max,
            me: self.trust.me,
            bootnodes: &self.trust.bootnodes,
            checkpoint: self.trust.checkpoint,
            requires_checkpoint: self.trust.requires_checkpoint,
            overrules_objections: false,
            overrules_claims: false,
            failures: 0,
        })
    }

    /// The peers whose word counts in the next attempt. On the way to a checkpoint, the former
    /// committee has no say.
    fn witnesses(&self, seen: &Observation) -> BTreeSet<Hotkey> {
        let checkpoint = self.trust.checkpoint;
        let is_ahead = checkpoint.is_some_and(|trusted| trusted.epoch() > seen.state.epoch());
        let follows_checkpoint = seen.awaits_guidance && (is_ahead || self.is_contradicted());

        let mut peers = self.trust.bootnodes.clone();
        if !follows_checkpoint {
            peers.extend(seen.state.committee().iter().map(|member| member.hotkey));
        }
        peers
    }

    async fn wait_for(&self, peers: &BTreeSet<Hotkey>) {
        let end = self.world.elapsed() + CONNECT_TIME;
        while self.world.elapsed() < end
            && peers.difference(&self.world.connected()).any(|peer| *peer != self.trust.me)
        {
            self.world.sleep(POLL).await;
        }
    }

    fn is_contradicted(&self) -> bool {
        let stored = self.host.reader().zip(self.trust.checkpoint);
        stored.is_some_and(|(reader, trusted)| {
            contradicts_checkpoint(&reader, trusted).unwrap_or(false)
        })
    }

    fn sample(&self, seen: &Observation) -> Sample {
        Sample { time: self.world.elapsed(), epoch: seen.state.epoch() }
    }

    /// Whether the node has synced epochs more than twice as fast as the subnet produces them.
    fn is_gaining(&self, since: Sample, seen: &Observation) -> bool {
        let passed = self.world.elapsed().saturating_sub(since.time);
        let closed = passed.as_millis() / u128::from(seen.state.timing().epoch_ms.max(1));
        let synced = seen.state.epoch().get().saturating_sub(since.epoch.get());
        u128::from(synced) > 2 * (closed + 1)
    }

    fn has_lasted(&self, since: Duration, time: Duration) -> bool {
        self.world.elapsed() >= since + time
    }
}

fn retry_delay(failures: u32) -> Duration {
    RETRY_MAX.min(RETRY * (1 << failures.min(8)))
}

/// The node's epoch at one moment, from which the speed of a sync is measured.
#[derive(Clone, Copy)]
struct Sample {
    time: Duration,
    epoch: Epoch,
}

/// The memory that outlasts a state. Times are those of [`Surroundings::elapsed`].
struct Machine<'a, S, A, H> {
    node: &'a CatchUp<'a, S, A, H>,
    /// The last moment at which the sync was known to be healthy.
    sample: Sample,
    last_epoch: Epoch,
    /// The end of the last step in which the node was not current.
    behind_at: Duration,
    /// The peers that have had their time to connect during this return.
    awaited: BTreeSet<Hotkey>,
    setback: Option<Setback>,
    /// The number of consecutive attempts without a result.
    failures: u32,
    retry_at: Duration,
    /// Since when every attempt has failed.
    failing_since: Option<Duration>,
    /// Since when peers or anchors have objected to the history, without proof.
    disputed_since: Option<Duration>,
}

impl<S: Surroundings, A: AnchorSource, H: CatchUpHost> Machine<'_, S, A, H> {
    async fn run(mut self) {
        let CatchUp { world, host, .. } = *self.node;
        let mut state = CatchUpState::Current;
        loop {
            host.show(state);
            let mut next = None;
            match state {
                CatchUpState::Current => host.idle().await,
                CatchUpState::Syncing | CatchUpState::BackingOff | CatchUpState::Conflicted => {
                    world.sleep(POLL).await;
                }
                CatchUpState::Connecting => self.connect().await,
                CatchUpState::Comparing | CatchUpState::Searching => {
                    next = self.attempt(state).await;
                }
                CatchUpState::Jumping => world.sleep(RETRY).await,
                CatchUpState::Dropping => return,
            }

            if state != CatchUpState::Current {
                self.behind_at = world.elapsed();
            }
            let seen = host.observe();
            self.note_progress(&seen).await;
            state = next.unwrap_or_else(|| self.state_for(&seen));
        }
    }

    /// Forgets the troubles that the participant has left behind.
    async fn note_progress(&mut self, seen: &Observation) {
        let node = self.node;
        let epoch = seen.state.epoch();
        if self.setback.is_some_and(|setback| setback.until <= epoch) {
            self.clear_setback().await;
            self.end_dispute();
            self.failures = 0;
        }
        if std::mem::replace(&mut self.last_epoch, epoch) < epoch && self.setback.is_none() {
            self.end_dispute();
        }
        if node.has_lasted(self.behind_at, SETTLE) {
            self.awaited.clear();
        }
    }

    /// The state that the participant's condition calls for.
    fn state_for(&mut self, seen: &Observation) -> CatchUpState {
        let node = self.node;
        if !seen.awaits_guidance {
            if !seen.is_behind() {
                self.sample = node.sample(seen);
                return CatchUpState::Current;
            }
            if node.is_gaining(self.sample, seen) {
                self.sample = node.sample(seen);
                return CatchUpState::Syncing;
            }
            if !seen.is_stranded && !node.has_lasted(self.sample.time, STALL) {
                return CatchUpState::Syncing;
            }
        }

        // The participant cannot continue by itself.
        if self.setback.is_some_and(|setback| setback.is_conflict) && !node.is_contradicted() {
            CatchUpState::Conflicted
        } else if node.world.elapsed() < self.retry_at {
            CatchUpState::BackingOff
        } else if !node.witnesses(seen).is_subset(&self.awaited) {
            CatchUpState::Connecting
        } else if seen.awaits_guidance {
            CatchUpState::Comparing
        } else {
            CatchUpState::Searching
        }
    }

    async fn connect(&mut self) {
        let witnesses = self.node.witnesses(&self.node.host.observe());
        self.node.wait_for(&(&witnesses - &self.awaited)).await;
        self.awaited = witnesses;
    }

    /// Compares or searches, and acts on the result. Returns the next state if that determines it.
    async fn attempt(&mut self, state: CatchUpState) -> Option<CatchUpState> {
        let next = match self.plan(state).await {
            Ok(plan) => Some(self.follow(plan).await),
            Err(error) => {
                self.fail(error).await;
                None
            }
        };
        self.retry_at = self.node.world.elapsed() + retry_delay(self.failures);
        next
    }

    async fn plan(&self, state: CatchUpState) -> Result<Plan, JumpError> {
        let node = self.node;
        let before = node.host.observe();
        let began = node.sample(&before);
        let has_expired = |since| node.has_lasted(since, OBJECTION_TIME);
        let jumper = Jumper {
            overrules_objections: self.disputed_since.is_some_and(has_expired),
            overrules_claims: self.failing_since.is_some_and(has_expired),
            failures: self.failures,
            ..node.jumper(&before).ok_or(JumpError::NotNeeded)?
        };
        let found = if state == CatchUpState::Comparing {
            Box::pin(jumper.plan(node.is_contradicted())).await
        } else {
            Box::pin(jumper.attempt()).await.map(|jump| Plan::Jump(Box::new(jump)))
        };

        // A peer with the missed epochs may have connected meanwhile. Syncing from it is preferred,
        // because that leaves no gap in the history.
        let after = node.host.observe();
        let has_moved = after.state.epoch() > began.epoch;
        let is_served = has_moved && (node.is_gaining(began, &after) || !after.is_behind());
        match found {
            Err(JumpError::Conflict(_)) => found,
            // The node has nearly reached the snapshot, and restarting the participant would lose
            // its current round.
            Ok(Plan::Jump(jump))
                if has_moved && jump.fetched.0.cut.epoch <= after.state.next_epoch() =>
            {
                Err(JumpError::NotNeeded)
            }
            _ if is_served => Err(JumpError::NotNeeded),
            _ => found,
        }
    }

    async fn follow(&mut self, plan: Plan) -> CatchUpState {
        let host = self.node.host;
        self.failures = 0;
        self.sample = self.node.sample(&host.observe());

        // Finding no later cut settles no dispute, and whoever shows one next starts a new return.
        if matches!(&plan, Plan::Sync(Guidance::Follow { ids, .. }) if ids.is_empty()) {
            self.awaited.clear();
        } else {
            self.end_dispute();
        }

        match plan {
            Plan::Sync(guidance) => {
                self.clear_setback().await;
                host.act(Action::Guide(guidance)).await;
                CatchUpState::Syncing
            }
            Plan::Jump(jump) => {
                host.act(Action::Jump(jump)).await;
                CatchUpState::Jumping
            }
            Plan::DropHistory => {
                self.clear_setback().await;
                CatchUpState::Dropping
            }
        }
    }

    async fn fail(&mut self, error: JumpError) {
        let CatchUp { world, host, .. } = *self.node;
        self.failures = self.failures.saturating_add(1);
        if matches!(error, JumpError::NotNeeded) {
            self.end_dispute();
            return self.clear_setback().await;
        }

        self.failing_since.get_or_insert(world.elapsed());
        if matches!(error, JumpError::Unconfirmed(_) | JumpError::AnchorsDiffer(_)) {
            self.disputed_since.get_or_insert(world.elapsed());
        }

        let epoch = host.observe().state.epoch();
        let setback = Setback::new(&error, epoch);
        self.setback = Some(setback);
        host.act(Action::ReportFailure(error, epoch)).await;
        if setback.is_conflict {
            host.act(Action::Guide(Guidance::Stop)).await;
        }
    }

    /// Gives the next objection or claim the full [`OBJECTION_TIME`].
    const fn end_dispute(&mut self) {
        self.failing_since = None;
        self.disputed_since = None;
    }

    async fn clear_setback(&mut self) {
        if self.setback.take().is_some() {
            self.node.host.act(Action::ClearFailure).await;
        }
    }
}
