//! The HTTP side of a download: proxies, redirects, and the headers for ranges and rate limits.

use std::time::{Duration, UNIX_EPOCH};

use ganglion_chain::{environment_proxy, proxy_address};
use percent_encoding::{CONTROLS, percent_encode};
use ureq::http::{HeaderMap, Response, Uri};
use ureq::tls::{RootCerts, TlsConfig};
use ureq::{Body, Error, Proxy, ProxyProtocol};
use url::Url;

const HUB: &str = "https://huggingface.co/";
/// Timeout for resolving, for connecting, and for each read and write.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
const REDIRECTS_MAX: u32 = 20;
/// A larger number of seconds in a header is a Unix time.
const DELAY_SECONDS_MAX: u64 = 1_000_000_000;

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Returns `HF_TOKEN` if `url` is on Hugging Face.
pub(super) fn token_for(url: &str) -> Option<String> {
    if url.starts_with(HUB) { variable("HF_TOKEN") } else { None }
}

/// Requests `url`, and follows redirects. ureq's own redirects would keep the first proxy, and
/// either drop the token or send it to every port of the host.
pub(super) fn request(url: &str, range: Option<&str>) -> Result<Response<Body>, Error> {
    let on_hub = url.strip_prefix(HUB).map(|path| {
        let hub = variable("HF_ENDPOINT").unwrap_or_else(|| HUB.into());
        // A URL copied from a browser points to the file's web page (`/blob/`), not its content.
        format!("{}/{}", hub.trim_end_matches('/'), path.replacen("/blob/", "/resolve/", 1))
    });
    let mut uri: Uri = on_hub.as_deref().unwrap_or(url).parse().map_err(ureq::http::Error::from)?;
    let mut token = token_for(url);
    for _ in 0..=REDIRECTS_MAX {
        let response = get(&uri, range, token.as_deref())?;
        if !response.status().is_redirection() {
            return Ok(response);
        }
        let Some(location) = response.headers().get("location") else {
            return Ok(response);
        };
        let next = resolve(&uri, location.as_bytes()).ok_or(Error::RedirectFailed)?;
        if next.scheme() != uri.scheme() || next.authority() != uri.authority() {
            token = None;
        }
        uri = next;
    }
    Err(Error::TooManyRedirects)
}

fn get(uri: &Uri, range: Option<&str>, token: Option<&str>) -> Result<Response<Body>, Error> {
    #[allow(deprecated, reason = "see rustls in the workspace's Cargo.toml")]
    let provider = rustls::crypto::ring::default_provider();
    let tls = TlsConfig::builder()
        .unversioned_rustls_crypto_provider(provider.into())
        .root_certs(RootCerts::PlatformVerifier)
        .build();

    let agent: ureq::Agent = ureq::Agent::config_builder()
        .tls_config(tls)
        .timeout_resolve(Some(IDLE_TIMEOUT))
        .timeout_connect(Some(IDLE_TIMEOUT))
        // Unlike these two, ureq's limit for the response would also cover the whole body.
        .timeout_per_read(Some(IDLE_TIMEOUT))
        .timeout_per_write(Some(IDLE_TIMEOUT))
        .proxy(environment_proxy(uri))
        .max_redirects(0)
        .http_status_as_error(false)
        .build()
        .into();
    let mut request = agent.get(uri).header("accept-encoding", "identity");
    if let Some(token) = token {
        request = request.header("authorization", format!("Bearer {}", token.trim()));
    }
    if let Some(range) = range {
        request = request.header("range", range);
    }
    request.call()
}

/// Describes a failed request, and the proxy settings that may have caused it.
pub(super) fn describe(error: &Error) -> String {
    let is_socks =
        |proxy: Proxy| !matches!(proxy.protocol(), ProxyProtocol::Http | ProxyProtocol::Https);
    if proxy_address(true).is_none() && Proxy::try_from_env().is_some_and(is_socks) {
        return format!("{error}; SOCKS proxies are not used, so set https_proxy to an HTTP proxy");
    }
    error.to_string()
}

/// Resolves a `Location` header against the URL that sent it.
fn resolve(base: &Uri, location: &[u8]) -> Option<Uri> {
    let location = percent_encode(location, CONTROLS).to_string();
    Url::parse(&base.to_string()).ok()?.join(&location).ok()?.as_str().parse().ok()
}

pub(super) fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

/// Returns the body's offset and the file's size, as far as `Content-Range` states them.
pub(super) fn content_range(headers: &HeaderMap) -> (Option<u64>, Option<u64>) {
    let text = header(headers, "content-range").unwrap_or_default();
    let (range, size) = text.split_once('/').unwrap_or((text, ""));
    let range = range.trim_start_matches(|c: char| !c.is_ascii_digit());
    (range.split_once('-').and_then(|(start, _)| start.parse().ok()), size.parse().ok())
}

pub(super) fn is_rate_limited(status: u16, headers: &HeaderMap) -> bool {
    let asks_to_wait = headers.contains_key("retry-after")
        || header(headers, "x-ratelimit-remaining") == Some("0");
    status == 429 || (matches!(status, 202 | 403 | 500..) && asks_to_wait)
}

/// Returns the seconds for which a rate-limited client is asked to wait. `now` is in Unix seconds.
pub(super) fn requested_wait(headers: &HeaderMap, now: u64) -> Option<u64> {
    let now = header(headers, "date").and_then(http_date).unwrap_or(now);
    let plain = ["retry-after", "ratelimit-reset", "x-ratelimit-reset"].into_iter();
    let fields = header(headers, "ratelimit").unwrap_or_default().split([';', ',', ' ']);
    let resets =
        fields.filter_map(|field| field.strip_prefix("t=").or(field.strip_prefix("reset=")));
    let mut values = plain.filter_map(|name| header(headers, name)).chain(resets);
    let seconds =
        values.find_map(|text| text.split('.').next()?.parse().ok().or(http_date(text)))?;
    Some(if seconds > DELAY_SECONDS_MAX { seconds.saturating_sub(now) } else { seconds })
}

/// Parses `Wed, 21 Oct 2026 07:28:00 GMT` as Unix seconds.
fn http_date(text: &str) -> Option<u64> {
    Some(httpdate::parse_http_date(text).ok()?.duration_since(UNIX_EPOCH).ok()?.as_secs())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resolves_every_form_of_location() {
        let base = Uri::from_static("https://a/b/c?d");
        for (location, expected) in [
            ("http://e/f", "http://e/f"),
            ("//e/f", "https://e/f"),
            ("/e f?g=http://h", "https://a/e%20f?g=http://h"),
            ("e", "https://a/b/e"),
            ("./../../e/", "https://a/e/"),
            ("?e", "https://a/b/c?e"),
        ] {
            assert_eq!(resolve(&base, location.as_bytes()).unwrap().to_string(), expected);
        }
    }

    #[test]
    fn reads_every_form_of_requested_wait() {
        for (name, value) in [
            ("retry-after", "28"),
            ("retry-after", "Sun, 22 Nov 2026 15:02:28 GMT"),
            ("ratelimit", "\"resolvers\";r=0;t=28"),
            ("ratelimit", "limit=5, remaining=0, reset=28"),
            ("x-ratelimit-reset", "1795359748.0"),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(name, value.parse().unwrap());
            assert_eq!(requested_wait(&headers, 1_795_359_720), Some(28), "{value}");
        }
    }
}
