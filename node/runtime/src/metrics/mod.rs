//! The metrics of this process, recorded through the `metrics` facade. The [`table`] describes each
//! metric, and `docs/METRICS.md` is generated from it.
//!
//! Every name begins with `ganglion_`, units are base units, and counters end in `_total`. Keys and
//! peer ids are never labels: label values come from fixed sets, or are uids up to a limit.

mod condition;
mod disk;
mod driver;
mod http;
pub(crate) mod leaderboard;
mod marking;
mod node_status;
mod outcomes;
pub mod page;
mod payout;
pub(crate) mod prizes;
mod process;
pub mod table;
mod tally;
mod text;

use std::time::Duration;

use ganglion_p2p::Libp2pMetric;
use metrics::{Unit, counter, describe_counter, describe_gauge, describe_histogram, gauge};
use metrics_exporter_prometheus::{BuildError, Matcher, PrometheusBuilder, PrometheusHandle};

use self::table::Kind;
use self::text::Text;
use crate::driver::lag::stall_reason;
use crate::status::view::{Snapshot, View};

pub use disk::{suspended, watch_disk};
pub use driver::{DriverMetrics, UIDS_MAX_DEFAULT};
pub use http::{Answering, Task, task_ended};
pub use leaderboard::leaderboard_metrics;
pub use prizes::prize_metrics;
pub use tally::Tally;

const BUILD_INFO: &str = "ganglion_build_info";
const MESSAGES_LOST: &str = "ganglion_driver_mail_lost_total";

/// Default histogram buckets in seconds, ranging from a fast disk write to a very slow agreement.
const SECONDS: [f64; 14] =
    [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0];
/// Histogram buckets for phase durations, which scale with the epoch length of 2 s to one day.
const PHASE_BUCKETS: [f64; 12] =
    [0.01, 0.05, 0.1, 0.5, 1.0, 2.5, 5.0, 10.0, 60.0, 300.0, 1_200.0, 86_400.0];
/// Histogram buckets for HTTP requests, which mostly do short reads. They are few because each
/// route has its own histogram.
const HTTP_BUCKETS: [f64; 7] = [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10.0];
/// Interval for draining histograms, which otherwise buffer samples without bound.
const UPKEEP: Duration = Duration::from_secs(5);

/// Installs the global recorder, registers the help texts and initialises the counters.
///
/// # Errors
/// If a recorder is already installed.
pub fn install() -> Result<PrometheusHandle, BuildError> {
    let handle = builder()?.install_recorder()?;
    describe();
    // Start measuring uptime.
    process::started();
    begin();
    Ok(handle)
}

pub(crate) fn builder() -> Result<PrometheusBuilder, BuildError> {
    PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("_seconds".into()), &SECONDS)?
        .set_buckets_for_metric(Matcher::Full(driver::PHASE_SECONDS.into()), &PHASE_BUCKETS)?
        .set_buckets_for_metric(Matcher::Full(http::SECONDS.into()), &HTTP_BUCKETS)
}

/// Registers each metric's help text and unit.
fn describe() {
    for metric in table::all() {
        let name = metric.name;
        let meaning = metric.meaning;
        let unit = match metric.unit {
            table::Unit::Seconds | table::Unit::Time => Unit::Seconds,
            table::Unit::Bytes => Unit::Bytes,
            _ => Unit::Count,
        };
        match metric.kind {
            Kind::Counter => describe_counter!(name, unit, meaning),
            Kind::Gauge => describe_gauge!(name, unit, meaning),
            Kind::Histogram => describe_histogram!(name, unit, meaning),
        }
    }
}

/// Initialises the counters to 0. A series that first appears with its first event shows no
/// increase, so alerts would miss that event.
fn begin() {
    let commit = env!("GANGLION_COMMIT");
    gauge!(BUILD_INFO, "version" => env!("CARGO_PKG_VERSION"), "commit" => commit).set(1.0);
    counter!(MESSAGES_LOST).increment(0);
    disk::begin();
    http::begin();
    driver::begin();
    ganglion_p2p::begin();
    ganglion_gateway::metrics::begin();
    crate::telemetry::begin_metrics();
    ganglion_worker::begin_metrics();
    crate::rounds::report::begin_metrics();
    crate::anchors::begin_metrics();
    crate::registry_watcher::begin_metrics();
}

/// Renders all metrics in the Prometheus text format, including those sampled at scrape time: the
/// node's status and libp2p's own metrics.
pub fn scrape(
    handle: &PrometheusHandle,
    (now, ready): (&Snapshot, bool),
    libp2p_metrics: &[Libp2pMetric],
) -> String {
    node_status::record(now, ready);
    let mut text = Text::new(render(handle, libp2p_metrics));
    let result = now.result.as_deref().filter(|result| result.header.epoch == now.state.epoch());
    payout::write(&mut text, &now.state, result, &now.hotkey);
    payout::write_tracks(&mut text, &now.state, result);
    text.into_string()
}

/// Renders all metrics like [`scrape`], and adds those for notices, outcomes and the stake online.
pub fn scrape_view(
    handle: &PrometheusHandle,
    view: &View,
    ready: bool,
    libp2p_metrics: &[Libp2pMetric],
) -> String {
    let mut now = view.now();
    now.signing &= stall_reason(view).is_none();

    let mut text = Text::new(scrape(handle, (&now, ready), libp2p_metrics));
    condition::write(&mut text, view);
    outcomes::write(&mut text, view);
    text.into_string()
}

fn render(handle: &PrometheusHandle, libp2p_metrics: &[Libp2pMetric]) -> String {
    process::record();
    let mut text = Text::new(handle.render());
    process::write(&mut text);
    text.write_libp2p(libp2p_metrics, table::libp2p_metrics());
    text.into_string()
}

/// Periodically drains the histograms. Runs until it is aborted.
pub async fn upkeep(handle: PrometheusHandle) {
    let mut ticks = tokio::time::interval(UPKEEP);
    loop {
        ticks.tick().await;
        handle.run_upkeep();
    }
}

fn float(count: usize) -> f64 {
    u32::try_from(count).map_or(f64::MAX, f64::from)
}

/// Converts a value for a gauge. Rounding above 2^53 is acceptable there.
#[allow(clippy::cast_precision_loss, reason = "gauges are floats")]
fn float64(value: u64) -> f64 {
    value as f64
}

#[cfg(test)]
mod tests;
