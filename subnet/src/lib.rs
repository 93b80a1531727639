//! The state machine of one subnet participant, from tasks to certificates.
//!
//! This crate does no IO, reads no clock and draws no randomness: [`Participant::step`] takes an
//! [`Input`] with the time of both clocks and returns [`Effect`]s, which [`runner::Runner`]
//! performs in order on one [`runner::Host`].
//!
//! Start with [`participant`] (the states), [`effect`] (the outputs), [`close`] (how an epoch ends)
//! and [`voting`] (when signing is allowed).
//!
//! Effect order: data is logged and synced before it is sent, and the runner stops at the first
//! durable effect that fails. A restart preserves the certified state, the agreement log and
//! watermark of the height in progress, reserved item numbers, and the validator's moving averages.
#![deny(clippy::float_arithmetic, clippy::arithmetic_side_effects, clippy::as_conversions)]
#![cfg_attr(
    not(test),
    deny(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing)
)]

pub mod behaviour;
mod catch_up;
pub mod close;
mod context;
mod draft;
pub mod effect;
mod exchange;
pub mod input;
mod lag;
pub mod participant;
mod round;
pub mod runner;
pub mod schedule;

pub use catch_up::{divergence, sync};
pub use close::{evidence, voting};
pub use exchange::{fetch, intake, pool, reconciliation};
pub use round::{commit_reveal, event as round_event, queue, scores, scoring, supplied, tasks};

pub use behaviour::{Behaviour, Twice};
pub use catch_up::guard::Guidance;
pub use catch_up::signatures::{SignatureCache, check_signatures};
pub use catch_up::vouching::Doubt;
pub use context::Routes;
pub use draft::{Draft, sign_certificate};
pub use effect::{
    Certified, Commit, Disagreement, Effect, Halt, MinerScore, Phase, Report, Spoken, Stranded,
    SyncProgress, Timer, Verdict,
};
pub use input::{
    AnswerToken, AskId, Caller, Channel, EpochPerformance, Feedback, GossipToken, Input, Job,
    JobId, Response, Ticket,
};
pub use intake::Rejection;
pub use lag::{Cause as LagCause, Lag, Stall, Stalls};
pub use participant::{Config, Participant};
pub use round::activity::Freshness;
pub use round::backoff::Backoff;
pub use round::expiry::evaluations_expire;
pub use round::miner::stored::LOCAL_ANSWERS;
pub use round::turns::{Excuse, Incident, RoundEnd, Scheduler, Slot, TrackTask};
pub use round_event::{Absence, MarkOutcome, RoundEvent, VoidReason};
pub use schedule::{Now, Schedule};
pub use voting::Recovered;
