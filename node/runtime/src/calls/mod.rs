//! Users' calls: the node's side of the gateway, a miner's server for calls, and a validator's probes.

mod audit;
mod callers;
pub(crate) mod model_server;
mod outbound;
mod probes;
mod server;
mod server_health;
pub(crate) mod service;
pub mod serving;
pub mod task_client;
pub(crate) mod tasks;
mod tracks;
mod worker;

use std::sync::Arc;
use std::time::Duration;

use ganglion_base::files;
use ganglion_config::settings::{Conduct, Config};
use ganglion_gateway::{Dispatcher, Gateway, GatewaySettings, Timeouts};
use ganglion_openai::Server;
use ganglion_p2p::{self as p2p, idle_pause};
use ganglion_packs::ServerOptions;
use tokio::task::JoinHandle;

use self::model_server::ModelServer;
use self::outbound::Outbound;
use self::probes::Prober;
use self::server::CallServer;
use self::service::FactorFile;
use crate::network::task_server::Server as TaskServer;
use crate::node::NodeError;

/// Minimum interval between writes of the API keys' usage, and between writes of the service
/// factors.
const SAVE_EVERY: Duration = Duration::from_secs(2);
const TOKEN_CHARS_MIN: usize = 16;

/// The node's components for users' calls: the gateway, the miner's call server and the validator's
/// prober.
pub(crate) struct Calls {
    pub(crate) gateway: Gateway,
    pub(crate) dispatcher: Dispatcher,
    server: Arc<CallServer>,
    prober: Prober,
    factors: FactorFile,
    network: p2p::Handle,
}

pub(crate) fn unusable(setting: &'static str) -> impl Fn(String) -> NodeError {
    move |reason| NodeError::Setting { setting, reason }
}

fn audit_token(config: &Config) -> Result<Option<String>, String> {
    let Some(path) = &config.serving.audit_token_file else { return Ok(None) };
    let token = files::read_secret(path).map_err(|error| error.to_string())?;
    if token.len() < TOKEN_CHARS_MIN {
        return Err(format!(
            "the first line of {} must have at least {TOKEN_CHARS_MIN} characters",
            path.display()
        ));
    }
    Ok(Some(token))
}

/// Writes the service factors when they have changed.
async fn save_factors(file: FactorFile, workers: crate::rounds::workers::Workers) {
    loop {
        workers.service().changed.notified().await;
        let file = file.clone();
        let workers = workers.clone();
        let _ = tokio::task::spawn_blocking(move || file.save(workers.service())).await;
        tokio::time::sleep(SAVE_EVERY).await;
    }
}

impl Calls {
    pub(crate) fn new(
        config: &Config,
        node: &TaskServer,
        network: &p2p::Handle,
    ) -> Result<Self, NodeError> {
        let settings = &config.serving;
        let outbound = Arc::new(Outbound::new(network.clone(), node.view.clone()));
        let timeouts = Timeouts {
            call: settings.call_time_limit,
            queue: settings.gateway_queue_time,
            stall: settings.gateway_stall_timeout,
        };
        let dispatcher = Dispatcher::new(outbound.clone(), timeouts);

        let audit_token = audit_token(config).map_err(unusable("audit_token_file"))?;
        let audits =
            settings.audit_gateways.iter().map(|url| Server::new(url, audit_token.as_deref()));
        let audits = audits.collect::<Result<_, _>>().map_err(unusable("audit_gateways"))?;

        let cheap = match &settings.conduct {
            Conduct::TwoFaced { cheap_url, .. } => {
                Some(ServerOptions { url: cheap_url.clone(), ..ServerOptions::default() })
            }
            Conduct::Honest | Conduct::Closed => None,
        };
        let server = Arc::new(CallServer {
            node: node.clone(),
            outbound: Arc::clone(&outbound),
            pack: crate::rounds::workers::pack_of(&node.view.state().manifest().task),
            budget: ganglion_gateway::budget::Budget::default(),
            time_limit: settings.call_time_limit,
            conduct: settings.conduct.clone(),
            cheap: cheap.map(ModelServer::new).transpose().map_err(unusable("cheap_url"))?,
        });

        let prober = Prober {
            dispatcher: dispatcher.clone(),
            outbound,
            workers: node.workers.clone(),
            audits,
            hotkeys: std::sync::Mutex::default(),
            samples_calls: config.audit_calls(),
        };
        if !config.audit_calls() {
            dispatcher.disable_sampling();
        }

        let factors = FactorFile::new(&config.data_dir, &settings.audit_gateways);
        factors.restore(node.workers.service(), &node.view.state());

        let data_dir = config.data_dir.clone();
        let cors_origins = settings.cors_origins.clone();
        let gateway_settings = GatewaySettings { data_dir, cors_origins, audit_token };
        let gateway = Gateway::new(dispatcher.clone(), gateway_settings);
        Ok(Self { gateway, dispatcher, server, prober, factors, network: network.clone() })
    }

    /// Starts the background tasks.
    pub(crate) fn start(self) -> Vec<JoinHandle<()>> {
        let Self { gateway, server, prober, factors, network, .. } = self;
        let saving = async move {
            loop {
                idle_pause().await;
                if gateway.has_unsaved_usage() {
                    let gateway = gateway.clone();
                    let _ = tokio::task::spawn_blocking(move || gateway.save_usage()).await;
                }
            }
        };

        let prober = Arc::new(prober);
        let mut tasks = vec![
            tokio::spawn(saving),
            tokio::spawn(save_factors(factors, prober.workers.clone())),
            tokio::spawn(Arc::clone(&prober).audit()),
            tokio::spawn(prober.run()),
        ];

        for model in server.node.workers.model_server().into_iter().chain(&server.cheap) {
            tasks.push(tokio::spawn(Arc::clone(model).watch(Arc::clone(&server.outbound))));
        }

        let workers = server.node.workers.clone();
        let outbound = Arc::clone(&server.outbound);
        tasks.push(tokio::spawn(workers.clone().report_faults(server.node.view.clone())));
        if let Some(model) = workers.model_server().cloned() {
            let is_reference = server.pack.is_some_and(ganglion_packs::Pack::needs_reference);
            tasks.push(tokio::spawn(server_health::watch(model, workers, outbound, is_reference)));
        }

        tasks.extend(network.accept_calls().map(|calls| tokio::spawn(server.run(calls))));
        tasks
    }
}
