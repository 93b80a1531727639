//! Settings for the model server, the gateway and a validator's probes.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use ganglion_types::extensions::is_record_name;
use serde::{Deserialize, Serialize};

use super::declarations::{
    API_HOSTS, AUDIT_CALLS, AUDIT_GATEWAYS, AUDIT_TOKEN_FILE, CALL_TIME_LIMIT, CORS_ORIGINS,
    GATEWAY, GATEWAY_HOSTS, GATEWAY_QUEUE_TIME, GATEWAY_STALL_TIMEOUT, WORKER_API_KEY_FILE,
    WORKER_CONCURRENCY, WORKER_MODEL, WORKER_URL,
};
use super::explorer::Explorer;
use super::history::History;
use super::resolve::{Resolver, Violation, number, time};
use super::table::Setting;

/// How a miner serves users' calls. Dishonest behaviour is available only in testnets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "is", rename_all = "kebab-case")]
pub enum Conduct {
    /// Serves users the same way as validators.
    #[default]
    Honest,
    /// Always answers "busy".
    Closed,
    /// Serves a cheaper model to every caller that is not a validator.
    TwoFaced {
        /// The cheaper model's server.
        cheap_url: String,
        /// Whether the cheaper model is used only for requests with a temperature above 0.
        sampled_only: bool,
    },
}

/// The serving settings. Field names match the keys in `node.toml`.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the settings table describes them")]
pub struct Serving {
    pub worker_url: Option<String>,
    pub worker_api_key_file: Option<PathBuf>,
    pub worker_model: Option<String>,
    pub worker_concurrency: Option<u32>,
    pub call_time_limit: Duration,
    pub gateway: Option<SocketAddr>,
    pub gateway_queue_time: Duration,
    pub gateway_stall_timeout: Duration,
    pub api_hosts: Vec<String>,
    pub cors_origins: Vec<String>,
    pub audit_gateways: Vec<String>,
    pub audit_token_file: Option<PathBuf>,
    pub explorer: Explorer,
    pub history: History,
    /// Set only by testnets; `node.toml` has no key for it.
    pub conduct: Conduct,
}

fn url(text: &str) -> Result<String, String> {
    ganglion_openai::check_url(text).map(|_| text.to_owned()).map_err(str::to_owned)
}

pub(super) fn reference(text: &str) -> Result<String, String> {
    let entry = text.split_once('=').filter(|(track, _)| is_record_name(track));
    url(entry.ok_or("must be a track's name, = and a URL")?.1).map(|_| text.to_owned())
}

pub(super) fn address(text: &str) -> Result<SocketAddr, String> {
    text.parse().map_err(|_| "must be an IP address and a port".into())
}

pub(super) fn host(text: &str) -> Result<String, String> {
    let is_plain =
        !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || ".-_".contains(c));
    is_plain
        .then(|| text.to_owned())
        .ok_or_else(|| "must be a host name without a scheme or port".into())
}

/// Returns an origin as browsers send it, such as without a default port.
fn origin(text: &str) -> Result<String, String> {
    if text == "*" {
        return Ok(text.into());
    }
    let is_bare = |url: &url::Url| url.has_host() && matches!(url.path(), "" | "/");
    match url::Url::parse(text) {
        Ok(url) if is_bare(&url) && !text.contains('*') => {
            Ok(format!("{}://{}", url.scheme(), url.authority()).to_ascii_lowercase())
        }
        _ => Err("must be a scheme and a host without a path, or *".into()),
    }
}

impl Resolver<'_> {
    pub(super) fn file(&mut self, setting: &Setting) -> Option<PathBuf> {
        let text = self.single(setting, |text| Ok(text.to_owned()));
        self.path(setting, text)
    }

    /// Resolves `gateway_hosts` and `audit_calls`.
    pub(super) fn gateway(&mut self) -> (Vec<String>, bool) {
        let boolean = |text: &str| text.parse().map_err(|_| "must be true or false".to_owned());
        (self.list(&GATEWAY_HOSTS, 0, 32, host), self.single(&AUDIT_CALLS, boolean).unwrap_or(true))
    }

    pub(super) fn serving(&mut self) -> Serving {
        let concurrency =
            |text: &str| if text == "auto" { Ok(None) } else { number(text, 1, 1_024).map(Some) };
        let serving = Serving {
            worker_url: self.single(&WORKER_URL, url),
            worker_api_key_file: self.file(&WORKER_API_KEY_FILE),
            worker_model: self.single(&WORKER_MODEL, |text| Ok(text.to_owned())),
            worker_concurrency: self.single(&WORKER_CONCURRENCY, concurrency).flatten(),
            call_time_limit: self.single(&CALL_TIME_LIMIT, time).unwrap_or_default(),
            gateway: self.single(&GATEWAY, address),
            gateway_queue_time: self.single(&GATEWAY_QUEUE_TIME, time).unwrap_or_default(),
            gateway_stall_timeout: self.single(&GATEWAY_STALL_TIMEOUT, time).unwrap_or_default(),
            api_hosts: self.list(&API_HOSTS, 0, 32, host),
            cors_origins: self.list(&CORS_ORIGINS, 0, 32, origin),
            audit_gateways: self.list(&AUDIT_GATEWAYS, 0, 8, url),
            audit_token_file: self.file(&AUDIT_TOKEN_FILE),
            explorer: self.explorer(),
            history: self.history(),
            conduct: Conduct::Honest,
        };
        if let (Some(first), None) = (serving.audit_gateways.first(), &serving.audit_token_file) {
            let hint = "Set it to the same secret here and on those gateways.";
            let violation = Violation::with_hint("needs audit_token_file", hint);
            self.problem(&AUDIT_GATEWAYS, &self.source(&AUDIT_GATEWAYS), first, violation);
        }
        serving
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_is_stored_as_browsers_send_it() {
        for (text, sent) in [
            ("*", "*"),
            ("HTTPS://App.example:443", "https://app.example"),
            ("http://localhost:8000/", "http://localhost:8000"),
            ("tauri://localhost", "tauri://localhost"),
        ] {
            assert_eq!(origin(text).as_deref(), Ok(sent));
        }
        for text in ["app.example", "localhost:8000", "https://a/b", "https://*.a", "https://"] {
            assert!(origin(text).is_err(), "{text}");
        }
    }
}
