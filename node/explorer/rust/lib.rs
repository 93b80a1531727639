//! Serves the web explorer's files from the binary.
//!
//! The source is the TypeScript in `src/`. `npm run build` turns it into `dist/`, which is committed
//! so that `cargo build` needs no Node.js. The page talks only to the public HTTP API.

use std::io::Write as _;
use std::sync::OnceLock;

use axum::Router;
use axum::http::{HeaderMap, HeaderName, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use flate2::Compression;
use flate2::write::GzEncoder;

/// The Content Security Policy. It allows only this node's files and API: no inline code, and no
/// framing by other sites.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; \
    media-src data: blob:; \
     connect-src 'self'; worker-src 'self'; font-src 'self'; base-uri 'none'; form-action 'none'; \
     frame-ancestors 'none'";
const JAVASCRIPT: &str = "text/javascript; charset=utf-8";

static FILES: [File; 5] = [
    File::new("/", "text/html; charset=utf-8", include_bytes!("../dist/index.html")),
    File::new("/assets/app.js", JAVASCRIPT, include_bytes!("../dist/assets/app.js")),
    File::new("/assets/events.js", JAVASCRIPT, include_bytes!("../dist/assets/events.js")),
    File::new(
        "/assets/app.css",
        "text/css; charset=utf-8",
        include_bytes!("../dist/assets/app.css"),
    ),
    File::new("/assets/icon.svg", "image/svg+xml", include_bytes!("../dist/assets/icon.svg")),
];

/// Returns the routes of the page and its assets.
pub fn router<S: Clone + Send + Sync + 'static>() -> Router<S> {
    FILES.iter().fold(Router::new(), |router, file| {
        router.route(file.path, get(async |headers: HeaderMap| file.respond(&headers)))
    })
}

/// Returns whether `path` is the page or one of its assets.
#[must_use]
pub fn handles(path: &str) -> bool {
    FILES.iter().any(|file| file.path == path)
}

struct File {
    path: &'static str,
    content_type: &'static str,
    bytes: &'static [u8],
    // The compressed copy and the ETag are computed on first use, since most nodes never serve the
    // explorer.
    gzipped: OnceLock<Option<Vec<u8>>>,
    etag: OnceLock<String>,
}

impl File {
    const fn new(path: &'static str, content_type: &'static str, bytes: &'static [u8]) -> Self {
        Self { path, content_type, bytes, gzipped: OnceLock::new(), etag: OnceLock::new() }
    }

    fn respond(&'static self, request: &HeaderMap) -> Response {
        let etag =
            self.etag.get_or_init(|| format!("W/\"{:.32}\"", blake3::hash(self.bytes).to_hex()));
        let headers = [
            (header::CONTENT_TYPE, self.content_type),
            (header::ETAG, etag.as_str()),
            // File names carry no hash, so browsers must revalidate to notice an upgrade.
            (header::CACHE_CONTROL, "no-cache"),
            (header::VARY, "accept-encoding"),
            (header::CONTENT_SECURITY_POLICY, POLICY),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
            (header::REFERRER_POLICY, "no-referrer"),
        ];
        if items(request, header::IF_NONE_MATCH).any(|known| known == etag) {
            return (StatusCode::NOT_MODIFIED, headers).into_response();
        }
        let gzipped = accepts_gzip(request).then(|| self.gzipped.get_or_init(|| gzip(self.bytes)));
        match gzipped.and_then(Option::as_deref) {
            Some(bytes) => (headers, [(header::CONTENT_ENCODING, "gzip")], bytes).into_response(),
            None => (headers, self.bytes).into_response(),
        }
    }
}

/// Returns the comma-separated items of a header.
fn items(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &str> {
    let values = headers.get_all(name).into_iter().filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split(',')).map(str::trim)
}

fn accepts_gzip(headers: &HeaderMap) -> bool {
    items(headers, header::ACCEPT_ENCODING).any(|item| {
        let (name, quality) = item.split_once(';').unwrap_or((item, ""));
        let is_refused = quality.trim().strip_prefix("q=").is_some_and(|q| q.parse() == Ok(0.0));
        name.trim().eq_ignore_ascii_case("gzip") && !is_refused
    })
}

fn gzip(bytes: &[u8]) -> Option<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes).ok()?;
    encoder.finish().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn respond(name: HeaderName, value: &str) -> Response {
        FILES[0].respond(&HeaderMap::from_iter([(name, value.parse().unwrap())]))
    }

    #[test]
    fn the_bundle_is_at_most_165_kb_gzipped() {
        let bytes: usize = FILES.iter().map(|file| gzip(file.bytes).unwrap().len()).sum();
        assert!(bytes <= 165_000, "{bytes} bytes");
    }

    #[test]
    fn only_clients_that_accept_gzip_get_it() {
        for (accepted, is_gzipped) in
            [("gzip", true), ("br, GZIP;q=0.5", true), ("gzip;q=0", false), ("identity", false)]
        {
            let response = respond(header::ACCEPT_ENCODING, accepted);
            let encoding = response.headers().get(header::CONTENT_ENCODING);
            assert_eq!(encoding.is_some(), is_gzipped, "{accepted}");
        }
    }

    #[test]
    fn a_cached_file_is_not_sent_again() {
        let first = respond(header::IF_NONE_MATCH, "W/\"other\"");
        assert_eq!(first.status(), StatusCode::OK);
        let etag = first.headers()[header::ETAG].to_str().unwrap();
        assert_eq!(respond(header::IF_NONE_MATCH, etag).status(), StatusCode::NOT_MODIFIED);
    }
}
