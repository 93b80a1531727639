//! Entry points for the fuzz targets in `fuzz/`: the node's decoders for files and worker output, and
//! its HTTP router. Not for other use.

use std::path::{Path, PathBuf};

use axum::Router;
use ganglion_config::keys::{KeyError, KeyFile, PasswordSource};
use ganglion_config::wallet::{self, Sr25519Key, WalletError};
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};

use crate::http::{self, Context};

pub use crate::models::fuzzing::{digits, learner};
pub use ganglion_admin::history::{HistoryError, HistoryFile, Local};
pub use ganglion_runtime::{reported_cards, reported_metrics};
pub use ganglion_worker::fuzzing::{payload, worker_line};

/// Parses the text of a key file.
///
/// # Errors
/// See [`KeyFile::read`].
pub fn key_file(text: &str) -> Result<KeyFile, KeyError> {
    KeyFile::parse(Path::new("key"), text)
}

/// Decodes a Bittensor key file without a password.
///
/// # Errors
/// See [`wallet::decode`].
pub fn wallet_file(content: &[u8]) -> Result<Sr25519Key, WalletError> {
    wallet::decode(Path::new("hotkey"), content, &PasswordSource::None)
}

/// Builds the node's HTTP router.
pub fn router(context: Context) -> Router {
    http::router(context)
}

/// Returns an empty metrics handle for a [`Context`].
#[must_use]
pub fn no_metrics() -> PrometheusHandle {
    PrometheusBuilder::new().build_recorder().handle()
}

/// Reads `bytes` as each text about prizes, and as an answer with pictures and sounds.
pub fn prizes_and_media(bytes: &[u8]) {
    use ganglion_api::{PayeesReport, PrizePayReport, PrizesReport};
    use ganglion_chain::prize::{Account, Note, parse_tokens};

    let text = String::from_utf8_lossy(bytes);
    let _ = (text.parse::<Account>(), text.parse::<Note>());
    let _ = parse_tokens(&text, bytes.last().copied().unwrap_or(0));
    let _ = ganglion_runtime::prizes::RefereeRecord::parse(bytes);
    let _ = serde_json::from_slice::<PayeesReport>(bytes);
    let _ = serde_json::from_slice::<PrizesReport>(bytes);
    let _ = serde_json::from_slice::<PrizePayReport>(bytes);
    let text = String::from_utf8_lossy(bytes);
    let (described, _) = ganglion_base::describe_media(&text, None).unwrap_or_default();
    if ganglion_base::json::check_for_clients(&text).is_ok() {
        let compact = ganglion_base::json::compact(&described);
        let attached = ganglion_base::attach(&compact, "0", bytes).unwrap_or(compact);
        assert!(ganglion_base::json::check(&attached).is_ok());
    }
}

/// Checks a file of Yuma vectors, and returns the number of its cases.
///
/// # Errors
/// Returns the message that `ganglion yuma check` would print.
pub fn yuma_vectors(path: PathBuf) -> Result<u64, String> {
    crate::yuma::check(&[path]).map(|report| report.cases).map_err(|error| error.to_string())
}
