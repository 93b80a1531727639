//! Runs the listeners of the API, the gateway, the published explorer and the metrics.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::Request;
use futures::FutureExt as _;
use ganglion_config::settings::Explorer;
use ganglion_gateway::Gateway;
use ganglion_runtime::Context;
use tokio::net::TcpListener;

use crate::access::Hosts;
use crate::guard::{self, Guard};
use crate::{App, listen, monitoring_routes, routes, v1};

/// Maximum number of active connections, excluding miner calls, event streams and downloads.
const CONNECTIONS_MAX: usize = 256;
/// Idle time after which a connection is closed.
const IDLE_TIMEOUT: Duration = Duration::from_secs(75);
/// Time for requests in flight to finish after shutdown begins.
const SHUTDOWN_GRACE: Duration = Duration::from_secs(2);

/// A builder for the HTTP server and its optional listeners.
///
/// # Examples
///
/// ```no_run
/// use axum::routing::get;
/// use ganglion_http::{Context, Router, Server, bind};
///
/// async fn run(context: Context) -> std::io::Result<()> {
///     let listener = bind(([127, 0, 0, 1], 7880).into())?;
///     let routes = Router::new().route("/hello", get(|| async { "hello" }));
///     Server::new(context).with_routes(routes).serve(listener, std::future::pending()).await
/// }
/// ```
#[derive(Debug)]
pub struct Server {
    context: Context,
    extra: Router,
    gateway: Option<Gateway>,
    gateway_listener: Option<TcpListener>,
    gateway_hosts: Vec<String>,
    explorer: Explorer,
    explorer_listener: Option<TcpListener>,
    metrics_listener: Option<TcpListener>,
}

impl Server {
    /// Creates a server for the API and the explorer.
    #[must_use]
    pub fn new(context: Context) -> Self {
        Self {
            context,
            extra: Router::new(),
            gateway: None,
            gateway_listener: None,
            gateway_hosts: Vec::new(),
            explorer: Explorer::default(),
            explorer_listener: None,
            metrics_listener: None,
        }
    }

    /// Adds routes. They pass the same host check and limits as the built-in ones, and are never
    /// part of the published explorer.
    #[must_use]
    pub fn with_routes(self, extra: Router) -> Self {
        Self { extra, ..self }
    }

    /// Adds the OpenAI routes, which have limits of their own. `listener` serves only those.
    #[must_use]
    pub fn with_gateway(self, gateway: Gateway, listener: Option<TcpListener>) -> Self {
        Self { gateway: Some(gateway), gateway_listener: listener, ..self }
    }

    /// Adds host names that reach only the gateway's routes, on its listener and on the API's.
    #[must_use]
    pub fn with_gateway_hosts(self, gateway_hosts: Vec<String>) -> Self {
        Self { gateway_hosts, ..self }
    }

    /// Publishes the explorer. `listener` serves only the explorer and its routes, with limits of
    /// its own, so that visitors cannot crowd out the operator.
    #[must_use]
    pub fn with_explorer(self, explorer: Explorer, listener: Option<TcpListener>) -> Self {
        Self { explorer, explorer_listener: listener, ..self }
    }

    /// Adds a listener for metrics and health alone.
    #[must_use]
    pub fn with_metrics(self, metrics_listener: Option<TcpListener>) -> Self {
        Self { metrics_listener, ..self }
    }

    /// Serves until `shutdown` completes, then gives requests in flight two seconds to finish.
    ///
    /// # Errors
    /// If a listener fails.
    ///
    /// # Panics
    /// If an extra route collides with a built-in one.
    pub async fn serve(
        self,
        listener: TcpListener,
        shutdown: impl Future<Output = ()> + Send + 'static,
    ) -> io::Result<()> {
        let hosts =
            Hosts::new(&self.context.hosts, &self.explorer).with_gateway(&self.gateway_hosts);
        let gateway_hosts =
            Hosts::new(&self.context.hosts, &Explorer::default()).with_gateway(&self.gateway_hosts);

        let app = App::new(self.context, &self.explorer);
        let mut sites = vec![(listener, guarded(&app, self.extra, hosts, self.gateway.clone()))];
        if let Some(listener) = self.explorer_listener {
            let hosts = Hosts::public(&self.explorer);
            sites.push((listener, guarded(&app, Router::new(), hosts, self.gateway.clone())));
        }
        if let (Some(listener), Some(gateway)) = (self.gateway_listener, self.gateway) {
            sites.push((listener, gateway_only(gateway, gateway_hosts)));
        }
        sites.extend(self.metrics_listener.map(|listener| (listener, monitoring_routes(&app))));

        let shutdown = shutdown.shared();
        let served =
            sites.into_iter().map(|(socket, router)| run(socket, router, shutdown.clone()));
        let events = async {
            shutdown.clone().await;
            app.events.close();
            app.downloads.close();
            Ok(())
        };
        tokio::try_join!(futures::future::try_join_all(served), events).map(drop)
    }
}

/// Returns the server's routes behind its request guard, without a listener.
pub fn router(context: Context) -> Router {
    let explorer = Explorer::default();
    let hosts = Hosts::new(&context.hosts, &explorer);
    guarded(&App::new(context, &explorer), Router::new(), hosts, None)
}

fn guarded(app: &Arc<App>, extra: Router, hosts: Hosts, gateway: Option<Gateway>) -> Router {
    let task_body_bytes = v1::tasks::body_bytes(&app.context.view.state());
    let guard = Arc::new(Guard::new(hosts, task_body_bytes, gateway));
    routes(app, extra).layer(axum::middleware::from_fn_with_state(guard, guard::check))
}

fn gateway_only(gateway: Gateway, hosts: Hosts) -> Router {
    let shared = Arc::new((gateway, hosts));
    Router::new().fallback(async move |request: Request| {
        let (gateway, hosts) = &*shared;
        let host_is_allowed = hosts.check(request.uri(), request.headers()).is_ok();
        guard::to_gateway(gateway, host_is_allowed, request).await
    })
}

async fn run(
    listener: TcpListener,
    router: Router,
    shutdown: impl Future<Output = ()> + Clone + Send + 'static,
) -> io::Result<()> {
    let router = router.layer(axum::middleware::map_request(crate::drain::on_drop));
    let router = router.into_make_service_with_connect_info::<listen::Connection>();
    let listener = listen::BoundedListener::new(
        listener,
        (CONNECTIONS_MAX, listen::callers_max()),
        IDLE_TIMEOUT,
    );
    let serving = axum::serve(listener, router).with_graceful_shutdown(shutdown.clone());
    tokio::select! {
        served = serving.into_future() => served,
        () = shutdown.then(|()| tokio::time::sleep(SHUTDOWN_GRACE)) => Ok(()),
    }
}
