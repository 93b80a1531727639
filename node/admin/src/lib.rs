//! What an operator does to a node's data directory: [`backup`], [`recover`], [`relaunch`], moving its
//! signing [`history`], and running it as a [`service`].
//!
//! Nothing here prints or asks. Long work reports to a [`progress::Progress`].

pub mod backup;
#[allow(unreachable_pub, reason = "the module `fuzzing` exports its decoder")]
pub mod history;
pub mod last_run;
pub mod owner;
pub mod portable;
pub mod progress;
pub mod recover;
pub mod relaunch;
pub mod service;
pub mod stopped;
