//! A snapshot of the driver's state for the rest of the process, replaced atomically.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, PoisonError, RwLock};
use std::time::{Duration, Instant};

use ganglion_api::states::{NodeRole, Phase};
use ganglion_consensus::ledger::{EpochResult, State};
use ganglion_persist::snapshots::join::Joining;
use ganglion_subnet::close::SigningState;
use ganglion_subnet::{Stranded, SyncProgress};
use ganglion_types::{CutId, Epoch, Fork, Hotkey, ItemId, Uid};
use ganglion_worker::WorkerHandle;

use super::condition::Condition;
use super::notices::Notices;
use crate::rounds::report::RoundLog;

/// A cloneable handle to the node's state. The driver writes it, and other components read it.
///
/// ```
/// use ganglion_runtime::status::view::View;
///
/// async fn print_new_epochs(view: View) {
///     let mut certified = view.certified();
///     while certified.changed().await.is_ok() {
///         let state = view.state();
///         println!("epoch {}: {} uids", state.epoch(), state.participants().count());
///     }
/// }
/// ```
#[derive(Clone, Debug)]
pub struct View {
    inner: Arc<RwLock<Snapshot>>,
    certified: Arc<tokio::sync::watch::Sender<Epoch>>,
    created: Instant,
    /// Time of the driver's last loop iteration, in milliseconds since `created`; 0 before the first.
    last_iteration_ms: Arc<AtomicU64>,
    rounds: RoundLog,
    notices: Notices,
    pub(crate) lag: crate::driver::lag::LagMeter,
    pub(crate) suspicions: crate::rounds::report::ignored::Suspicions,
    pub(crate) outcomes: super::outcomes::Outcomes,
    pub(crate) prizes: crate::prizes::Prizes,
    condition: Arc<RwLock<Condition>>,
    worker: Arc<OnceLock<WorkerHandle>>,
}

/// The node's state at one point in time.
#[derive(Clone, Debug)]
pub struct Snapshot {
    /// State after the last certified epoch.
    pub state: Arc<State>,
    /// Result of the last certified epoch. `None` at genesis, and after a restart until the next
    /// epoch is certified.
    pub result: Option<Arc<EpochResult>>,
    /// The states and results of the last [`RECENT`] epochs certified since startup, for
    /// comparisons.
    pub recent: BTreeMap<Epoch, (Arc<State>, Arc<EpochResult>)>,
    /// This node's hotkey.
    pub hotkey: Hotkey,
    /// The current phase, such as `waiting`, `window`, `lists`, `agreement` or `catching_up`.
    pub phase: Phase,
    /// When the open epoch's window closes.
    pub deadline: Option<Instant>,
    /// The current agreement round, once agreement has started.
    pub round: Option<u32>,
    /// Whether this node may sign agreement messages.
    pub signing: bool,
    /// The reason for the value of `signing`.
    pub signing_state: SigningState,
    /// The highest epoch that a peer has reported, if it is ahead of this node.
    pub behind: Option<Epoch>,
    /// Sync progress, while the node is catching up.
    pub following: Option<SyncProgress>,
    /// Progress of joining from a snapshot, while that is under way.
    pub joining: Option<Joining>,
    /// Set if peers are ahead, but none of them can serve the next epoch.
    pub stranded: Option<Stranded>,
    /// The stake whose inclusion lists arrived in the last epoch, and the committee's total stake.
    pub stake_seen: (u64, u64),
    /// Epochs that this node missed while it ran.
    pub missed: Vec<Epoch>,
    /// Decision latency in milliseconds for the last [`LATENCIES`] epochs.
    pub latencies: BTreeMap<Epoch, u64>,
    /// The epoch and outcome of each item in recent cuts.
    pub receipts: BTreeMap<ItemId, (Epoch, String)>,
    /// This validator's scores for each miner.
    pub scores: BTreeMap<Hotkey, ScoreView>,
    /// The storage error, while the disk is not writable.
    pub storage: Option<String>,
    /// How many times the participant was suspended for an unwritable disk or a snapshot sync.
    pub suspensions: u32,
    /// Why the node stopped, if it did.
    pub halted: Option<String>,
    /// Epochs with two certified cuts, each with its proof if that is intact. Any entry freezes the
    /// node.
    pub forks: BTreeMap<Epoch, Option<Arc<Fork>>>,
}

