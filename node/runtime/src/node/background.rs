//! Creates and starts the background tasks, on which the subnet's progress does not depend.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use futures::future::{OptionFuture, join, select};
use ganglion_config::keys::KeyPair;
use ganglion_config::settings::Config;
use ganglion_p2p as p2p;
use ganglion_types::{Hotkey, Manifest, SubnetId};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::Context;
use crate::anchors::{self, Anchors, Exchange, limit_publishers};
use crate::competition::submissions::Submissions;
use crate::driver::Driver;
use crate::driver::bridge::Server;
use crate::history::returning::Returning;
use crate::history::shared_reader::SharedReader;
use crate::history::upkeep::{Retention, Upkeep};
use crate::leaderboard::Reports;
use crate::package::Packages;
use crate::prizes::task::Prizes;
use crate::registry_watcher::{self, RegistryWatcher};
use crate::status::outcomes::file::store_outcomes;
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::node::parts";

/// The background tasks that the settings and the subnet call for, not yet started.
pub(super) struct BackgroundTasks {
    anchoring: Option<anchors::Task>,
    witness_exchange: Option<Exchange>,
    registry_watcher: Option<RegistryWatcher>,
    submissions: Option<Submissions>,
    packages: Option<Packages>,
    reports: Option<Reports>,
    prizes: Prizes,
    returning: Returning,
    upkeep: Upkeep,
    data_dir: PathBuf,
    reader: SharedReader,
    driver: Driver,
    bootnodes: BTreeSet<Hotkey>,
    view: View,
    network: p2p::Handle,
}

impl BackgroundTasks {
    /// Creates the tasks, and gives the peer request server and the HTTP context access to them.
    pub(super) fn new(
        config: &Config,
        retention: Retention,
        hotkey: &KeyPair,
        network: &p2p::Handle,
        driver: &Driver,
        server: &mut Server,
        context: &mut Context,
    ) -> Self {
        let (anchors, anchoring) = open_anchors(config, hotkey, server.subnet, context).unzip();
        if let Some(anchors) = &anchors {
            anchors.keep_entries(retention.history_epochs);
        }
        let witness_logs = anchors.as_ref().and_then(Anchors::witness_logs).cloned();
        let witness_exchange =
            witness_logs.map(|logs| Exchange::new(network.clone(), context.view.clone(), logs));
        server.anchors.clone_from(&anchors);
        context.anchors = anchors;

        let state = context.view.state();
        let registry_watcher = open_registry_watcher(config, state.manifest(), hotkey, context);
        context.registry = registry_watcher.as_ref().map(RegistryWatcher::seen);

        Self {
            anchoring,
            witness_exchange,
            registry_watcher,
            submissions: server.workers.submissions().cloned(),
            packages: server.workers.packages().cloned(),
            reports: server.workers.reports().cloned(),
            prizes: Prizes {
                home: ganglion_config::home::Home::new(Some(config.home().into())),
                data_dir: config.data_dir.clone(),
                view: context.view.clone(),
                reader: context.library.clone(),
                network: network.clone(),
                submit: Arc::clone(&context.submit),
                hotkey: hotkey.clone(),
            },
            returning: Returning::new(config, retention, context, network, driver),
            upkeep: Upkeep::new(config, retention, context, network),
            data_dir: config.data_dir.clone(),
            reader: context.library.clone(),
            driver: driver.clone(),
            bootnodes: config.bootnode_hotkeys(),
            view: context.view.clone(),
            network: network.clone(),
        }
    }

    /// Starts the tasks. `must_restart` receives the reason if the node has to start again.
    pub(super) fn start(self, must_restart: oneshot::Sender<String>) -> Vec<JoinHandle<()>> {
        let anchoring = self.anchoring.map(|task| {
            let exchange = OptionFuture::from(self.witness_exchange.map(Exchange::run));
            spawn_on_own_thread(Box::pin(join(task.run(), exchange)))
        });
        let handles = [
            self.registry_watcher.map(|task| tokio::spawn(task.run())),
            self.reports.map(|task| tokio::spawn(task.follow_ledger(self.packages.clone()))),
            self.packages.map(|task| tokio::spawn(task.follow_ledger())),
            self.submissions.map(|task| tokio::spawn(task.follow_ledger())),
            Some(tokio::spawn(self.returning.run(must_restart))),
            Some(tokio::spawn(self.upkeep.run())),
            Some(tokio::spawn(self.prizes.run())),
            Some(tokio::spawn(store_outcomes(self.view.clone()))),
            Some(tokio::spawn(super::resuming::watch(self.view.clone(), self.reader, self.driver))),
            Some(tokio::spawn(super::empty_start::await_proof(self.data_dir, self.view.clone()))),
            Some(tokio::spawn(watch_bootnodes(
                self.view.clone(),
                self.network.clone(),
                self.bootnodes.clone(),
            ))),
            Some(tokio::spawn(crate::network::successor::watch(
                self.view,
                self.network,
                self.bootnodes,
            ))),
        ];
        handles.into_iter().flatten().chain(anchoring.into_iter().flatten()).collect()
    }
}

