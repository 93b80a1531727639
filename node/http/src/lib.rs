//! The HTTP server: reads snapshots and the store, and passes operations and tasks to the driver.
//!
//! It has no direct access to the participant. Start with [`Context`], which contains all the
//! server's dependencies. `v1` has one file per resource; `docs/API.md` is the reference.
//!
//! ```text
//! TCP ─► listener (256 connections, 75 s idle) ─► guard (access, body, permits, time)      ─► route
//!                                                                  view ── store ── driver ┘
//! ```
//! By default the server listens on loopback only. The host check and the required content type of
//! a `POST` reject cross-site browser requests. Routes that change node state require the
//! [`ApiToken`].

mod access;
mod committees;
mod download_limits;
mod drain;
mod error;
mod guard;
pub mod health;
mod listen;
mod long_json;
mod privacy;
mod rendering;
mod server;
mod slots;
mod submitted_ops;
mod token;
pub mod v1;

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::get;
use ganglion_api::Reported;
use ganglion_config::settings::Explorer;
use ganglion_runtime::history::sources::{Fetcher, Sources};
use ganglion_runtime::leaderboard::Reports;
use ganglion_runtime::metrics::{leaderboard_metrics, prize_metrics};
use ganglion_runtime::status::view::Snapshot;
use ganglion_storage::Reader;

use self::download_limits::DownloadLimits;
use self::rendering::SharedRenderer;

pub use axum::Router;
pub use error::ApiError;
pub use ganglion_runtime::{Context, WorkerHealth};
pub use listen::bind;
pub use server::{Server, router};

/// Maximum size of a request body.
pub const BODY_BYTES_MAX: usize = 256 << 10;
/// Minimum interval between metrics renderings. Each takes about 8 ms of CPU time, and the route is
/// unauthenticated.
const SCRAPE_PAUSE: Duration = Duration::from_millis(500);
/// State shared by all handlers.
#[derive(Debug)]
pub(crate) struct App {
    context: Context,
    submitted_ops: submitted_ops::SubmittedOps,
    replayed: v1::outcomes::Replayed,
    unsettled: ganglion_runtime::earnings::unsettled::UnsettledCache,
    /// Allows one re-execution of epochs at a time, since each needs a core and memory for a ledger
    /// state.
    audit_permit: Arc<tokio::sync::Semaphore>,
    /// The same for visitors, who must not block the operator.
    public_permit: Arc<tokio::sync::Semaphore>,
    /// Held while a posted weight vector is stored.
    weights_lock: tokio::sync::Mutex<()>,
    metrics_renderer: SharedRenderer,
    events: v1::events::Events,
    downloads: Arc<DownloadLimits>,
    genesis: std::sync::OnceLock<Option<committees::Genesis>>,
}

impl App {
    fn new(context: Context, explorer: &Explorer) -> Arc<Self> {
        Arc::new(Self {
            context,
            submitted_ops: submitted_ops::SubmittedOps::default(),
            replayed: v1::outcomes::Replayed::default(),
            unsettled: ganglion_runtime::earnings::unsettled::UnsettledCache::default(),
            audit_permit: Arc::new(tokio::sync::Semaphore::new(1)),
            public_permit: Arc::new(tokio::sync::Semaphore::new(1)),
            weights_lock: tokio::sync::Mutex::default(),
            metrics_renderer: SharedRenderer::new(SCRAPE_PAUSE),
            events: v1::events::Events::new(),
            downloads: DownloadLimits::new(explorer),
            genesis: std::sync::OnceLock::new(),
        })
    }

    fn now(&self) -> Snapshot {
        self.context.view.now()
    }

    /// Creates a 404 error for something missing from the ledger, with a caveat if this node is
    /// behind.
    fn absent(&self, what: &str) -> ApiError {
        let view = &self.context.view;
        let caveat = if view.condition().current { "" } else { ", but this node is not current" };
        let epoch = view.state().epoch();
        ApiError::not_found(format!("{what} as of epoch {epoch}{caveat}"))
    }

    async fn reported(&self) -> Arc<Reported> {
        match &self.context.reports {
            Some(reports) => reports.medians().await,
            None => Arc::default(),
        }
    }

    /// Returns a reader for the store, or a 503 error while it is being reopened.
    fn reader(&self) -> Result<Reader, ApiError> {
        let closed = || ApiError::busy("the store is being reopened; try again in a moment");
        self.context.library.reader().ok_or_else(closed)
    }

