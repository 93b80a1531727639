//! Runs a node while it joins from a snapshot. The API reports progress and rejects submissions.

use std::collections::BTreeSet;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use ganglion_api::states::Phase;
use ganglion_api::types::TaskAnswers;
use ganglion_api::{AskMiners, NoAnswer, NoAnswerCause};
use ganglion_consensus::ledger::State;
use ganglion_p2p as p2p;
use ganglion_persist::restart;
use ganglion_persist::snapshots::Checkpoint;
use ganglion_persist::snapshots::join::JoinError;
use ganglion_storage::{Reader, Recovered, Store};
use ganglion_types::{Fork, Hotkey, Item, ItemId, Manifest};
use metrics_exporter_prometheus::PrometheusHandle;
use tokio::sync::mpsc;

use super::NodeError;
use crate::driver::submit::{Submit, SubmitError};
use crate::history::shared_reader::SharedReader;
use crate::history::snapshots::join;
use crate::status::view::View;
use crate::{Context, WorkerHealth};

/// The error message for submissions and external tasks while the node is joining.
const STILL_JOINING: &str =
    "this node is still joining from a snapshot; `ganglion status` shows its progress";

struct StillJoining;

impl Submit for StillJoining {
    fn submit(&self, _: Vec<u8>) -> BoxFuture<'_, Result<ItemId, SubmitError>> {
        Box::pin(async { Err(SubmitError::Refused(STILL_JOINING.into())) })
    }

    fn forked(&self, _: Fork) -> bool {
        false
    }
}

impl AskMiners for StillJoining {
    fn ask(
        &self,
        _: Option<String>,
        _: Vec<u8>,
        _: u16,
        _: Duration,
    ) -> BoxFuture<'_, Result<TaskAnswers, NoAnswer>> {
        Box::pin(async { Err(NoAnswer::new(NoAnswerCause::Unavailable, STILL_JOINING)) })
    }
}

/// The components that a node needs to join from a snapshot.
pub(super) struct Joining<'a> {
    pub(super) store: &'a mut Store,
    pub(super) network: &'a p2p::Handle,
    pub(super) manifest: &'a Arc<Manifest>,
    pub(super) me: Hotkey,
    pub(super) checkpoint: Checkpoint,
    pub(super) metrics: PrometheusHandle,
}

/// The state that a node starts from, and the peers already connected at that point.
#[derive(Debug)]
pub struct StartingPoint {
    pub(super) state: State,
    pub(super) connected: BTreeSet<Hotkey>,
}

impl StartingPoint {
    pub(super) fn unconnected(state: State) -> Self {
        Self { state, connected: BTreeSet::new() }
    }
}

impl Joining<'_> {
    /// Fetches a snapshot and initialises the store from it. Returns `None` if `shutdown` completes
    /// first.
    pub(super) async fn run<Stop: Future<Output = ()>>(
        self,
        recovered: &Recovered,
        serve: impl FnOnce(Context) -> Result<Stop, NodeError>,
        events: &mut mpsc::Receiver<p2p::Event>,
        records: &mpsc::Sender<Item>,
        shutdown: Pin<&mut (impl Future<Output = ()> + Send)>,
    ) -> Result<Option<StartingPoint>, NodeError> {
        let genesis = State::genesis(Arc::clone(self.manifest));
        let view = View::new(self.me, genesis.map_err(|_| JoinError::Manifest)?);
        view.update(|view| view.phase = Phase::Joining);

        let reader = self.store.reader().clone();
        let context = context(view.clone(), reader, self.network.clone(), self.metrics);
        let stop_serving = serve(context)?;

        let mismatches = watch_mismatches(view.clone(), self.network);
        let joiner = join::Joiner {
            network: self.network,
            files: self.store.reader().snapshots().clone(),
            manifest: self.manifest,
            view,
            checkpoint: self.checkpoint,
        };
        let joined = tokio::select! {
            joined = joiner.join_nearby(events, records) => joined?.ok_or_else(network_ended).map(Some),
            () = shutdown => Ok(None),
            () = mismatches => Err(network_ended()),
        };

        // The server holds a store reader and thus the directory lock, so it must stop before the
        // node continues or exits.
        stop_serving.await;

        let Some((fetched, connected)) = joined? else { return Ok(None) };
        let Some((loaded, parts)) = fetched else {
            // The node now returns from genesis, with milestones and the comparison of histories.
            let state = restart::recover(self.store, recovered, self.manifest)?;
            return Ok(Some(StartingPoint { state, connected }));
        };
        restart::begin_with(self.store, &loaded, &parts)?;
        Ok(Some(StartingPoint { state: loaded.state, connected }))
    }
}

/// Reports peers of other subnets and unreachable bootnodes, as the driver does later. Returns
/// when the network ends.
async fn watch_mismatches(view: View, network: &p2p::Handle) {
    while network.peers_changed().await {
        let in_contact = network.peers().iter().any(|peer| peer.subscribed);
        crate::status::condition::report_mismatches(&view, &network.mismatches(), in_contact);
        let failures = network.bootnode_failures();
        crate::status::condition::report_bootnodes(view.notices(), &failures, in_contact);
    }
}

fn network_ended() -> NodeError {
    NodeError::Ended { task: "network", reason: "it stopped while the node was joining".into() }
}

/// Returns the context of a node that can only report its state.
#[allow(unreachable_pub, reason = "the feature `fixture` exports it")]
pub fn context(
    view: View,
    reader: Reader,
    network: p2p::Handle,
    metrics: PrometheusHandle,
) -> Context {
    Context {
        view,
        library: SharedReader::new(reader),
        submit: Arc::new(StillJoining),
        tasks: Arc::new(StillJoining),
        network: Arc::new(network),
        worker: Arc::new(|| WorkerHealth::None),
        metrics,
        anchors: None,
        registry: None,
        // No token is set, because nothing can be changed before the node has a state.
        token: None,
        hosts: Vec::new(),
        submissions: None,
        packages: None,
        reports: None,
    }
}
