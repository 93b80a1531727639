//! Unsupported: these items serve Ganglion's own crates and may change in any release.

pub use crate::compact::compact_json;
pub use crate::request::generation::IMAGES;

/// The advice in the error about a server with several models. Commands substitute their own flag.
pub const SET_MODEL_ADVICE: &str = "set worker_model";
