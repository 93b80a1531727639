//! Byzantine agreement on one cut per epoch, which decides the inputs that count.
//!
//! [`Engine`] hides the BFT core behind plain calls that return an ordered list of [`Output`]s.
//! [`inclusion`] determines what a cut must contain, and [`proposer`] selects each round's
//! proposer. `docs/spec/agreement.md` specifies the protocol and argues its safety and liveness.
//!
//! Fault bound: members with less than 1/3 of stake may behave arbitrarily. Then no two cuts are
//! certified for one epoch, whatever the network does, and one is certified once the network is
//! timely and members with more than 2/3 of stake find a common cut valid. With 1/3 or more faulty,
//! the subnet may halt; with 1/3 or more equivocating it may fork, which two certificates prove.
//!
//! ```text
//!              ┌──────────── start(epoch, previous cut, committee, log) ───────────┐
//!              ▼                                                                   │
//!  RoundStarted ─ Build ► propose() ─┐                                             │
//!      ▲      └── (others) ──────────┴► Judge ► judged() ► prevote ► precommit ► Decided
//!      └───────────── timeout(), round certificate ◄────────┴──────────┘
//! ```
//!
//! Outputs are always ordered `Log*, Sync, everything else`, so a message is durable before it is
//! sent.

mod checks;
mod context;
mod convert;
mod effects;
pub(crate) mod engine;
pub mod inclusion;
mod output;
pub mod proposer;
mod running;
pub(crate) mod wal;

pub use checks::ROUNDS_AHEAD;
pub use engine::{Engine, EngineConfig, EpochStart};
pub use output::{
    Decision, EngineError, Equivocation, Ignored, Output, Received, Step, Timeouts, Timer,
    TimerKind, Watermark,
};
pub use wal::logged_signature;
