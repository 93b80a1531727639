//! Unsupported: these items serve Ganglion's own crates and may change in any release.

pub use crate::snapshots::join::jump::{
    AnchorSource, Conflict, Jump, JumpError, Jumper, NoAnchors, adopt,
};
