//! Runs a node: its runtime, and the HTTP server above it.

mod listeners;

use std::io;

use ganglion_api::ApiToken;
use ganglion_http as http;
use ganglion_runtime::node::Opened;
use ganglion_runtime::{context, metrics};
use tokio::sync::oneshot;

use self::listeners::{Listeners, Serving};

pub use ganglion_runtime::node::{NodeError, Resumed, Start, resume};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::node";

/// Runs a node until `shutdown` completes.
///
/// # Errors
/// Returns the error that prevented the node from starting or forced it to stop. A node whose
/// history contradicts its checkpoint stops with [`NodeError::Ended`], and drops that history at its
/// next start.
///
/// # Examples
/// ```
/// use ganglion::node::{self, NodeError, Start};
///
/// /// Runs a node until Ctrl-C or SIGTERM.
/// async fn serve(start: Start) -> Result<(), NodeError> {
///     node::run(start, node::asked_to_stop(false)).await
/// }
/// ```
pub async fn run(start: Start, shutdown: impl Future<Output = ()> + Send) -> Result<(), NodeError> {
    run_with(start, |_| http::Router::new(), shutdown).await
}

/// Like [`run`], and also serves the HTTP routes that `routes` builds once the node is assembled.
///
/// # Errors
/// Returns the error that prevented the node from starting or forced it to stop.
pub async fn run_with(
    start: Start,
    routes: impl FnOnce(&context::Context) -> http::Router + Send,
    shutdown: impl Future<Output = ()> + Send,
) -> Result<(), NodeError> {
    let exporter = metrics::install()
        .map_err(|error| NodeError::Ended { task: "metrics", reason: error.to_string() })?;
    let disk = tokio::spawn(metrics::watch_disk(start.config.data_dir.clone()));
    let mut shutdown = std::pin::pin!(shutdown);
    let hotkey = start.hotkey.hotkey();
    let subnet = start.manifest.subnet_id();

    let mut opened = Box::pin(Opened::new(start, exporter.clone())).await?;
    let listeners = Listeners::open(opened.config())?;
    let token = ApiToken::of(&opened.config().data_dir)?;
    let serve = |context| listeners.serve(context, http::Router::new(), None).map(Serving::stop);
    let Some(point) = Box::pin(opened.load(serve, shutdown.as_mut())).await? else { return Ok(()) };
    let node = opened.assemble(point, token)?;
    tracing::info!(target: LOG, api = %listeners.api_address, %hotkey, %subnet, "running");

    let routes = routes(&node.context);
    let context = node.context.clone();
    let gateway = node.gateway();
    let mut running = node.start()?;
    let mut serving = listeners.serve(context, routes, Some(gateway))?;
    // The ports must close when this server stops.
    drop(listeners);
    let upkeep = tokio::spawn(metrics::upkeep(exporter));
    let outcome = running.wait(&mut serving.task, shutdown).await;

    tracing::info!(target: LOG, "stopping");
    upkeep.abort();
    disk.abort();
    drop(serving);
    running.shut_down().await;
    outcome
}

/// Resolves when standard input ends.
pub async fn stdin_ended() {
    let (ended, wait) = oneshot::channel();
    std::thread::spawn(move || {
        // Only the end of the input matters.
        let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
        let _ = ended.send(());
    });
    let _ = wait.await;
}

/// Resolves on Ctrl-C or SIGTERM and, if `with_stdin`, at the end of standard input. For programs that
/// embed a node; they keep control of all other signals.
pub async fn asked_to_stop(with_stdin: bool) {
    use tokio::signal::unix::{SignalKind, signal};
    let terminated = async {
        match signal(SignalKind::terminate()) {
            Ok(mut signal) => {
                signal.recv().await;
            }
            Err(_) => std::future::pending().await,
        }
    };
    tokio::select! {
        _ = tokio::signal::ctrl_c() => {}
        () = terminated => {}
        () = stdin_ended(), if with_stdin => {}
    }
}