/// A validator's scores for one miner.
#[derive(Clone, Copy, Debug, Default)]
pub struct ScoreView {
    /// Tasks scored since the node started.
    pub tasks: u64,
    /// Mean score in the last round, in millionths.
    pub last: i64,
    /// Moving average of the scores, in billionths.
    pub average: u64,
}

/// What the driver has published expires if it stalls for this long.
pub(crate) const STALLED_AFTER: Duration = Duration::from_secs(15);
/// Number of epochs kept in [`Snapshot::recent`].
pub const RECENT: usize = 4;
/// Number of epochs kept in [`Snapshot::latencies`].
pub const LATENCIES: usize = 1_000;

/// Makes every test fail on a nested [`View::read`], which otherwise hangs only rarely.
#[cfg(debug_assertions)]
struct Reading;

#[cfg(debug_assertions)]
impl Reading {
    thread_local!(static IS_ACTIVE: std::cell::Cell<bool> = const { std::cell::Cell::new(false) });

    fn begin() -> Self {
        assert!(!Self::IS_ACTIVE.replace(true), "a nested read of the view can deadlock");
        Self
    }
}

#[cfg(debug_assertions)]
impl Drop for Reading {
    fn drop(&mut self) {
        Self::IS_ACTIVE.set(false);
    }
}

impl View {
    /// Creates the view of a node whose driver has not started.
    #[must_use]
    pub fn new(hotkey: Hotkey, state: State) -> Self {
        let snapshot = Snapshot {
            state: Arc::new(state),
            result: None,
            recent: BTreeMap::new(),
            hotkey,
            phase: Phase::Waiting,
            deadline: None,
            round: None,
            signing: false,
            signing_state: SigningState::Starting,
            behind: None,
            following: None,
            joining: None,
            stranded: None,
            stake_seen: (0, 0),
            missed: Vec::new(),
            latencies: BTreeMap::new(),
            receipts: BTreeMap::new(),
            scores: BTreeMap::new(),
            storage: None,
            suspensions: 0,
            halted: None,
            forks: BTreeMap::new(),
        };
        let (certified, _) = tokio::sync::watch::channel(snapshot.state.epoch());
        Self {
            inner: Arc::new(RwLock::new(snapshot)),
            certified: Arc::new(certified),
            created: Instant::now(),
            last_iteration_ms: Arc::default(),
            rounds: RoundLog::default(),
            notices: Notices::default(),
            lag: crate::driver::lag::LagMeter::default(),
            suspicions: crate::rounds::report::ignored::Suspicions::default(),
            outcomes: super::outcomes::Outcomes::default(),
            prizes: crate::prizes::Prizes::default(),
            condition: Arc::default(),
            worker: Arc::default(),
        }
    }

    /// Returns the records of recent rounds.
    pub const fn rounds(&self) -> &RoundLog {
        &self.rounds
    }

    /// Returns the node's notices.
    pub const fn notices(&self) -> &Notices {
        &self.notices
    }

    /// Returns the meter of this node's lag.
    #[must_use]
    pub const fn lag(&self) -> &crate::driver::lag::LagMeter {
        &self.lag
    }

