//! Connects the state machine for catching up, [`CatchUp`], to a running node.
//!
//! It observes the participant through the view. Its guidance and snapshots go to the driver
//! thread, and its failures become notices.

pub(crate) mod dropping;
pub(crate) mod obstacle;
pub(crate) mod sources;

use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use ganglion_base::lock;
use ganglion_config::settings::Config;
use ganglion_p2p::{self as p2p, idle_pause};
use ganglion_persist::snapshots::Checkpoint;
use ganglion_persist::snapshots::join::{
    Action, CatchUp, CatchUpHost, CatchUpState, Jump, Observation, Trust, require_guidance,
};
use ganglion_storage::{Reader, StoreError};
use ganglion_subnet::{Guidance, Input, Participant};
use ganglion_types::{Canonical as _, Cut, limits};
use tokio::sync::oneshot;

use self::obstacle::Obstacle;
use self::sources::{ConfiguredAnchors, Peers};
use super::shared_reader::SharedReader;
use super::upkeep::Retention;
use crate::Context;
use crate::driver::{Driver, DriverMessage};
use crate::status::notices::Level;
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
pub(crate) const LOG: &str = "ganglion::returning";

/// The pause of a node that has nothing to do, but may soon learn that it is behind.
const POLL: Duration = Duration::from_millis(250);
/// Duration of the notice `jumped`, in milliseconds of ledger time since the snapshot's cut.
const NOTICE_MS: u64 = 2 * 24 * 3_600_000;

/// Makes a participant that is about to start wait for this task's guidance.
pub(crate) fn guard(
    participant: &mut Participant,
    reader: &Reader,
    dir: &Path,
    checkpoint: Option<Checkpoint>,
) -> Result<(), StoreError> {
    let obstacle = Obstacle::read(dir, participant.state().epoch().get(), checkpoint);
    require_guidance(participant, reader, checkpoint, obstacle.as_ref().map(Obstacle::setback))
}

/// A slot that passes a verified snapshot to the driver thread. While it is filled, the driver
/// thread treats a stop message as a request to continue from that snapshot.
#[derive(Clone, Debug, Default)]
pub(crate) struct PendingJump(Arc<Mutex<Option<Jump>>>);

impl PendingJump {
    pub(crate) fn take(&self) -> Option<Jump> {
        lock(&self.0).take()
    }

    fn send(&self, jump: Jump, driver: &Driver) {
        let waiting = lock(&self.0).replace(jump);
        // Send only one stop message per pending snapshot, because a second would stop the node.
        if waiting.is_none() {
            driver.stop();
        }
    }
}

/// The background task that runs the state machine.
pub(crate) struct Returning {
    trust: Trust,
    peers: Peers,
    anchors: ConfiguredAnchors,
    host: Host,
}

impl Returning {
    pub(crate) fn new(
        config: &Config,
        retention: Retention,
        context: &Context,
        network: &p2p::Handle,
        driver: &Driver,
    ) -> Self {
        let view = context.view.clone();
        Self {
            trust: Trust {
                me: view.read(|now| now.hotkey),
                bootnodes: config.bootnode_hotkeys(),
                checkpoint: config.checkpoint,
                requires_checkpoint: config.requires_checkpoint(),
            },
            peers: Peers::new(network.clone(), view.clone()),
            anchors: ConfiguredAnchors(context.anchors.clone()),
            host: Host {
                dir: config.data_dir.clone(),
                checkpoint: config.checkpoint,
                retention,
                view,
                reader: context.library.clone(),
                driver: driver.clone(),
                shown: Mutex::default(),
            },
        }
    }

    /// Runs until the task is aborted, or the node must restart to drop its history. Cancel safe.
    pub(crate) async fn run(self, must_restart: oneshot::Sender<String>) {
        let Self { trust, peers, anchors, host } = &self;
        let obstacle = Obstacle::read(&host.dir, host.view.state().epoch().get(), trust.checkpoint);
        let setback = obstacle.as_ref().map(Obstacle::setback);
        host.report(obstacle);
        host.shown().adopted = host.last_adopted();

        CatchUp { world: peers, anchors, host, trust }.run(setback).await;

        if let Some(checkpoint) = trust.checkpoint {
            let reason = dropping::request(&host.dir, checkpoint);
            tracing::warn!(target: LOG, "{reason}");
            // The node may be stopping already.
            let _ = must_restart.send(reason);
        }
    }
}

#[derive(Debug)]
struct Host {
    dir: PathBuf,
    checkpoint: Option<Checkpoint>,
    retention: Retention,
    view: View,
    reader: SharedReader,
    driver: Driver,
    shown: Mutex<Shown>,
}

