//! What a node asks and tells its peers outside the protocol of an epoch.

pub(crate) mod faults;
pub mod manifests;
pub mod peers;
pub(crate) mod successor;
pub(crate) mod task_server;
