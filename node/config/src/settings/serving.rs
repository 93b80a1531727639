//! Settings for the model server, the gateway and a validator's probes.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use ganglion_types::extensions::is_record_name;
use serde::{Deserialize, Serialize};

use super::explorer::Explorer;
use super::history::History;
use super::resolve::{Resolver, Violation, number, time};
use super::table::{Setting, ValueKind, setting};

pub(super) const WORKER_URL: Setting = setting!(
    "worker_url",
    "GANGLION_WORKER_URL",
    false,
    "URL",
    "http://HOST:PORT or https://HOST, with an optional path",
    "",
    "A running server to use as the worker: a miner's model, or the reference model of a validator's \
     scorer. For chat and embeddings it must be OpenAI-compatible; for other tasks each input is \
     posted to the URL, and the response is the output."
)
.of_kind(ValueKind::Url);
pub(super) const WORKER_REFERENCES: Setting = setting!(
    "worker_references",
    "GANGLION_WORKER_REFERENCES",
    true,
    "URLs",
    "0 to 16, each TRACK=URL",
    "[]",
    "A validator's reference model for each track after the first, whose reference is worker_url. A \
     track without one is not scored. All get the key in worker_api_key_file."
);
pub(super) const WORKER_API_KEY_FILE: Setting = setting!(
    "worker_api_key_file",
    "GANGLION_WORKER_API_KEY_FILE",
    false,
    "path",
    "a readable file",
    "",
    "File whose first line is the API key of the server at worker_url."
)
.of_kind(ValueKind::Path);
pub(super) const WORKER_MODEL: Setting = setting!(
    "worker_model",
    "GANGLION_WORKER_MODEL",
    false,
    "name",
    "a model of that server",
    "",
    "The model to request from the server at worker_url. If unset, the subnet's model if the server \
     lists it, or else its only model. With several others, the worker does not start."
);
pub(super) const WORKER_CONCURRENCY: Setting = setting!(
    "worker_concurrency",
    "GANGLION_WORKER_CONCURRENCY",
    false,
    "requests",
    "auto, or 1 to 1024",
    "\"auto\"",
    "Requests that the server at worker_url works on at once. A quarter of them (1 to 16) is \
     reserved for scored tasks, so that users' calls cannot crowd those out. auto asks \
     llama-server for its slots, and assumes 1024 for other OpenAI-compatible servers and 32 for \
     the rest."
);
pub(super) const CALL_TIME_LIMIT: Setting = setting!(
    "call_time_limit",
    "GANGLION_CALL_TIME_LIMIT",
    false,
    "time",
    "1s to 24h",
    "\"10m\"",
    "Longest time for a user's call, both at this node's gateway and at its worker."
);
pub(super) const GATEWAY: Setting = setting!(
    "gateway",
    "GANGLION_GATEWAY",
    false,
    "address:port",
    "an address of this machine",
    "",
    "Address of a second listener that serves only the OpenAI routes, for exposure to others. Off \
     loopback it requires a key from `ganglion api-key create`."
);
pub(super) const GATEWAY_QUEUE_TIME: Setting = setting!(
    "gateway_queue_time",
    "GANGLION_GATEWAY_QUEUE_TIME",
    false,
    "time",
    "1s to 24h",
    "\"10s\"",
    "How long a call waits while all suitable miners are busy, before it fails with status 429."
);
pub(super) const GATEWAY_STALL_TIMEOUT: Setting = setting!(
    "gateway_stall_timeout",
    "GANGLION_GATEWAY_STALL_TIMEOUT",
    false,
    "time",
    "1s to 24h",
    "\"1m\"",
    "How long a miner may take for its first token, and for each further one. The wait for a \
     further token can be up to three times as long while its model server sends keep-alives."
);
pub(super) const API_HOSTS: Setting = setting!(
    "api_hosts",
    "GANGLION_API_HOSTS",
    true,
    "host names",
    "0 to 32 names without a port",
    "[]",
    "Host names under which the whole API and the gateway may be called, besides localhost and IP \
     addresses. API keys do not protect the API, so put a public name in gateway_hosts instead."
);
pub(super) const GATEWAY_HOSTS: Setting = setting!(
    "gateway_hosts",
    "GANGLION_GATEWAY_HOSTS",
    true,
    "host names",
    "0 to 32 names without a port",
    "[]",
    "Host names under which the gateway is published. On the API port too, these names get only the \
     gateway's routes, even if they are also in api_hosts."
);
pub(super) const CORS_ORIGINS: Setting = setting!(
    "cors_origins",
    "GANGLION_CORS_ORIGINS",
    true,
    "origins",
    "0 to 32, such as https://app.example.org, or *",
    "[]",
    "Origins of the web pages that may call the OpenAI routes from a browser."
);
pub(super) const AUDIT_GATEWAYS: Setting = setting!(
    "audit_gateways",
    "GANGLION_AUDIT_GATEWAYS",
    true,
    "URLs",
    "0 to 8 base URLs",
    "[]",
    "Gateways through which a validator also sends its probes. Run them yourself, under unregistered \
     hotkeys and at other addresses, so that miners take their calls for users'."
)
.of_kind(ValueKind::Url);
pub(super) const AUDIT_CALLS: Setting = setting!(
    "audit_calls",
    "GANGLION_AUDIT_CALLS",
    false,
    "word",
    "true or false",
    "\"true\"",
    "Whether a validator judges miners by a sample of the users' calls through its own node and its \
     audit gateways, and whether a gateway gives its validator that sample. Sampled prompts and answers \
     are kept only in memory, for about a minute, and may be sent to the validator's reference model."
);
pub(super) const AUDIT_TOKEN_FILE: Setting = setting!(
    "audit_token_file",
    "GANGLION_AUDIT_TOKEN_FILE",
    false,
    "path",
    "a file whose first line has at least 16 characters",
    "",
    "File with a secret that a validator shares with its audit gateways. With this secret, the \
     validator can choose the miner that a probe goes to, and read a sample of the gateway's \
     calls."
)
.of_kind(ValueKind::Path);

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
