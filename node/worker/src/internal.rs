//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::confinement::{Confinement, Enforcement, enforcement, launch_if_asked};
pub use crate::python::{
    bundled_sdk, provide_sdk, recall_interpreter, remember_interpreter, sync_installation,
};
