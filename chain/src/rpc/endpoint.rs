//! An RPC URL that cannot be printed by accident.
//!
//! Providers put API keys in the user info, path or query, and some repeat them in errors.

use std::fmt;

/// Shorter parts of a URL, such as `v2` or `rpc`, are not keys and also occur in ordinary text.
const SECRET_BYTES_MIN: usize = 5;

/// An RPC URL that displays only its scheme, host and port.
#[derive(Clone)]
pub(crate) struct Endpoint {
    url: String,
    origin: String,
    /// Parts of the URL to redact. They are sorted longest first, so that replacing a short one
    /// does not hide a longer match.
    secrets: Vec<String>,
}

impl Endpoint {
    /// Splits a URL into its origin and secrets. Accepts any text, because errors also show invalid
    /// URLs.
    pub(crate) fn new(url: &str) -> Self {
        let (scheme, rest) = url.split_at(url.find("://").map_or(0, |at| at.saturating_add(3)));
        let (authority, tail) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
        let (user, host) = authority.rsplit_once('@').unwrap_or(("", authority));
        let parts = user.split(':').chain(tail.split(['/', '?', '#', '&']));
        let values = parts.map(|part| part.split_once('=').map_or(part, |(_, value)| value));
        let mut secrets: Vec<String> = values
            .chain([user, tail])
            .filter(|secret| secret.len() >= SECRET_BYTES_MIN)
            .map(str::to_owned)
            .collect();
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        Self { url: url.to_owned(), origin: format!("{scheme}{host}"), secrets }
    }

    /// Returns the complete URL. Use it only for connecting.
    pub(crate) fn expose(&self) -> &str {
        &self.url
    }

    /// Removes the URL's secrets from a server's or a library's text.
    pub(crate) fn redact(&self, text: &str) -> String {
        self.secrets.iter().fold(text.to_owned(), |text, secret| text.replace(secret, "***"))
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.origin)
    }
}

impl fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.origin)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_origin_is_shown() {
        for (url, shown) in [
            ("https://me:hunter2@rpc.example:8545/v2/KEY?a=b#c", "https://rpc.example:8545"),
            ("wss://rpc.example?key=KEY", "wss://rpc.example"),
            ("ws://[::1]:9944/KEY", "ws://[::1]:9944"),
            ("rpc.example/KEY", "rpc.example"),
            ("", ""),
        ] {
            let endpoint = Endpoint::new(url);
            assert_eq!(format!("{endpoint} {endpoint:?}"), format!("{shown} {shown:?}"));
        }
    }

    #[test]
    fn secrets_that_a_server_repeats_are_removed() {
        let endpoint = Endpoint::new("https://me:hunter2@rpc.example/eth/abcdef?limit=123456");
        let text =
            "eth_getLogs limit: key abcdef or 123456 of me:hunter2 at /eth/abcdef?limit=123456";
        assert_eq!(endpoint.redact(text), "eth_getLogs limit: key *** or *** of *** at ***");
    }
}
