//! Decides what a request may reach, from its listener and its `Host` header.

use std::net::IpAddr;

use axum::http::{HeaderMap, Method, StatusCode, Uri, header};
use ganglion_config::settings::Explorer;

use crate::error::ApiError;

/// The `GET` routes of the published explorer. A new route is private until it is listed here.
///
/// Left out are metrics, scores, vectors and round reports, which would show a validator's weights
/// before it reveals them, and routes that replay epochs or query a chain on demand.
const PUBLIC: &[&str] = &[
    "/healthz",
    "/v1/accounts/{coldkey}",
    "/v1/accounts/{coldkey}/earnings",
    "/v1/accounts/{coldkey}/history",
    "/v1/anchors",
    "/v1/competition",
    "/v1/epochs",
    "/v1/epochs/{epoch}",
    "/v1/epochs/{epoch}/cut",
    "/v1/epochs/{epoch}/explain",
    "/v1/epochs/{epoch}/payouts",
    "/v1/epochs/{epoch}/proof/{hotkey}",
    "/v1/epochs/{epoch}/signers",
    "/v1/events",
    "/v1/history",
    "/v1/invitation",
    "/v1/ledger",
    "/v1/links",
    "/v1/metagraph",
    "/v1/node",
    "/v1/openapi.json",
    "/v1/ops/{id}",
    "/v1/package",
    "/v1/parameters",
    "/v1/participants/{participant}/history",
    "/v1/peers",
    "/v1/records",
    "/v1/registration",
    "/v1/registry",
    "/v1/revisions",
    "/v1/seats",
    "/v1/shares",
    "/v1/status",
    "/v1/submissions",
    "/v1/submissions/{participant}",
    "/v1/subnet",
];
/// The routes that `explorer_playground` adds.
const PLAYGROUND: [&str; 4] =
    ["/v1/tasks", "/v1/tasks/sample", "/v1/models", "/v1/chat/completions"];

/// What a request may reach. Handlers find it in the request's extensions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    /// Every route.
    Full,
    /// The published explorer.
    Public { playground: bool },
}

impl Access {
    pub(crate) const fn is_public(self) -> bool {
        matches!(self, Self::Public { .. })
    }

    pub(crate) const fn has_playground(self) -> bool {
        !matches!(self, Self::Public { playground: false })
    }

    /// `route` is the pattern that the request matched, or else its path.
    pub(crate) fn check(self, method: &Method, route: &str) -> Result<(), ApiError> {
        if PLAYGROUND.contains(&route) {
            let closed = || ApiError::forbidden("this node's playground is not published");
            return self.has_playground().then_some(()).ok_or_else(closed);
        }
        let is_read = matches!(*method, Method::GET | Method::HEAD);
        let is_listed = PUBLIC.contains(&route) || ganglion_explorer::handles(route);
        if self.is_public() && !(is_read && is_listed) {
            return Err(ApiError::forbidden("this route is not part of the published explorer"));
        }
        Ok(())
    }
}

/// The names that a listener answers to.
///
/// A browser on this machine can be led here by a page whose own name was made to resolve to our
/// address; it then sends that name. An address in the header cannot have come about that way.
#[derive(Clone, Debug)]
pub(crate) struct Hosts {
    names: Vec<String>,
    /// The access of `names`, `localhost` and IP addresses.
    access: Access,
    public_names: Vec<String>,
    playground: bool,
}

fn normalized(name: &str) -> String {
    name.trim_end_matches('.').to_ascii_lowercase()
}

impl Hosts {
    /// For the API's listener.
    pub(crate) fn new(names: &[String], explorer: &Explorer) -> Self {
        let all = |names: &[String]| names.iter().map(|name| normalized(name)).collect();
        let (names, public_names) = (all(names), all(&explorer.hosts));
        Self { names, access: Access::Full, public_names, playground: explorer.playground }
    }

    /// For the explorer's listener, where no `Host` header gives full access.
    pub(crate) fn public(explorer: &Explorer) -> Self {
        let access = Access::Public { playground: explorer.playground };
        Self { access, ..Self::new(&[], explorer) }
    }

    pub(crate) fn check(&self, uri: &Uri, headers: &HeaderMap) -> Result<Access, ApiError> {
        let header = headers.get(header::HOST).and_then(|value| value.to_str().ok());
        let Some(authority) = uri.authority().map(|name| name.as_str()).or(header) else {
            return Err(ApiError::bad_request("the request has no Host header"));
        };
        let setting = match self.access.is_public() || ganglion_explorer::handles(uri.path()) {
            true => "explorer_hosts",
            false => "api_hosts",
        };
        self.access_of(authority).ok_or_else(|| {
            let message = format!(
                "host name not allowed: use the node's IP address or localhost, or add the name to \
                 the setting {setting}"
            );
            ApiError::new(StatusCode::MISDIRECTED_REQUEST, message)
        })
    }

    /// A name in both lists gets the lesser access.
    fn access_of(&self, authority: &str) -> Option<Access> {
        let host = normalized(host_of(authority));
        if self.public_names.contains(&host) {
            return Some(Access::Public { playground: self.playground });
        }
        let is_own = host == "localhost" || host.parse::<IpAddr>().is_ok();
        (is_own || self.names.contains(&host)).then_some(self.access)
    }
}

/// The host of `host`, `host:port`, `[v6]` or `[v6]:port`.
fn host_of(authority: &str) -> &str {
    if let Some(rest) = authority.strip_prefix('[') {
        return rest.split(']').next().unwrap_or("");
    }
    authority.rsplit_once(':').map_or(authority, |(host, _)| host)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_and_own_names_are_hosts_and_others_are_not() {
        let hosts = Hosts::new(&["Node-1.example".into()], &Explorer::default());
        for good in [
            "127.0.0.1",
            "127.0.0.1:7880",
            "[::1]:7880",
            "[::1]",
            "LOCALHOST:1",
            "localhost.",
            "10.0.0.7:80",
            "node-1.example:7880",
        ] {
            assert_eq!(hosts.access_of(good), Some(Access::Full), "{good}");
        }
        for bad in ["", "evil.example", "127.0.0.1.evil.example:7880", "localhost.evil", "[evil]"] {
            assert_eq!(hosts.access_of(bad), None, "{bad}");
        }
    }

    #[test]
    fn every_public_route_exists() {
        let document = crate::v1::openapi::document();
        for route in PUBLIC.iter().copied() {
            assert!(
                document.paths.paths.get(route).is_some_and(|item| item.get.is_some()),
                "{route}"
            );
        }
    }
}
