//! The HTTP client for outside servers: hosts of models, model servers and chain endpoints.
//!
//! It trusts the system's certificate authorities, and reads the proxy variables as curl does. It
//! follows no redirects, so a request and its keys reach only the server that the caller names.

use std::cell::Cell;
use std::error::Error;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use reqwest::redirect::Policy;
use reqwest::{ClientBuilder, NoProxy, Proxy};
use rustls::{ClientConfig, RootCertStore};
use url::{Host, SyntaxViolation, Url};

/// Idle timeout of pooled connections, below the 5 s after which many servers close them.
const IDLE_TIMEOUT: Duration = Duration::from_secs(3);

/// reqwest's own configuration fails on a system without certificates, even for plain HTTP.
static TLS: LazyLock<ClientConfig> = LazyLock::new(|| {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    #[allow(deprecated, reason = "see rustls in the workspace's Cargo.toml")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("ring supports the default versions")
        .with_root_certificates(roots)
        .with_no_client_auth()
});

/// A client could not be created. The text has no proxy address, which may contain a password.
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    /// The variable of this name is not a URL.
    #[error("invalid proxy address in the variable {0}; use a form such as http://HOST:PORT")]
    Proxy(String),
    /// The library refuses a setting, such as a proxy's scheme.
    #[error("cannot set up the HTTP client: {}; check the proxy variables", describe(.0))]
    Client(#[from] reqwest::Error),
}

/// Parses an `http` or `https` URL, without the repairs that browsers make. Those would take the
/// key in `https:///KEY` for a host.
#[must_use]
pub fn parse_url(text: &str) -> Option<Url> {
    let is_repaired = Cell::new(text.contains(char::is_whitespace));
    let note = |violation| {
        if matches!(violation, SyntaxViolation::ExpectedDoubleSlash | SyntaxViolation::Backslash) {
            is_repaired.set(true);
        }
    };
    let url = Url::options().syntax_violation_callback(Some(&note)).parse(text).ok()?;
    (!is_repaired.get() && matches!(url.scheme(), "http" | "https")).then_some(url)
}

/// Returns whether `url` is on this machine.
#[must_use]
pub fn is_local(url: &Url) -> bool {
    match url.host() {
        Some(Host::Domain(name)) => name.trim_end_matches('.') == "localhost",
        Some(Host::Ipv4(ip)) => ip.is_loopback() || ip.is_unspecified(),
        Some(Host::Ipv6(ip)) => ip.to_canonical().is_loopback() || ip.is_unspecified(),
        None => false,
    }
}

/// Configures a client for any server.
///
/// # Errors
/// If a proxy variable is invalid.
pub fn client() -> Result<ClientBuilder, SetupError> {
    proxied(&["http", "https"], |name| std::env::var(name).ok())
}

/// Configures a client for one server. A local one gets no proxy, which could not reach it and
/// would see the requests.
///
/// # Errors
/// If the server is remote and a proxy variable is invalid.
pub fn client_for(server: &Url) -> Result<ClientBuilder, SetupError> {
    if is_local(server) {
        return Ok(direct());
    }
    proxied(&[server.scheme()], |name| std::env::var(name).ok())
}

/// Configures a client that uses no proxy.
pub fn direct() -> ClientBuilder {
    let builder = ClientBuilder::new()
        .tls_backend_preconfigured(TLS.clone())
        .user_agent(concat!("ganglion/", env!("CARGO_PKG_VERSION")))
        .redirect(Policy::none())
        .pool_idle_timeout(IDLE_TIMEOUT)
        .no_proxy();
    // The default would end a large request that waits 30 s in a busy server's queue.
    #[cfg(target_os = "linux")]
    let builder = builder.tcp_user_timeout(None);
    builder
}

/// Adds the proxies of `environment` for `schemes`. Unlike curl, reqwest would prefer upper-case names,
/// let an empty variable hide its twin, and connect directly if an address is invalid.
fn proxied(
    schemes: &[&str],
    environment: impl Fn(&str) -> Option<String>,
) -> Result<ClientBuilder, SetupError> {
    let variable = |name: &str| {
        [name.to_owned(), name.to_uppercase()].into_iter().find_map(|name| {
            let value = environment(&name).filter(|value| !value.is_empty())?;
            Some((name, value))
        })
    };
    let exempt = variable("no_proxy").and_then(|(_, list)| NoProxy::from_string(&list));

    let mut builder = direct();
    for &scheme in schemes {
        if let Some((name, address)) =
            variable(&format!("{scheme}_proxy")).or_else(|| variable("all_proxy"))
        {
            let proxy =
                if scheme == "https" { Proxy::https(address) } else { Proxy::http(address) };
            let proxy = proxy.map_err(|_| SetupError::Proxy(name))?;
            builder = builder.proxy(proxy.no_proxy(exempt.clone()));
        }
    }
    Ok(builder)
}

/// Returns the first cause of a failed request, and the proxy if that failed. Unlike the error's
/// own text, it omits the URL, which may contain a key.
#[must_use]
pub fn describe(error: &(dyn Error + 'static)) -> String {
    let cause = std::iter::successors(Some(error), |&error| error.source()).last().unwrap_or(error);
    match error.downcast_ref().and_then(reqwest::Error::proxy_url) {
        Some(proxy) => format!("the proxy {proxy} failed: {cause}"),
        // reqwest names no proxy that it has reached, and the type of this error is private.
        None if cause.to_string().starts_with("tunnel error") => {
            format!("the proxy in https_proxy or all_proxy refused the connection: {cause}")
        }
        None => cause.to_string(),
    }
}

#[cfg(test)]
mod tests;
