//! Runs models as worker processes and connects them to the node.
//!
//! Every worker, built in or not, is a child process that speaks JSON-RPC 2.0 over its stdin and
//! stdout, one message per line (`docs/spec/worker.md`). A model that crashes, leaks or hangs
//! therefore cannot take the node with it, and a model may be written in any language.
//!
//! ```text
//!  WorkerHandle --+                       one task per worker            child process
//!  WorkerHandle --+--> CallQueue (256) --> supervise / Session <--stdio--> model
//!  WorkerHandle --+          ^                  |    |
//!                            Busy when full     |    +-- stderr, log --> tracing (bounded rate)
//!                                               +-- watch: WorkerState
//! ```
//! Read [`WorkerHandle`] first, then [`serve::Worker`] for the other side.
//!
//! Bounds: 256 waiting calls, as many in flight as the worker asked for (1,024 at most), payloads and
//! lines by [`PayloadLimits`], one line and 64 KiB of unread output, 8 KiB of unread stderr.

mod child;
pub mod concurrent;
mod confinement;
mod data;
mod drivers;
mod environment;
mod error;
mod forks;
#[cfg(feature = "fuzzing")]
pub mod fuzzing;
mod group;
mod handle;
mod health;
mod isolation;
mod launch;
mod lines;
mod logs;
mod means;
mod measures;
mod probes;
mod process;
pub mod protocol;
mod python;
mod queue;
pub mod reasons;
mod scoring;
pub mod serve;
mod session;
mod spec;
mod values;
mod weights;

pub use child::{child_command, search_path};
pub use confinement::{Confinement, Enforcement, enforcement, kernel_limit, launch_if_asked};
pub use data::TestData;
pub use drivers::{create_gpu_devices, registered_libraries};
pub use environment::{EPISODES, Environment, Transition};
pub use error::{INPUT_LABEL, NO_ANSWER, WorkerError};
pub use forks::{FORK_BYTES, Fork, ForkEvent, ForkScore};
pub use group::Group;
pub use handle::tracks::{TrackSetup, track_input};
pub use handle::{MadeTask, WorkerHandle, WorkerState, begin_metrics};
pub use isolation::NextRound;
pub use launch::{Launch, Program};
pub use lines::printable;
pub use means::{Means, MissingValues};
pub use measures::{AnswerMetrics, Better, METRICS_MAX, Measure};
pub use protocol::{Caller, Feedback, FieldRow, Health, Role, WorkerInfo};
pub use python::{
    bundled_sdk, provide_sdk, recall_interpreter, remember_interpreter, sdk_dir, sync_installation,
};
pub use queue::CHUNKS_MAX;
pub use scoring::{Answer, Assessed, SCORE_ONE, Scored};
pub use spec::{Limits, PayloadLimits, Prepare, WorkerSpec};
