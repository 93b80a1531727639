//! Unsupported: these items serve Ganglion's own crates and may change in any release.

pub use crate::request::generation::IMAGES;