    /// Returns whether the node is up to date and which validators are online. Both are unknown
    /// while the participant is not running.
    #[must_use]
    pub fn condition(&self) -> Condition {
        let is_paused = |now: &Snapshot| now.storage.is_some() || now.halted.is_some();
        if self.still() >= STALLED_AFTER || self.read(is_paused) {
            return Condition::default();
        }
        self.condition.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Publishes the condition. Only the driver should call this.
    pub fn set_condition(&self, condition: Condition) {
        *self.condition.write().unwrap_or_else(PoisonError::into_inner) = condition;
    }

    /// Returns the node's worker, if it runs one.
    pub fn worker(&self) -> Option<&WorkerHandle> {
        self.worker.get()
    }

    /// Registers the node's worker. A node has only one, so later calls have no effect.
    pub fn set_worker(&self, worker: &WorkerHandle) {
        self.worker.get_or_init(|| worker.clone());
    }

    /// Records an iteration of the driver's loop, which runs at least twice a second unless one
    /// input takes longer.
    pub fn turn(&self) {
        self.last_iteration_ms.store(self.age_ms().max(1), Ordering::Relaxed);
    }

    /// Returns the time since the driver's last loop iteration, or zero before the first. Takes no
    /// lock, since a stalled driver may hold it.
    #[must_use]
    pub fn still(&self) -> Duration {
        match self.last_iteration_ms.load(Ordering::Relaxed) {
            0 => Duration::ZERO,
            last_iteration_ms => {
                Duration::from_millis(self.age_ms().saturating_sub(last_iteration_ms))
            }
        }
    }

    fn age_ms(&self) -> u64 {
        u64::try_from(self.created.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// Subscribes to the last certified epoch. A slow receiver sees only the latest value.
    #[must_use]
    pub fn certified(&self) -> tokio::sync::watch::Receiver<Epoch> {
        self.certified.subscribe()
    }

    /// Returns a copy of the snapshot. This is cheap, because its large parts are shared.
    #[must_use]
    pub fn now(&self) -> Snapshot {
        self.read(Snapshot::clone)
    }

    /// Calls `read` on the snapshot under the read lock, without copying it. `read` must not use
    /// the view again: that deadlocks if the driver begins to wait for the lock in between.
    pub fn read<T>(&self, read: impl FnOnce(&Snapshot) -> T) -> T {
        #[cfg(debug_assertions)]
        let _reading = Reading::begin();
        read(&self.inner.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Returns the state after the last certified epoch.
    #[must_use]
    pub fn state(&self) -> Arc<State> {
        self.read(|now| Arc::clone(&now.state))
    }

    /// Modifies the snapshot. Only the driver should call this.
    pub fn update(&self, change: impl FnOnce(&mut Snapshot)) {
        let epoch = {
            let mut snapshot = self.inner.write().unwrap_or_else(PoisonError::into_inner);
            change(&mut snapshot);
            snapshot.state.epoch()
        };
        self.certified.send_if_modified(|last| std::mem::replace(last, epoch) != epoch);
    }
}

impl Snapshot {
    /// Returns the last certified epoch and its cut id.
    #[must_use]
    pub fn head(&self) -> (Epoch, CutId) {
        (self.state.epoch(), self.state.head())
    }

    /// Returns this node's uid, if it is registered.
    #[must_use]
    pub fn uid(&self) -> Option<Uid> {
        self.state.uid_of(&self.hotkey)
    }

    /// Returns this node's role: `validator`, `miner` or `observer`.
    #[must_use]
    pub fn role(&self) -> NodeRole {
        self.uid()
            .and_then(|uid| self.state.participant(uid))
            .map_or(NodeRole::Observer, |member| member.role.into())
    }
}

/// Explains that no peer can serve the next epoch, and what the operator can do.
pub fn stranded_text(stranded: &Stranded) -> String {
    let Stranded { next, oldest } = stranded;
    format!(
        "no connected peer has the items of epoch {next} any more; the oldest available is \
         epoch {oldest}. The node continues from a snapshot by itself, unless a notice says \
         otherwise. Connect to an archive node (`ganglion peers` shows which are) to skip nothing"
    )
}
