//! Determines which routes a request may use, from its listener and its `Host` header.
//!
//! The public explorer has a listener of its own, because proxies rewrite `Host` and clients choose
//! it, so that header cannot separate visitors from the operator.

use std::net::IpAddr;

use axum::http::{HeaderMap, Method, StatusCode, Uri, header};
use ganglion_config::settings::Explorer;
use ganglion_gateway::Gateway;

use crate::error::ApiError;

/// The `GET` routes of the published explorer. A new route is private until it is listed here.
///
/// Metrics, scores, weights and round reports are excluded, because they would show a validator's
/// weights before it reveals them. So are the replay, stages and dump routes, and routes that query
/// a chain on demand. Proofs and `/v1/ops/{id}`, which may replay epochs, are public, and visitors
/// share one permit for them.
const PUBLIC: &[&str] = &[
    "/healthz",
    "/v1/accounts/{coldkey}",
    "/v1/accounts/{coldkey}/earnings",
    "/v1/accounts/{coldkey}/history",
    "/v1/anchors",
    "/v1/competition",
    "/v1/downloads",
    "/v1/downloads/leader",
    "/v1/downloads/package",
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
    "/v1/package/{digest}/readme",
    "/v1/package/{digest}/sample",
    "/v1/parameters",
    "/v1/participants/{participant}/history",
    "/v1/payees",
    "/v1/peers",
    "/v1/prizes",
    "/v1/prizes/pay",
    "/v1/records",
    "/v1/registration",
    "/v1/registry",
    "/v1/revisions",
    "/v1/gateways",
    "/v1/seats",
    "/v1/shares",
    "/v1/status",
    "/v1/submissions",
    "/v1/submissions/{participant}",
    "/v1/subnet",
    "/v1/tracks",
];
/// The routes that `explorer_playground` adds.
const PLAYGROUND: [&str; 4] =
    ["/v1/tasks", "/v1/tasks/sample", "/v1/models", "/v1/chat/completions"];

/// The set of routes that a request may use. Handlers read it from the request's extensions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    /// Every route.
    Full,
    /// The published explorer.
    Public { playground: bool },
    /// Only the gateway's routes. Such requests never reach an API handler.
    Gateway,
}

impl Access {
    pub(crate) const fn is_public(self) -> bool {
        !matches!(self, Self::Full)
    }

    pub(crate) const fn has_playground(self) -> bool {
        matches!(self, Self::Full | Self::Public { playground: true })
    }

    /// Returns whether the API key must be checked here, because a public request reaches miners
    /// without passing through the gateway.
    pub(crate) fn needs_key(self, route: &str) -> bool {
        self.is_public() && route == "/v1/tasks"
    }

    /// Checks that the request is allowed. `route` is the matched route pattern, or else the
    /// request's path.
    pub(crate) fn check(self, method: &Method, route: &str) -> Result<(), ApiError> {
        if self == Self::Gateway {
            return Err(ApiError::busy("this name serves only the gateway, which is not running"));
        }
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

/// The host names that a listener accepts.
///
/// This prevents DNS rebinding: a page whose name resolves to this node makes the browser send that
/// name in `Host`. IP addresses cannot be rebound, so they are always accepted.
#[derive(Clone, Debug)]
pub(crate) struct Hosts {
    names: Vec<String>,
    /// The access granted to `names`, `localhost` and IP addresses.
    access: Access,
    public_names: Vec<String>,
    gateway_names: Vec<String>,
    playground: bool,
}

fn normalized(name: &str) -> String {
    name.trim_end_matches('.').to_ascii_lowercase()
}

impl Hosts {
    /// Creates the host rules of the API's listener.
    pub(crate) fn new(names: &[String], explorer: &Explorer) -> Self {
        let all = |names: &[String]| names.iter().map(|name| normalized(name)).collect();
        Self {
            names: all(names),
            access: Access::Full,
            public_names: all(&explorer.hosts),
            gateway_names: Vec::new(),
            playground: explorer.playground,
        }
    }

    /// Adds names that reach only the gateway's routes.
    pub(crate) fn with_gateway(self, names: &[String]) -> Self {
        Self { gateway_names: names.iter().map(|name| normalized(name)).collect(), ..self }
    }

    /// Creates the host rules of the explorer's listener, where no `Host` header gives full access.
    pub(crate) fn public(explorer: &Explorer) -> Self {
        let access = Access::Public { playground: explorer.playground };
        Self { access, ..Self::new(&[], explorer) }
    }

    pub(crate) fn check(&self, uri: &Uri, headers: &HeaderMap) -> Result<Access, ApiError> {
        let header = headers.get(header::HOST).and_then(|value| value.to_str().ok());
        let Some(authority) = uri.authority().map(|name| name.as_str()).or(header) else {
            return Err(ApiError::bad_request("the request has no Host header"));
        };

        let path = uri.path();
        let access = self.access_of(authority, path).ok_or_else(|| {
            let is_explorer = self.access.is_public() || ganglion_explorer::handles(path);
            let setting = if is_explorer { "explorer_hosts" } else { "api_hosts" };
            let message = format!(
                "host name not allowed: use the node's IP address or localhost, or add the name to \
                 the setting {setting}"
            );
            ApiError::new(StatusCode::MISDIRECTED_REQUEST, message)
        })?;
        if access != Access::Full || (self.public_names.is_empty() && self.gateway_names.is_empty())
        {
            return Ok(access);
        }

        // A proxy may put our address in `Host` and the public name in `X-Forwarded-Host`. Anyone
        // can forge that header, so it can only reduce access.
        let forwarded = headers.get_all("x-forwarded-host").into_iter();
        let forwarded = forwarded.filter_map(|value| value.to_str().ok());
        let mut names = header.into_iter().chain(forwarded.flat_map(|names| names.split(',')));
        Ok(names.find_map(|name| self.published(&host_of(name.trim()), path)).unwrap_or(access))
    }

    /// Returns the access for a host, or `None` if it is not allowed. An explorer or gateway name
    /// is restricted even if it is also in `api_hosts`.
    fn access_of(&self, authority: &str, path: &str) -> Option<Access> {
        let host = host_of(authority);
        self.published(&host, path).or_else(|| {
            let is_own = host == "localhost" || host.parse::<IpAddr>().is_ok();
            (is_own || self.names.contains(&host)).then_some(self.access)
        })
    }

    /// Returns the access for an explorer or gateway name. A name in both lists gets the routes of
    /// both.
    fn published(&self, host: &str, path: &str) -> Option<Access> {
        let is_in = |names: &[String]| names.iter().any(|name| name == host);
        match (is_in(&self.public_names), is_in(&self.gateway_names)) {
            (false, false) => None,
            (false, true) => Some(Access::Gateway),
            (true, true) if Gateway::handles(path) => Some(Access::Gateway),
            (true, _) => Some(Access::Public { playground: self.playground }),
        }
    }
}

/// Returns the normalized host of `host`, `host:port`, `[v6]` or `[v6]:port`.
fn host_of(authority: &str) -> String {
    if let Some(rest) = authority.strip_prefix('[') {
        return normalized(rest.split(']').next().unwrap_or(""));
    }
    normalized(authority.rsplit_once(':').map_or(authority, |(host, _)| host))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_only_ip_addresses_localhost_and_configured_names() {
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
            assert_eq!(hosts.access_of(good, "/"), Some(Access::Full), "{good}");
        }
        for bad in ["", "evil.example", "127.0.0.1.evil.example:7880", "localhost.evil", "[evil]"] {
            assert_eq!(hosts.access_of(bad, "/"), None, "{bad}");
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