    fn sources<'a>(&self, reader: &'a Reader) -> Sources<'a> {
        let network = self.context.network.handle();
        Sources {
            reader,
            fetcher: network.map(|network| Fetcher::new(network, &self.context.view.state())),
        }
    }

    /// Runs `read`, which may access the disk, on a blocking thread.
    async fn read<T: Send + 'static>(
        self: &Arc<Self>,
        read: impl FnOnce(&Self) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let app = Arc::clone(self);
        let task = tokio::task::spawn_blocking(move || read(&app));
        task.await.map_err(|error| ApiError::internal(&error))?
    }

    /// Like [`Self::read`], for work that may re-execute many epochs. Fails with 503 while another
    /// such job runs.
    async fn audit<T: Send + 'static>(
        self: &Arc<Self>,
        audit: impl FnOnce(&Self) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        self.audit_for(access::Access::Full, audit).await
    }

    fn permit_for(&self, access: access::Access) -> Arc<tokio::sync::Semaphore> {
        Arc::clone(if access.is_public() { &self.public_permit } else { &self.audit_permit })
    }

    /// Like [`Self::audit`], for a route that visitors may use.
    async fn audit_for<T: Send + 'static>(
        self: &Arc<Self>,
        access: access::Access,
        audit: impl FnOnce(&Self) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let permit = self.permit_for(access).try_acquire_owned();
        let permit =
            permit.map_err(|_| ApiError::busy("another audit is in progress; try again"))?;
        self.read(move |app| {
            let _permit = permit;
            audit(app)
        })
        .await
    }
}

type Shared = State<Arc<App>>;

/// Returns the built-in routes and `extra`, without a guard.
fn routes(app: &Arc<App>, extra: Router) -> Router {
    Router::new()
        .route("/healthz", get(health::live))
        .route("/readyz", get(health::ready))
        .route("/metrics", get(metrics))
        .merge(ganglion_explorer::router())
        .nest("/v1", v1::router(app))
        .fallback(unknown_route)
        .method_not_allowed_fallback(wrong_method)
        .with_state(Arc::clone(app))
        .merge(extra)
}

/// Returns the routes of the metrics listener. They read no body and change nothing, so they need
/// no guard.
fn monitoring_routes(app: &Arc<App>) -> Router {
    Router::new()
        .route("/healthz", get(health::live))
        .route("/readyz", get(health::ready_in_public))
        .route("/metrics", get(metrics))
        .fallback(async || {
            ApiError::not_found("this port serves only /metrics, /healthz and /readyz")
        })
        .method_not_allowed_fallback(wrong_method)
        .with_state(Arc::clone(app))
}

/// All metrics of the process.
#[utoipa::path(
    get, path = "/metrics", operation_id = "metrics", tag = "health",
    responses((status = 200, description = "The Prometheus text format.", body = String, content_type = "text/plain"))
)]
async fn metrics(State(app): Shared) -> impl IntoResponse {
    let kind = "text/plain; version=0.0.4; charset=utf-8";
    let scrape = || {
        let view = &app.context.view;
        let ready = health::is_ready(&app);
        let connectivity =
            ganglion_runtime::status::connectivity::connectivity(view, &*app.context.network);
        ganglion_runtime::status::connectivity::record_connectivity(&connectivity);
        let network = app.context.network.metrics();
        let reported = app.context.reports.as_ref().and_then(Reports::last_medians);
        let quality = reported.map(|reported| leaderboard_metrics(&view.state(), &reported));
        ganglion_runtime::metrics::scrape_view(&app.context.metrics, view, ready, &network)
            + &quality.unwrap_or_default()
            + &view.refereed().as_ref().map_or_default(prize_metrics)
    };
    ([(header::CONTENT_TYPE, kind)], app.metrics_renderer.get(scrape).await)
}

async fn unknown_route(uri: axum::extract::OriginalUri) -> ApiError {
    let hint = ganglion_gateway::Gateway::base_url_hint(uri.path());
    ApiError::not_found(hint.unwrap_or("there is no such route; docs/API.md lists them"))
}

async fn wrong_method() -> ApiError {
    ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "method not allowed for this route")
}

/// Returns the milliseconds until `moment`, or 0 if it has passed.
fn until_ms(moment: Option<Instant>) -> u64 {
    let left = moment.map(|moment| moment.saturating_duration_since(Instant::now()));
    u64::try_from(left.unwrap_or_default().as_millis()).unwrap_or(u64::MAX)
}
