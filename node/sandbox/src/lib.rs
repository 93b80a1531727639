//! Packs, unpacks and runs the submissions of a competition (`docs/spec/sandbox.md`).
//!
//! A *runner* is a miner's worker that loads one submission. It is untrusted from then on, so it
//! runs in a [`Sandbox`]. [`Sandbox::evaluate`] sends it a batch of tasks, and [`Sandbox::start`]
//! keeps it running as an [`Instance`].
//!
//! Every error is the fault of either the submission ([`Failure`]) or this machine
//! ([`MachineFault`]). A runner that has been given a submission can never cause a
//! [`MachineFault`].

pub mod archive;
#[cfg_attr(not(target_os = "linux"), path = "bubblewrap/unsupported.rs")]
mod bubblewrap;
mod episodes;
mod error;
mod gpu;
mod instance;
mod pipes;
mod process;
mod sandbox;
mod spec;

pub use episodes::{Episodes, Played, Tasks};
pub use error::{Error, Failure, MachineFault, Reason};
pub use gpu::GpuLease;
pub use instance::{Answer, Instance};
pub use sandbox::{Batch, Evaluation, Resident, Sandbox, check_bubblewrap, tcp_warning};
pub use spec::{DIGEST_MARK, Limits, Settings, Subnet, Usage};
