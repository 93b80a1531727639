//! Runs a node: connects the participant to the network, the store, the worker and the HTTP server.
//!
//! Start with [`node`], which assembles the tasks and stops them in order. [`driver`] is the thread that
//! owns the participant and [`host`] carries out its effects. [`bridge`] feeds it network events, and
//! [`jobs`] runs its requests on the worker that [`workers`] selects.

pub mod blobs;
pub mod bridge;
mod bundles;
mod calls;
pub mod driver;
mod fair_queue;
pub mod host;
mod hosting;
#[doc(hidden)]
pub mod internal;
pub mod jobs;
pub mod manifests;
mod network_faults;
pub mod node;
pub mod package;
mod prizes;
mod receipts;
mod reports;
mod returning;
pub mod sandbox;
mod scores;
mod signatures;
pub mod snapshots;
mod submissions;
mod successor;
mod task_server;
#[cfg(test)]
mod test_site;
mod upkeep;
pub mod workers;
