//! Settings for publishing the explorer.

use std::net::SocketAddr;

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

/// How the explorer is published.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Explorer {
    /// The setting `explorer`.
    pub listen: Option<SocketAddr>,
    /// The setting `explorer_hosts`.
    pub hosts: Vec<String>,
    /// The setting `explorer_playground`.
    pub playground: bool,
}

impl Resolver<'_> {
    pub(super) fn explorer(&mut self) -> Explorer {
        let boolean = |text: &str| text.parse().map_err(|_| "must be true or false".to_owned());
        Explorer {
            listen: self.single(&EXPLORER, address),
            hosts: self.list(&EXPLORER_HOSTS, 0, 32, host),
            playground: self.single(&EXPLORER_PLAYGROUND, boolean).unwrap_or_default(),
        }
    }
}
