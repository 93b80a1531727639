//! The setting for a listener that serves only metrics and health.

use std::net::SocketAddr;

use super::Config;
use super::table::{Setting, setting};

pub(super) const METRICS: Setting = setting!(
    "metrics",
    "GANGLION_METRICS",
    false,
    "address:port",
    "an address of this machine",
    "",
    "Address of a second listener that serves only /metrics, /healthz and /readyz, under any host \
     name. Open this port to Prometheus instead of the API's; the files in deploy/ use 9780."
);

impl Config {
    /// Returns the setting `metrics`.
    #[must_use]
    pub const fn metrics_address(&self) -> Option<SocketAddr> {
        self.metrics
    }
}
