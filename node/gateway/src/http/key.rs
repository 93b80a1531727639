//! Finds a request's API key, and checks it for routes that the node serves outside the gateway.

use std::time::Duration;

use axum::http::{HeaderMap, StatusCode, header};

use super::{ApiError, Gateway, models};
use crate::keys::{Denied, Grant};

/// Returns the API key from the bearer token, or from `x-api-key` as Anthropic's clients send it.
/// Prefers a `gk-` key, because some clients send both headers with one meant for another service.
pub(super) fn secret(headers: &HeaderMap) -> Option<&str> {
    let text = |name: &str| headers.get(name)?.to_str().ok();
    let bearer = text(header::AUTHORIZATION.as_str())
        .and_then(|value| value.split_once(' '))
        .filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"))
        .map(|(_, key)| key.trim());
    let is_ours = |key: &&str| key.starts_with("gk-");
    bearer.filter(is_ours).or_else(|| {
        let other = text("x-api-key").map(str::trim);
        other.filter(is_ours).or(bearer).or(other)
    })
}

/// Returns whether the request came through a reverse proxy, which makes remote clients appear
/// local.
pub(super) fn is_proxied(headers: &HeaderMap) -> bool {
    ["forwarded", "x-forwarded-for", "x-real-ip"].iter().any(|name| headers.contains_key(*name))
}

/// A permit that counts against its API key's concurrency limit until it is dropped.
#[derive(Debug)]
pub struct KeyPermit {
    _grant: Option<Grant>,
}

/// The error for a request that fails the API key check.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct KeyRefusal {
    /// The HTTP status: 401, 429 or 503.
    pub status: StatusCode,
    /// The error message for the client.
    pub message: String,
    /// The time until the key's rate limit allows another request, if that limit was hit.
    pub retry_after: Option<Duration>,
}

impl Gateway {
    /// Checks the API key, with its rate and concurrency limits, of a request that reaches miners
    /// through a route outside the gateway. `is_local` is whether the listener is on loopback.
    ///
    /// In a subnet with a model, the gateway's usual rules apply. Other subnets have no gateway
    /// routes to bypass, so clients need a key only once one has been created.
    ///
    /// # Errors
    /// Fails if the key is missing, unknown or over its limits.
    pub fn admit_key(&self, headers: &HeaderMap, is_local: bool) -> Result<KeyPermit, KeyRefusal> {
        let is_open =
            (is_local && !is_proxied(headers)) || !models::has_model(&self.0.dispatcher.subnet());
        let grant = self.0.keys.admit(secret(headers), is_open).map_err(|denied| {
            let retry_after = if let Denied::Rate(wait) = denied { Some(wait) } else { None };
            let error = ApiError::from(denied);
            KeyRefusal { status: error.status, message: error.message, retry_after }
        })?;
        Ok(KeyPermit { _grant: grant })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prefers_the_gateway_key_among_two_credentials() {
        for (bearer, other, expected) in [
            (Some("Bearer gk-1"), Some("sk-other"), Some("gk-1")),
            (Some("Bearer sk-other"), Some("gk-2"), Some("gk-2")),
            (Some("Basic dXNlcg=="), Some("wrong"), Some("wrong")),
            (Some("bearer audit"), Some("unused"), Some("audit")),
            (None, None, None),
        ] {
            let mut headers = HeaderMap::new();
            for (name, value) in [("authorization", bearer), ("x-api-key", other)] {
                value.map(|value| headers.insert(name, value.parse().unwrap()));
            }
            assert_eq!(secret(&headers), expected);
        }
    }
}
