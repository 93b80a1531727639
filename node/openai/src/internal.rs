//! Unsupported: these items serve Ganglion's own crates and may change in any release.

pub use crate::compact::compact_json;
pub use crate::request::generation::IMAGES;

pub use crate::server::describe::SET_MODEL_ADVICE;
