//! Settings for publishing the explorer.

use std::net::SocketAddr;

use ganglion_base::units::parse_size;

use super::declarations::{DOWNLOAD_RATE, EXPLORER, EXPLORER_HOSTS, EXPLORER_PLAYGROUND};
use super::resolve::Resolver;
use super::serving::{address, host};

/// The lowest `download_rate`. Below it, the pauses within a download could reach a proxy's timeout.
const DOWNLOAD_RATE_MIN: u64 = 1 << 20;

/// How the explorer is published.
#[derive(Clone, Debug)]
pub struct Explorer {
    /// The setting `explorer`.
    pub listen: Option<SocketAddr>,
    /// The setting `explorer_hosts`.
    pub hosts: Vec<String>,
    /// The setting `explorer_playground`.
    pub playground: bool,
    /// The setting `download_rate`, in bytes per second.
    pub download_rate: u64,
}

impl Default for Explorer {
    fn default() -> Self {
        Self { listen: None, hosts: Vec::new(), playground: false, download_rate: 8 << 20 }
    }
}

impl Resolver<'_> {
    pub(super) fn explorer(&mut self) -> Explorer {
        let boolean = |text: &str| text.parse().map_err(|_| "must be true or false".to_owned());
        Explorer {
            listen: self.single(&EXPLORER, address),
            hosts: self.list(&EXPLORER_HOSTS, 0, 32, host),
            playground: self.single(&EXPLORER_PLAYGROUND, boolean).unwrap_or_default(),
            download_rate: self.single(&DOWNLOAD_RATE, download_rate).unwrap_or_default(),
        }
    }
}

fn download_rate(text: &str) -> Result<u64, String> {
    match parse_size(text).map_err(|error| error.to_string())? {
        1..DOWNLOAD_RATE_MIN => Err(format!("must be {}", DOWNLOAD_RATE.field.bounds)),
        rate => Ok(rate),
    }
}
