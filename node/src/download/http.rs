//! The HTTP side of a download: redirects, and the headers for ranges and rate limits.

use std::time::{Duration, UNIX_EPOCH};

use ganglion_outbound::{SetupError, describe, parse_url};
use percent_encoding::{CONTROLS, percent_encode};
use reqwest::blocking::{Client, ClientBuilder, Response};
use reqwest::header::HeaderMap;
use url::Url;

const HUB: &str = "https://huggingface.co/";
/// Timeout for the head of a response, and for each read of its body.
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

pub(super) fn client() -> Result<Client, SetupError> {
    Ok(ClientBuilder::from(ganglion_outbound::client()?).timeout(IDLE_TIMEOUT).build()?)
}

/// Requests `url`, and follows redirects. reqwest's own redirects would drop the proxy's password
/// on the way to another host.
pub(super) fn request(client: &Client, url: &str, range: Option<&str>) -> Result<Response, String> {
    let on_hub = url.strip_prefix(HUB).map(|path| {
        let hub = variable("HF_ENDPOINT").unwrap_or_else(|| HUB.into());
        // A URL copied from a browser points to the file's web page (`/blob/`), not its content.
        format!("{}/{}", hub.trim_end_matches('/'), path.replacen("/blob/", "/resolve/", 1))
    });
    let mut token = token_for(url);
    let mut url = parse_url(on_hub.as_deref().unwrap_or(url))
        .ok_or("HF_ENDPOINT must be a URL such as https://huggingface.co")?;

    for _ in 0..=REDIRECTS_MAX {
        let mut request = client.get(url.clone()).header("accept-encoding", "identity");
        if let Some(token) = &token {
            request = request.bearer_auth(token.trim());
        }
        if let Some(range) = range {
            request = request.header("range", range);
        }
        let response = request.send().map_err(|error| describe(&error))?;
        let location = match response.headers().get("location") {
            Some(location) if response.status().is_redirection() => location,
            _ => return Ok(response),
        };
        let next = resolve(&url, location.as_bytes()).ok_or("a redirect has an invalid URL")?;
        if next.origin() != url.origin() {
            token = None;
        }
        url = next;
    }
    Err("the server redirects too often".into())
}

/// Resolves a `Location` header, which need not be UTF-8, against the URL that sent it.
fn resolve(base: &Url, location: &[u8]) -> Option<Url> {
    base.join(&percent_encode(location, CONTROLS).to_string()).ok()
}

pub(super) fn is_web_page(headers: &HeaderMap) -> bool {
    header(headers, "content-type").is_some_and(|kind| kind.starts_with("text/html"))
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
        let base = Url::parse("https://a/b/c?d").unwrap();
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
