//! Anchors the results of epochs on external chains, and referees prizes there.
//!
//! The crate handles cut ids, roots and chains. It never decides an epoch's outcome and stores no
//! certificates. No epoch waits for it, so a slow chain delays only its own anchors.
//!
//! Start with [`AnchorPayload`] (the anchored data), [`Anchor`] (the backend interface) and
//! [`outbox`] (which anchors every epoch once). `docs/spec/anchors.md` specifies the rules and
//! encodings, and `docs/DECISIONS.md` gives the reasons.
//!
//! Invariants:
//! - a payload contains cuts and roots, never a certificate, so different signatures for the same decision do not change it;
//! - a complete transaction is returned to the caller before it is submitted, so that it can be synced to disk first;
//! - every answer reflects the chain's current state; blocks that a backend has cached are checked against it first.
//!
//! ```text
//!   certified cuts ──► AnchorPayload ──► prepare ──(synced)──► submit ──► status ──► final
//!                                            any publisher: find ──► verify
//! ```

mod anchor;
pub mod copies;
pub mod embedded;
mod error;
#[cfg(feature = "evm")]
pub mod evm;
pub mod limits;
mod medium;
pub mod outbox;
mod payload;
pub mod prize;
#[cfg(any(feature = "evm", feature = "substrate"))]
mod rpc;
#[cfg(any(feature = "evm", feature = "substrate"))]
mod search;
#[cfg(feature = "substrate")]
pub mod substrate;

pub use anchor::{
    Anchor, Answer, ChainName, ChainPoint, Effort, Finality, Found, Prepared, Publisher, Searched,
    Status, Survey, Verified, Wanted,
};
pub use error::{AnchorError, Reason};
pub use medium::Medium;
pub use outbox::{Outbox, OutboxError};
pub use payload::{
    AnchorPayload, CutHead, MAGIC, PAYLOAD_BYTES, PayloadError, VERSION, range_path, range_root,
};
