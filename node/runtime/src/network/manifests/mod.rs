//! Serves the subnet's manifest to peers, and fetches one by its id (`docs/spec/joining.md`).

pub mod fetch;
#[cfg(test)]
mod tests;

use std::sync::{Arc, OnceLock};

use ganglion_p2p as p2p;
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{Canonical as _, proto, submission};

use crate::status::view::View;

pub use fetch::{FetchError, Fetched, fetch};

/// Maximum size in bytes of a fetched manifest's canonical encoding.
const BYTES_MAX: u64 = 64 << 20;

/// Returns the requested part number if `request` is a manifest request.
pub(crate) fn requested_part(request: &proto::Request) -> Option<u32> {
    let Some(Request::Extension(extension)) = &request.request else { return None };
    extension.manifest.as_ref().map(|asked| asked.part)
}

/// Serves the manifest to peers. Its bytes are encoded on the first request and then cached.
#[derive(Clone, Debug, Default)]
pub(crate) struct ManifestServer(Arc<OnceLock<Vec<u8>>>);

impl ManifestServer {
    /// Answers a request for one part on a blocking thread. The number of such threads is bounded,
    /// because the network limits unanswered requests.
    pub(crate) fn serve(
        &self,
        network: &p2p::Handle,
        view: &View,
        part: u32,
        token: p2p::ResponseToken,
    ) {
        let bytes = Arc::clone(&self.0);
        let network = network.clone();
        let state = view.state();
        tokio::task::spawn_blocking(move || {
            let bytes = bytes.get_or_init(|| state.manifest().to_bytes());
            network.respond(token, response(bytes, part));
        });
    }
}

fn response(bytes: &[u8], number: u32) -> proto::Response {
    let mut manifest =
        proto::ManifestResponse { size: bytes.len() as u64, ..proto::ManifestResponse::default() };
    if let Some(range) = submission::part(manifest.size, number) {
        manifest.part = bytes[range.start as usize..range.end as usize].to_vec();
    }
    let extension = proto::ExtensionResponse {
        manifest: Some(manifest),
        ..proto::ExtensionResponse::default()
    };
    proto::Response { response: Some(Response::Extension(extension)) }
}
