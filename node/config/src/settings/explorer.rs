//! Settings for publishing the explorer.

use std::net::SocketAddr;

use ganglion_base::units::parse_size;

use super::resolve::Resolver;
use super::serving::{address, host};
use super::table::{Setting, setting};

pub(super) const EXPLORER: Setting = setting!(
    "explorer",
    "GANGLION_EXPLORER",
    false,
    "address:port",
    "an address of this machine",
    "",
    "Address of a second listener that serves only the explorer and the read-only routes it needs. \
     Point a reverse proxy here. The API port serves the explorer in any case."
);
pub(super) const EXPLORER_HOSTS: Setting = setting!(
    "explorer_hosts",
    "GANGLION_EXPLORER_HOSTS",
    true,
    "host names",
    "0 to 32 names without a port",
    "[]",
    "Host names under which the explorer is published. On the API port too, these names get only the \
     explorer and its read-only routes."
);
pub(super) const EXPLORER_PLAYGROUND: Setting = setting!(
    "explorer_playground",
    "GANGLION_EXPLORER_PLAYGROUND",
    false,
    "word",
    "true or false",
    "\"false\"",
    "Whether visitors of the published explorer may send tasks and chat requests to miners, as this \
     node. API keys and their limits apply to both."
);
pub(super) const DOWNLOAD_RATE: Setting = setting!(
    "download_rate",
    "GANGLION_DOWNLOAD_RATE",
    false,
    "size",
    "0, or at least 1MiB",
    "\"8MiB\"",
    "Bytes per second that all of the explorer's downloads share. Keep it well below this machine's \
     upload bandwidth, which the node also needs for tasks and answers. 0 turns the downloads off."
);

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
