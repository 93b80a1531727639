//! Agreement on each epoch's inputs, and the ledger and reward computation that execute them.
//!
//! Everything here is a pure function of its arguments: no clock, no entropy, no IO, no floats and
//! no arithmetic that can wrap or panic, because every node of a subnet must compute identical
//! results.
//!
//! Start with [`yuma::run`], the epoch function; [`ledger::execute`], the state machine around it;
//! and [`agreement::Engine`], which agrees on one cut per epoch.
#![deny(clippy::float_arithmetic, clippy::arithmetic_side_effects, clippy::as_conversions)]
#![cfg_attr(
    not(test),
    deny(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing)
)]

pub mod agreement;
pub mod certificate;
pub mod chain;
pub mod ledger;
pub mod proof;
pub mod yuma;