/// Runs a task that often calls `block_in_place`. Aborting the first handle stops it, and the second
/// resolves once it has stopped.
///
/// On a worker of the runtime, each such call moves that worker to another thread. glibc keeps a
/// heap for each thread, so about ten heaps would slowly grow to the peak that one needs.
fn spawn_on_own_thread(task: impl Future + Send + 'static) -> [JoinHandle<()>; 2] {
    let (mut running, aborted) = oneshot::channel::<()>();
    let thread = tokio::task::spawn_blocking(move || {
        tokio::runtime::Handle::current().block_on(select(aborted, std::pin::pin!(task)));
    });
    [tokio::spawn(async move { running.closed().await }), thread]
}

/// Maintains the notice `bootnode_unreachable`. Once the node has peers, only failures of the
/// bootnodes in `chosen` are reported.
async fn watch_bootnodes(view: View, network: p2p::Handle, chosen: BTreeSet<Hotkey>) {
    while network.peers_changed().await {
        let mut failures = network.bootnode_failures();
        let has_peers = !failures.is_empty() && network.peers().iter().any(|peer| peer.subscribed);
        failures.retain(|failure| !has_peers || chosen.contains(&failure.hotkey));
        crate::status::condition::report_bootnodes(view.notices(), &failures, has_peers);
    }
}

/// Creates the task that anchors certified epochs, if one is configured. On failure, logs the error
/// and lets the node run without anchoring.
fn open_anchors(
    config: &Config,
    hotkey: &KeyPair,
    subnet: SubnetId,
    context: &Context,
) -> Option<(Anchors, anchors::Task)> {
    let settings = (&config.anchor, &config.anchor_fees);
    let ledger = (subnet, context.library.clone(), context.view.clone());
    let started = anchors::start(settings, &config.data_dir, hotkey, ledger);
    let (anchors, mut task) = started.unwrap_or_else(|error| {
        tracing::error!(target: LOG, %error, "anchoring is disabled; the node continues without it");
        None
    })?;

    limit_publishers(&mut task, config.anchor_publishers());
    Some((anchors, task))
}

/// Creates the task that reports an external chain's registrations to the subnet. Returns `None` if
/// the subnet has no external registry, `registry_rpc` is not set, or the registry cannot be
/// opened.
fn open_registry_watcher(
    config: &Config,
    manifest: &Manifest,
    hotkey: &KeyPair,
    context: &Context,
) -> Option<RegistryWatcher> {
    let source = manifest.registry.as_ref()?;
    let Some(rpc) = &config.registry_rpc else {
        tracing::info!(
            target: LOG, "registry_rpc is not set: this node relies on other members' observations of the registry"
        );
        return None;
    };
    match registry_watcher::open(source, rpc) {
        Ok(source) => {
            let view = context.view.clone();
            let submit = Arc::clone(&context.submit);
            Some(RegistryWatcher::new(source, view, submit, hotkey.clone()))
        }
        Err(error) => {
            tracing::error!(target: LOG, %error, "cannot open the registry; the node continues without reading it");
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use std::thread;

    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn a_task_on_its_own_thread_blocks_without_moving_the_worker_and_can_be_aborted() {
        let worker = || tokio::spawn(async { thread::current().id() });
        let before = worker().await.unwrap();

        let (report, mut reports) = tokio::sync::mpsc::channel(1);
        let [control, ended] = spawn_on_own_thread(async move {
            let runtime = tokio::runtime::Handle::current();
            let during = tokio::task::block_in_place(|| runtime.block_on(worker()));
            report.send(during.unwrap()).await.unwrap();
            std::future::pending::<()>().await;
        });
        assert_eq!(reports.recv().await, Some(before));

        control.abort();
        ended.await.unwrap();
        assert!(reports.is_closed(), "the task was dropped");
    }
}