/// The facts behind the notices and the log.
#[derive(Debug, Default)]
struct Shown {
    state: Option<CatchUpState>,
    obstacle: Option<Obstacle>,
    /// The cut of the last snapshot that the node synced from.
    adopted: Option<Cut>,
}

impl CatchUpHost for Host {
    fn observe(&self) -> Observation {
        self.view.read(|now| Observation {
            state: Arc::clone(&now.state),
            awaits_guidance: self.driver.awaits_guidance.load(Ordering::Relaxed),
            is_syncing: now.behind.is_some(),
            is_stranded: now.stranded.is_some(),
            is_stopped: !now.forks.is_empty() || now.halted.is_some() || now.storage.is_some(),
            has_decided: now.latencies.contains_key(&now.state.epoch()),
            overdue: now.deadline.map(|deadline| deadline.elapsed()),
            sync_max: self.retention.log_epochs(&now.state),
        })
    }

    fn reader(&self) -> Option<Reader> {
        self.reader.reader()
    }

    fn show(&self, state: CatchUpState) {
        let mut shown = self.shown();
        if shown.state.replace(state) != Some(state) {
            tracing::debug!(target: LOG, ?state, "catching up");
            // A download's progress ends with its attempt.
            self.view.update(|view| view.joining = None);
        }

        let ledger = self.view.state();
        let recent = shown.adopted.as_ref().filter(|cut| {
            cut.epoch <= ledger.epoch() && ledger.chain().time.saturating_sub(cut.time) < NOTICE_MS
        });
        self.view.notices().update("jumped", recent.map(|cut| (Level::Info, jumped_text(cut))));
    }

    async fn act(&self, action: Action) {
        match action {
            Action::Guide(guidance) => self.guide(guidance).await,
            Action::Jump(jump) => {
                self.shown().adopted = Some(jump.fetched.0.cut.clone());
                let driver = self.driver.clone();
                tokio::task::spawn_blocking(move || driver.pending_jump.send(*jump, &driver));
            }
            Action::ReportFailure(error, epoch) => {
                self.report(Some(Obstacle::new(&error, epoch.get(), self.checkpoint)));
            }
            Action::ClearFailure => self.report(None),
            Action::ReportDispute(checkpoint) => {
                let notice = checkpoint.map(|trusted| (Level::Problem, disputed_text(trusted)));
                self.view.notices().update("conflicting_history", notice);
            }
        }
    }

    async fn idle(&self) {
        if self.view.condition().current {
            idle_pause().await;
        } else {
            tokio::time::sleep(POLL).await;
        }
    }
}

impl Host {
    fn shown(&self) -> MutexGuard<'_, Shown> {
        lock(&self.shown)
    }

    async fn guide(&self, guidance: Guidance) {
        let driver = self.driver.clone();
        let message = DriverMessage::Input(Input::Guide(guidance));
        // The task fails only if the runtime is shutting down.
        let _ = tokio::task::spawn_blocking(move || driver.send_blocking(message)).await;
    }

    /// Returns the cut of the most recently adopted snapshot: the first cut after the store's last
    /// gap.
    fn last_adopted(&self) -> Option<Cut> {
        let reader = self.reader.reader()?;
        let bytes = reader.cut(reader.gaps().pop()?.end() + 1).ok()??;
        Cut::from_bytes(&bytes, limits::AGREEMENT_BYTES).ok()
    }

    fn report(&self, obstacle: Option<Obstacle>) {
        if obstacle == self.shown().obstacle {
            return;
        }
        Obstacle::store(obstacle.as_ref(), &self.dir);
        for (code, is_conflict) in [("needs_checkpoint", false), ("conflicting_history", true)] {
            let shown = obstacle.as_ref().filter(|obstacle| obstacle.is_conflict == is_conflict);
            let text = shown.map(Obstacle::notice);
            self.view.notices().update(code, text.map(|text| (Level::Problem, text)));
        }
        self.shown().obstacle = obstacle;
    }
}

fn jumped_text(cut: &Cut) -> String {
    format!(
        "This node continued from the snapshot of cut {}, without executing the epochs that it \
         missed. Compare the cut with `ganglion epoch show {}` on a node that you trust.",
        Checkpoint::Cut(cut.epoch, cut.id()),
        cut.epoch
    )
}

fn disputed_text(checkpoint: Checkpoint) -> String {
    format!(
        "A bootnode that has the checkpoint {checkpoint} follows another history, and no peer shows \
         whether this node's leads back to it. Set a checkpoint of a recent epoch."
    )
}
