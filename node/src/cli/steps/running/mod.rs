//! Creates and runs a node in this process.

pub(crate) mod serve;
pub(crate) mod service_keys;
pub(crate) mod store;
