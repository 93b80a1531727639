//! Opens the node's HTTP sockets.

use std::io;
use std::net::{SocketAddr, TcpListener};
use std::path::Path;

use ganglion_api::reachable;
use ganglion_config::settings::{Config, Explorer};
use ganglion_gateway::Gateway;
use ganglion_http as http;
use ganglion_runtime::context;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use super::{LOG, NodeError};

/// The node's listening HTTP sockets. They stay open when the server used for joining is replaced
/// by the main one, so that no client is refused.
pub(super) struct Listeners {
    api: TcpListener,
    pub(super) api_address: SocketAddr,
    gateway: Option<TcpListener>,
    explorer: Option<TcpListener>,
    metrics: Option<TcpListener>,
    api_hosts: Vec<String>,
    gateway_hosts: Vec<String>,
    publishing: Explorer,
}

/// A running HTTP server. Dropping it stops the server.
pub(super) struct Serving {
    pub(super) task: JoinHandle<io::Result<()>>,
    stop: oneshot::Sender<()>,
}

impl Serving {
    /// Stops the server, and waits until it has ended.
    pub(super) async fn stop(self) {
        drop(self.stop);
        let _ = self.task.await;
    }
}

fn bind(address: SocketAddr) -> io::Result<(TcpListener, SocketAddr)> {
    let socket = http::bind(address)?.into_std()?;
    let bound = socket.local_addr()?;
    Ok((socket, bound))
}

fn bind_optional(
    setting: &'static str,
    address: Option<SocketAddr>,
    message: &str,
) -> Result<Option<TcpListener>, NodeError> {
    let Some(address) = address else { return Ok(None) };
    let (socket, address) = bind(address).map_err(|error| NodeError::Setting {
        setting,
        reason: format!("cannot listen on {address}: {error}"),
    })?;
    tracing::info!(target: LOG, %address, "{message}");
    Ok(Some(socket))
}

fn announce(dir: &Path, api: SocketAddr) {
    if let Err(error) = ganglion_api::announce(dir, api) {
        tracing::warn!(target: LOG, %error, "commands will not be able to find the API through the data directory");
    }
    tracing::info!(target: LOG, url = %format_args!("http://{}/", reachable(api)), "serving the explorer");
}

impl Listeners {
    pub(super) fn open(config: &Config) -> Result<Self, NodeError> {
        let address = config.api;
        let serving = &config.serving;
        let (api, api_address) =
            bind(address).map_err(|source| NodeError::Api { address, source })?;
        let gateway = bind_optional("gateway", serving.gateway, "serving the OpenAI routes")?;
        let explorer =
            bind_optional("explorer", serving.explorer.listen, "publishing the explorer")?;
        let metrics = bind_optional("metrics", config.values.metrics, "serving metrics")?;
        announce(&config.data_dir, api_address);

        Ok(Self {
            api,
            api_address,
            gateway,
            explorer,
            metrics,
            api_hosts: serving.api_hosts.clone(),
            gateway_hosts: config.gateway_hosts().to_vec(),
            publishing: serving.explorer.clone(),
        })
    }

    /// Starts a server on these sockets. Without a `gateway`, connections to its socket wait for a
    /// later server.
    pub(super) fn serve(
        &self,
        mut context: context::Context,
        routes: http::Router,
        gateway: Option<Gateway>,
    ) -> Result<Serving, NodeError> {
        context.hosts.clone_from(&self.api_hosts);
        let explorer = self.explorer.as_ref().map(share).transpose()?;
        let mut server = http::Server::new(context)
            .with_routes(routes)
            .with_metrics(self.metrics.as_ref().map(share).transpose()?)
            .with_gateway_hosts(self.gateway_hosts.clone())
            .with_explorer(self.publishing.clone(), explorer);

        if let Some(gateway) = gateway {
            server = server.with_gateway(gateway, self.gateway.as_ref().map(share).transpose()?);
        }
        let (stop, stopped) = oneshot::channel();
        let shutdown = async {
            let _ = stopped.await;
        };
        Ok(Serving { task: tokio::spawn(server.serve(share(&self.api)?, shutdown)), stop })
    }
}

/// Duplicates `socket` for the async runtime.
fn share(socket: &TcpListener) -> Result<tokio::net::TcpListener, NodeError> {
    let shared = socket.try_clone().and_then(tokio::net::TcpListener::from_std);
    shared.map_err(|source| NodeError::System { what: "cannot serve HTTP", source })
}
